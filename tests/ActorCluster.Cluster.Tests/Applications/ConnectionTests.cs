using System.Net;
using System.Text;
using ActorCluster.Protocol.Access;

namespace ActorCluster.Cluster.Tests.Applications;

/// <summary>An application node outlasts its token and its connections.</summary>
public sealed class ConnectionTests : IDisposable
{
    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-").FullName;

    string TokenPath => Path.Combine(_directory, "token");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task ANodeWhoseTokenHasEndedContinuesWithTheNewOneInItsFile()
    {
        await using var cluster = await StartWithTokensAsync();
        var admin = cluster.Client;
        await File.WriteAllTextAsync(TokenPath, await admin.Access.CreateAsync("shop", AccessRole.Application));
        var node = await cluster.AddShopAsync(options => options.ApplicationTokenFile = TokenPath);
        Assert.Equal(1, await node.Grains.Tally("t").Add());

        File.Delete(TokenPath);
        await UntilAsync(() => node.Warnings.Any(warning => warning.Contains("the last token stays in use", StringComparison.Ordinal)));
        Assert.Equal(2, await node.Grains.Tally("t").Add());

        var next = await admin.Access.RotateAsync("shop");
        await UntilAsync(() => !node.ApplicationHealth!.IsReady);

        // This is how Windows PowerShell saves a file.
        await File.WriteAllTextAsync(TokenPath, $"{next}\r\n", Encoding.Unicode);
        await UntilAsync(() => node.ApplicationHealth!.IsReady);
        Assert.Equal(3, await admin.Tally("t").Add());
    }

    [Theory]
    [InlineData("", null, "the file is empty")]
    [InlineData("actk_one\nactk_two", null, "not a valid token")]
    [InlineData("actk_one", "actk_two", "because ApplicationToken is set")]
    public void AnInvalidTokenFileIsRejectedWithoutItsText(string text, string? token, string cause)
    {
        File.WriteAllText(TokenPath, text);
        var options = new ActorClusterOptions { Storage = false, Seeds = ["a:1"], ApplicationTokenFile = TokenPath, ApplicationToken = token };

        var message = Assert.Throws<ActorClusterOptionsException>(() => new ClusterNode(options, new())).Message;
        Assert.Contains(cause, message, StringComparison.Ordinal);
        Assert.DoesNotContain("actk_", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task MetricsNeedATokenThatAStorageNodeAccepts()
    {
        await using var cluster = await StartWithTokensAsync();
        var admin = cluster.Client;
        var own = await admin.Access.CreateAsync("shop", AccessRole.Application);
        var reader = await admin.Access.CreateAsync("prometheus", AccessRole.Reader);
        var limited = await admin.Access.CreateAsync("tallies", AccessRole.Reader, new AccessLimits { Kinds = { "tally" } });
        var address = Ports.TakeAddress();
        await cluster.AddApplicationNodeAsync(node => node.Kinds(ShopApplication.AddKinds).DefaultTimeouts().Hosted()
            .Options(options => (options.Http, options.Tokens, options.ApplicationToken) = (address, true, own)));

        Assert.Equal(HttpStatusCode.Unauthorized, await ScrapeAsync(token: null));
        await UntilAsync(() => ScrapeAsync(reader), status => status == HttpStatusCode.OK);
        await UntilAsync(() => ScrapeAsync("actk_unknown"), status => status == HttpStatusCode.Unauthorized);
        await UntilAsync(() => ScrapeAsync(limited), status => status == HttpStatusCode.Forbidden);

        async Task<HttpStatusCode> ScrapeAsync(string? token)
        {
            using var http = new HttpClient();
            if (token is not null) http.DefaultRequestHeaders.Authorization = new("Bearer", token);
            using var response = await http.GetAsync($"http://{address}/metrics");
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task ANodeReplacesConnectionsThatWereDroppedSilently()
    {
        TcpRelay? created = null;
        await using var cluster = await new ClusterBuilder().Options(options =>
        {
            created = new TcpRelay(IPEndPoint.Parse(options.Listen));
            options.Seeds = [options.Advertise = created.Address];
        }).StartAsync();
        using var relay = created!;
        var node = await cluster.AddShopAsync(options => options.Seeds = [relay.Address]);
        Assert.Equal(1, await node.Grains.Tally("t").Add());

        // The relay still acknowledges all data, so the operating system never ends these connections.
        relay.Forget();
        await UntilAsync(() => !node.ApplicationHealth!.IsReady);
        await UntilAsync(() => node.ApplicationHealth!.IsReady);
        Assert.Equal(2, await node.Grains.Tally("t").Add());
    }

    static Task<InProcessCluster> StartWithTokensAsync() =>
        new ClusterBuilder().Secret().Connected().Options(options => options.Tokens = true).StartAsync();
}
