using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Cluster;
using Proto.Cluster.Seed;
using Proto.Remote;

namespace ActorCluster.Remoting.Tests.Access;

/// <summary>Tests what a client can reach on a member.</summary>
public sealed class ClientFilterTests
{
    [Theory]
    [InlineData("orders", "app.Order")]
    [InlineData("orders/child", "app.Order")]
    [InlineData("$1", "app.Order")] // An unnamed actor.
    [InlineData("$17/child", "app.Order")]
    [InlineData("$-2147483648", "app.Order")] // The counter of names has overflowed.
    [InlineData("$partition-activator/$3", "app.Order")] // A virtual actor.
    [InlineData("$client/1f/inbox", "app.Order")] // Another client's actor.
    [InlineData("$activator", "remote.ActorPidRequest")]
    [InlineData("$partition-identity", "cluster.ActivationRequest")]
    [InlineData("$partition-activator", "cluster.ActivationRequest")]
    [InlineData("$server_seed", "cluster.seed.JoinAsClientRequest")]
    public void By_default_clients_reach(string targetId, string typeName) => Assert.True(ClientAccess.Default(Message(targetId, typeName)));

    [Theory]
    [InlineData("$gossip", "cluster.gossip.GossipRequest")]
    [InlineData("$eventstream", "cluster.ClusterTopology")]
    [InlineData("$partition-identity", "cluster.IdentityHandoverRequest")]
    [InlineData("$partition-identity", "cluster.ActivationTerminated")]
    [InlineData("$activator", "app.Order")]
    [InlineData("$server_seed", "cluster.seed.JoinRequest")]
    [InlineData("$pubsub-delivery", "cluster.DeliverBatchRequest")]
    [InlineData("$1x", "app.Order")]
    [InlineData("$", "app.Order")]
    [InlineData("$-", "app.Order")]
    [InlineData("$partition-activator/", "actor.PoisonPill")]
    [InlineData("orders", "actor.PoisonPill")]
    public void By_default_clients_do_not_reach(string targetId, string typeName) => Assert.False(ClientAccess.Default(Message(targetId, typeName)));

    /// <summary>The rules match by type name, so these names must equal Proto.Actor's.</summary>
    [Fact]
    public void The_names_match_those_of_ProtoActor()
    {
        Assert.Equal("remote.ActorPidRequest", ActorPidRequest.Descriptor.FullName);
        Assert.Equal("cluster.ActivationRequest", ActivationRequest.Descriptor.FullName);
        Assert.Equal("cluster.seed.JoinAsClientRequest", JoinAsClientRequest.Descriptor.FullName);
        Assert.Equal(["actor.PoisonPill", "actor.Stop", "actor.Watch", "actor.Unwatch", "actor.Terminated"], new[]
        {
            PoisonPill.Descriptor.FullName,
            Stop.Descriptor.FullName,
            Watch.Descriptor.FullName,
            Unwatch.Descriptor.FullName,
            Terminated.Descriptor.FullName,
        });
    }

    [Fact]
    public async Task A_rejected_request_gets_an_immediate_response_and_is_reported()
    {
        var log = new RecordedLog();
        await using var member = await TestNode.StartAsync(log: log);
        await using var client = await TestNode.StartClientAsync();
        var refusals = member.Events<ClientMessageRefused>();
        var secret = member.SpawnInbox("$secret", out _);

        var refused = await Assert.ThrowsAnyAsync<DeadLetterException>(() => client.AskAsync(member.Of("$secret"), 0));

        Assert.EndsWith(
            "/$secret was not delivered: clients may not send google.protobuf.Int64Value to $secret", refused.Message, StringComparison.Ordinal);
        Assert.Equal(new ClientMessageRefused(client.System.Id, "$secret", "google.protobuf.Int64Value"), await refusals.ReadAsync(TestNode.Soon()));
        await log.LineWith($"A message from {client.System.Id} was rejected: clients may not send google.protobuf.Int64Value to $secret");
        Assert.False(secret.TryRead(out _));
    }

    [Fact]
    public async Task A_rejection_is_sent_only_to_the_client()
    {
        await using var member = await TestNode.StartAsync();
        await using var client = await TestNode.StartClientAsync();
        var inbox = member.SpawnInbox("inbox", out _);

        client.System.Root.Request(member.Of("$secret"), new Int64Value(), member.Of("inbox"));
        client.System.Root.Send(member.Of("inbox"), new StringValue { Value = "behind it" });

        Assert.IsType<StringValue>(await inbox.ReadAsync(TestNode.Soon()));
    }

    [Fact]
    public async Task Rejection_logging_is_throttled()
    {
        var log = new RecordedLog();
        await using var member = await TestNode.StartAsync(log: log);
        await using var client = await TestNode.StartClientAsync();
        var refusals = member.Events<ClientMessageRefused>();

        for (var i = 0; i < 200; i++) client.System.Root.Send(member.Of("$secret"), new Int64Value());
        for (var i = 0; i < 200; i++) await refusals.ReadAsync(TestNode.Soon());

        Assert.InRange(log.All.Count(line => line.Contains($"from {client.System.Id} was rejected", StringComparison.Ordinal)), 1, 30);
    }

