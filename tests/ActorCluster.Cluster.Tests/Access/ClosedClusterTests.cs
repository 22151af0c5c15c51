using ActorCluster.Client;
using ActorCluster.Links;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>The secret closes a cluster, and no single node's settings open it.</summary>
public sealed class ClosedClusterTests
{
    const string NextSecret = "nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn";

    [Fact]
    public async Task The_secret_alone_closes_a_cluster_and_a_client_needs_only_a_token()
    {
        await using var cluster = await new ClusterBuilder(3).Secret().StartAsync();
        await AssertClosedAsync(cluster, node: 0);
        var token = await (await cluster.ConnectAsync(TestSecret.Text)).Access.CreateAsync("shop", AccessRole.Writer);
        await (await cluster.ConnectAsync(token)).Kv.PutAsync("greeting", "hello"u8.ToArray(), Soon);

        // A client behind a proxy uses plain text.
        var plain = await cluster.ConnectAsync(token.Split('.')[0]);
        Assert.Equal("hello"u8.ToArray(), (await plain.Kv.GetAsync("greeting", Soon))!.Bytes.ToArray());
        var reader = await cluster.ConnectAsync(SecretTokens.WithAuthority(TestSecret.Text, AccessRole.Reader));
        Assert.NotNull(await reader.Kv.GetAsync("greeting", Soon));
        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAsync<NotExecutedException>(() => reader.Kv.PutAsync("a", new byte[1], Soon))).Code);
    }

    [Fact]
    public async Task A_member_must_use_TLS_even_if_it_knows_the_secret()
    {
        await using var cluster = await new ClusterBuilder().Secret().Options(options => options.Tokens = true).StartAsync();
        await using var links = new NodeLinks(new() { Token = () => TestSecret.Text, ConnectTimeout = WaitTimeout }, TimeProvider.System);
        links.IntroduceAs("127.0.0.1:1", "older");

        var answer = await links.AskAsync(cluster.Addresses[0], new LinkMessage { AccessRequest = new() { Tell = new() } }, WaitTimeout, Soon);

        Assert.Equal(LinkOutcome.NotSent, answer.Outcome);
        Assert.Contains("has not proved with TLS", answer.Why, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_closed_cluster_opens_only_when_all_members_are_insecure()
    {
        await using var cluster = await new ClusterBuilder(3).Secret().StartAsync();
        var error = await Assert.ThrowsAsync<ActorClusterOptionsException>(() => RestartAsync(cluster, 0, options => options.ClusterSecret = null));
        Assert.Contains("the cluster is closed", error.Message, StringComparison.Ordinal);

        await RestartAsync(cluster, 0, options => options.Insecure = true);
        await RestartAsync(cluster, 1, options => options.Insecure = true);
        await AssertClosedAsync(cluster, node: 0);
        await cluster.Nodes[0].WarnsAsync("has no effect until all members have it");

        await RestartAsync(cluster, 2, options => options.Insecure = true);
        await cluster.Nodes[0].WarnsAsync("serves every caller");
        await (await cluster.ConnectAsync(token: null, node: 0)).Kv.PutAsync("open", new byte[1], Soon);
    }

    [Fact]
    public async Task The_secret_alone_does_not_lock_out_the_callers_of_an_open_cluster()
    {
        await using var cluster = await new ClusterBuilder(2).StartAsync();
        var error = await Assert.ThrowsAsync<ActorClusterOptionsException>(() => RestartAsync(cluster, 0));
        Assert.Contains("Add Insecure=true", error.Message, StringComparison.Ordinal);

        await RestartAsync(cluster, 0, options => options.Insecure = true);
        var anonymous = await cluster.ConnectAsync(token: null, node: 0);
        await cluster.Nodes[0].WarnsAsync("anonymous callers in the last 5 minutes: 127.0.0.1");
        Assert.Equal(ErrorCode.UnknownCaller, (await Assert.ThrowsAsync<NotExecutedException>(
            () => anonymous.Access.CreateAsync("mine", AccessRole.Operator))).Code);

        // The other node has no TLS yet, so a token must not ask for it.
        var admin = await cluster.ConnectAsync(TestSecret.Text, node: 0);
        Assert.DoesNotContain('.', await admin.Access.CreateAsync("early", AccessRole.Reader));
    }

    [Fact]
    public async Task A_new_node_with_the_secret_alone_does_not_join_an_open_cluster()
    {
        await using var cluster = await new ClusterBuilder().Secret().Node(0, node => node.Options(o => o.Insecure = true)).StartAsync();
        await cluster.AddNodeAsync(node => node.Options(options => options.ClusterSecret = null));

        var added = await cluster.StartNodeAsync(2);

        await UntilAsync(() => added.Membership.JoinProblem?.Contains("the cluster is open", StringComparison.Ordinal) == true);
        Assert.False(added.Joined.IsCompleted);
    }

    [Fact]
    public async Task The_secret_is_rotated_under_load_without_a_failed_call()
    {
        await using var cluster = await new ClusterBuilder(3).Secret().StartAsync();
        var before = await (await cluster.ConnectAsync(TestSecret.Text)).Access.CreateAsync("shop", AccessRole.Writer);
        var written = await WhileWritingAsync(await cluster.ConnectAsync(before), 0, async () =>
        {
            await RestartAllWithAsync(TestSecret.Text, NextSecret);
            await RestartAllWithAsync(NextSecret, TestSecret.Text);
        });
        var after = await (await cluster.ConnectAsync(NextSecret)).Access.RotateAsync("shop", keepOld: TimeSpan.FromHours(1));
        var client = await cluster.ConnectAsync(after);
        written = await WhileWritingAsync(client, written, () => RestartAllWithAsync(NextSecret));

        Assert.Equal(written, await client.Kv.ScanAsync(new() { Prefix = "load/" }).CountAsync());
        var former = SecretTokens.Of(TestSecret.Text, AccessRole.Operator);
        Assert.Equal(ErrorCode.UnknownCaller, (await Assert.ThrowsAsync<NotExecutedException>(() => cluster.ConnectAsync(former))).Code);

        async Task RestartAllWithAsync(params string[] secrets)
        {
            await File.WriteAllLinesAsync(cluster.SecretFile, secrets);
            for (var number = 0; number < 3; number++) await RestartAsync(cluster, number);
        }
    }

    [Fact]
    public async Task An_application_node_attaches_with_the_token_of_the_secret()
    {
        await using var cluster = await new ClusterBuilder().Secret().StartAsync();
        var token = SecretTokens.WithAuthority(TestSecret.Text, AccessRole.Application);
        foreach (var credential in new Action<ActorClusterOptions>[] { o => o.ApplicationToken = token, o => o.ClusterSecret = cluster.SecretFile })
        {
            await using var node = await cluster.AddApplicationNodeAsync(application => application.DefaultTimeouts().Options(credential));
            Assert.True(node.ApplicationHealth!.IsReady);
        }
    }

    [Fact]
    public async Task A_secret_that_everybody_can_read_is_a_warning()
    {
        if (OperatingSystem.IsWindows()) return;
        var file = Path.Combine("/tmp", Path.GetRandomFileName());
        await File.WriteAllTextAsync(file, TestSecret.Text);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.OtherRead);
        await using var cluster = await new ClusterBuilder().Secret().Options(options => options.ClusterSecret = file).StartAsync();
        await cluster.Nodes[0].WarnsAsync("every user of its machine can read the cluster's secret");

        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.GroupRead);
        await RestartAsync(cluster, 0, options => options.ClusterSecret = file);
        File.Delete(file);
        Assert.DoesNotContain(cluster.Nodes[0].Warnings, warning => warning.Contains("secret", StringComparison.Ordinal));
    }

    /// <summary>Stops a node if it runs, and starts it with the secret and the given changes.</summary>
    static async Task RestartAsync(InProcessCluster cluster, int number, Action<ActorClusterOptions>? configure = null)
    {
        await cluster.Nodes[number].PrepareStopAsync();
        var started = await cluster.RestartAsync(number, node => node.Secret().Options(configure));
        await UntilAsync(() => started.Membership.Current.Find(started.Uid)?.Node.Incarnation == started.Membership.Incarnation);
    }

    static async Task AssertClosedAsync(InProcessCluster cluster, int node) => Assert.Equal(
        ErrorCode.UnknownCaller, (await Assert.ThrowsAsync<NotExecutedException>(() => cluster.ConnectAsync(token: null, node))).Code);

    /// <summary>Writes one key after another during the steps, and returns the number of the next key. A failed call fails the test.</summary>
    static async Task<int> WhileWritingAsync(ActorClusterClient client, int next, Func<Task> steps)
    {
        var running = steps();
        while (!running.IsCompleted)
        {
            await client.Kv.PutAsync($"load/{next++}", new byte[1], Soon);
            await Task.WhenAny(running, Task.Delay(20));
        }

        await running;
        return next;
    }
}
