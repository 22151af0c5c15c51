using System.Net;
using System.Net.Http.Json;
using System.Reflection;
using System.Text.Json;
using ActorCluster.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Sql.Tests.Fixture;
using ActorCluster.Web;
using Microsoft.Extensions.Logging.Abstractions;
using static ActorCluster.Sql.Tests.Erasures.ErasureSteps;
using static ActorCluster.Sql.Tests.Erasures.Markers;

namespace ActorCluster.Sql.Tests.Erasures;

/// <summary>An erasure works through the HTTP API and from an application node, and its receipt agrees with the guide.</summary>
[Collection(TestServers.Name)]
public sealed class ErasureRequestTests
{
    [Fact]
    public async Task The_route_erases_from_a_large_topic_and_rejects_mistakes()
    {
        await using var cluster = await StartAsync(1, _ => { });
        var (address, time, logs) = (Ports.TakeAddress(), TimeProvider.System, NullLoggerFactory.Instance);
        var operations = new NodeOperations(cluster.Nodes[0]);
        using var api = new HttpApi(new HttpApiSettings("n1", WaitTimeout, Metrics: false), operations, operations, time, logs);
        await using var server = new HttpServer(api, HostPort.Parse(address), tls: null, MemoryBudget.OfProcess(), time, logs);
        await server.StartAsync(Soon);
        await using var client = await cluster.ConnectAsync();
        await SubscribeToLargeTopicAsync(client);
        await client.Person(Ann).Write(Marker);
        await Assert.ThrowsAnyAsync<Exception>(() => client.Person(Ann).Reject(Marker));
        Assert.NotNull((await client.Repair.InspectAsync("person", Ann, Soon)).LastException);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{address}") };
        object[] mistakes =
        [
            new { identity = Ann }, new { identity = Ann, kinds = (string[])["person"], dry_run = true }, new { kinds = (string[])["person"] },
            new { identity = Ann, kinds = (string[])["person", "persno"] }, new { identity = Ann, topics = (string[])["none"] },
            new { identity = Ann, kinds = (string[])["topic-shard"] },
        ];
        foreach (var mistake in mistakes)
        {
            using var rejected = await http.PostAsJsonAsync("/v1/erasures", mistake, Soon);
            Assert.True(rejected.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.NotFound, $"{mistake}: {rejected.StatusCode}");
        }

        using var response = await http.PostAsJsonAsync("/v1/erasures", new { identity = Ann, kinds = (string[])["person"] }, Soon);
        var receipt = await response.Content.ReadFromJsonAsync<JsonElement>(Soon);
        Assert.Equal(("person", 1), (receipt.GetProperty("kinds")[0].GetString(), receipt.GetProperty("subscriptions").GetInt32()));
        var files = receipt.GetProperty("remaining")[0];
        Assert.Equal(TimeSpan.FromDays(1), files.GetProperty("until").GetDateTimeOffset() - receipt.GetProperty("erasedAt").GetDateTimeOffset());
        Assert.Null((await client.Repair.InspectAsync("person", Ann, Soon)).LastException);
        Assert.Equal(1_000u, (await client.GetSubscribersAsync("large", Soon)).Count);
    }

    [Fact]
    public void A_receipt_can_name_every_location_of_the_guide()
    {
        var root = typeof(ErasureTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(each => each.Key == "RepositoryRoot").Value!;
        var rows = File.ReadLines(Path.Combine(root, "docs/guides/personal-data.md")).Where(line => line.StartsWith("| `", StringComparison.Ordinal));
        var status = new EraseFindings { PendingNodes = { "n1" }, BackupRetentionMs = 1 };
        var copies = Calls.RemainingCopies.Of(new() { SentMessages = 1 }, status, hasWorkflows: true);
        Assert.Equal(rows.Select(row => row.Split('`')[1]), copies.Select(copy => copy.Location));
    }

    [Fact]
    public async Task A_grain_on_an_application_node_is_erased_with_its_activation_and_its_exception()
    {
        await using var storage = await new ClusterBuilder().Partitions(2).StartAsync();
        var application = await storage.AddApplicationNodeAsync(node => node.Kinds(AddKinds).DefaultShutdown().Options(o => o.Name = "a1"));
        await using var client = await storage.ConnectAsync();
        await client.Person(Bob).Register(OtherMarker);
        await client.Person(Ann).Register(Marker);
        await client.Person(Ann).Confirm();
        await Assert.ThrowsAnyAsync<Exception>(() => client.Person(Ann).Reject(Marker));
        await UntilAsync(() => client.Repair.InspectAsync("person", Ann, Soon), grain => grain is { LastException: not null, ActiveOn: "a1" });

        // A client that never calls again leaves its last reply in its session.
        await using var idle = await storage.ConnectAsync();
        await idle.Person(Ann).Register(Marker);
        var request = new ErasureRequest { Identity = Ann, Kinds = { "person" }, Topics = { "purchases" }, Now = true };
        Assert.Equal(["n1"], (await application.Repair.EraseAsync(request, Soon)).CleanNodes);
        Assert.True(await client.Repair.InspectAsync("person", Ann, Soon) is { Version: 0, LastException: null, ActiveOn: "" });
        Assert.Empty(FilesWith(Marker, storage.DataDirectory(0)));
        Assert.Equal(("", OtherMarker), (await client.Person(Ann).Read(), await client.Person(Bob).Read()));
    }
}