    [Fact]
    public async Task System_messages_are_rejected_regardless_of_the_filter()
    {
        await using var member = await TestNode.StartAsync(config => config.WithClientFilter(_ => true));
        await using var client = await TestNode.StartClientAsync();
        member.SpawnEcho();
        var refusals = member.Events<ClientMessageRefused>();
        var someone = client.SpawnInbox("watcher", out var watcher);

        client.System.Root.Send(member.Of("echo"), new Stop());
        Assert.Equal("actor.Stop", (await refusals.ReadAsync(TestNode.Soon())).TypeName);
        client.System.Root.Send(member.Of("echo"), new Watch(watcher));
        Assert.Equal("actor.Watch", (await refusals.ReadAsync(TestNode.Soon())).TypeName);
        // Report the termination of an actor that does not belong to the client.
        client.System.Root.Send(member.Of("echo"), new Terminated { Who = member.Of("other") });
        Assert.Equal("actor.Terminated", (await refusals.ReadAsync(TestNode.Soon())).TypeName);

        Assert.Equal(1, await client.AskAsync(member.Of("echo"), 1));
        Assert.False(someone.TryRead(out _));
    }

    [Fact]
    public async Task A_member_may_watch_the_actors_of_its_clients()
    {
        await using var member = await TestNode.StartAsync();
        await using var client = await TestNode.StartClientAsync();
        var callers = member.SpawnInbox("callers", out _);
        client.SpawnInbox("subscriber", out var subscriber);
        client.System.Root.Request(member.Of("callers"), new Int64Value(), subscriber);
        Assert.IsType<Int64Value>(await callers.ReadAsync(TestNode.Soon()));
        var ended = new TaskCompletionSource<PID>(TaskCreationOptions.RunContinuationsAsynchronously);
        var watches = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        member.System.Root.Spawn(Props.FromFunc(context =>
        {
            if (context.Message is Started)
            {
                context.Watch(PID.FromAddress(member.Address, $"{client.Address}/subscriber"));
                watches.SetResult();
            }

            if (context.Message is Terminated terminated) ended.SetResult(terminated.Who);
            return Task.CompletedTask;
        }));
        await watches.Task;

        // Once the actor has responded, the earlier watch message has arrived.
        await member.System.Root.RequestAsync<Touched>(PID.FromAddress(member.Address, $"{client.Address}/subscriber"), new Touch(), TestNode.Soon());
        await client.System.Root.StopAsync(subscriber);

        Assert.Equal("subscriber", (await ended.Task.WaitAsync(TestNode.Soon())).Id);
    }

    [Fact]
    public async Task An_application_decides_by_actor_and_type()
    {
        await using var member = await TestNode.StartAsync(config => config.WithClientFilter(
            message => ClientAccess.Default(message) && message is { TargetId: "public", TypeName: "google.protobuf.Int64Value" }));
        await using var client = await TestNode.StartClientAsync();
        member.SpawnEcho("public");
        member.SpawnEcho("internal");

        Assert.Equal(1, await client.AskAsync(member.Of("public"), 1));
        await Assert.ThrowsAnyAsync<DeadLetterException>(() => client.AskAsync(member.Of("internal"), 2));
        await Assert.ThrowsAnyAsync<DeadLetterException>(
            () => client.System.Root.RequestAsync<object>(member.Of("public"), new StringValue(), TestNode.Soon()));
    }

    [Fact]
    public async Task A_filter_that_throws_rejects_the_message()
    {
        await using var member = await TestNode.StartAsync(
            config => config.WithClientFilter(_ => throw new InvalidOperationException("the filter is broken")));
        await using var client = await TestNode.StartClientAsync();
        member.SpawnEcho();

        await Assert.ThrowsAnyAsync<DeadLetterException>(() => client.AskAsync(member.Of("echo"), 0));
    }

    [Fact]
    public async Task Members_are_not_filtered()
    {
        await using var member = await TestNode.StartAsync(config => config.WithClientFilter(_ => false));
        await using var other = await TestNode.StartAsync();
        member.SpawnEcho("$echo");

        Assert.Equal(1, await other.AskAsync(member.Of("$echo"), 1));
    }

    [Fact]
    public async Task A_client_spawns_offered_kinds_but_not_under_names_reserved_by_ProtoActor()
    {
        await using var member = await TestNode.StartAsync(config => config.WithRemoteKind("idle", Props.FromFunc(_ => Task.CompletedTask)));
        await using var client = await TestNode.StartClientAsync();
        var remote = client.System.Remote();

        var named = await remote.SpawnNamedAsync(member.Address, "mine", "idle", TimeSpan.FromSeconds(30));

        Assert.Equal((0, "mine"), (named.StatusCode, named.Pid.Id));
        await Assert.ThrowsAnyAsync<DeadLetterException>(() => remote.SpawnNamedAsync(member.Address, "$gossip", "idle", TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public async Task Only_named_types_are_read_from_JSON()
    {
        await using var node = await TestNode.StartAsync(config => config.WithJsonTypes(typeof(Known)));
        await using var other = await TestNode.StartAsync();
        var inbox = node.SpawnInbox("inbox", out _);

        await Assert.ThrowsAnyAsync<DeadLetterException>(
            () => other.System.Root.RequestAsync<object>(node.Of("inbox"), new Unknown("a"), TestNode.Soon()));
        other.System.Root.Send(node.Of("inbox"), new Known("b"));

        Assert.Equal(new Known("b"), await inbox.ReadAsync(TestNode.Soon()));
    }

    public sealed record Known(string Text);

    public sealed record Unknown(string Text);

    static ClientMessage Message(string targetId, string typeName) =>
        new(new IncomingConnection("c", null, null, null, Grpc.Core.Metadata.Empty), targetId, typeName);
}
