using System.Net;
using System.Text.Json;
using ActorCluster.Cli.Tests.DeadLetters;
using ActorCluster.Protocol.V1;
using ActorCluster.Testing.Invoices;
using Grpc.Core;
using Grpc.Net.Client;

namespace ActorCluster.Cli.Tests.Queries;

/// <summary>actorctl, HTTP and gRPC run the same queries, with the same rights.</summary>
public sealed class QueryEndpointTests(QueryEndpointTests.Fixture fixture) : IClassFixture<QueryEndpointTests.Fixture>, IDisposable
{
    const string Filter = "status = Paid and due != null";
    const string Escapes = "x\u001b[2J\u009b\u202e\r\n[red]";

    static readonly Invoice[] All = [.. Enumerable.Range(0, 30).Select(Invoice.Of)];
    static readonly string[] Latest =
        [.. All.Where(i => i is { Status: InvoiceStatus.Paid, Due: not null }).OrderByDescending(i => i.Due).Select(i => Invoice.IdOf(i.Number))];

    readonly Mailroom _cluster = fixture;
    readonly GrpcChannel _channel = GrpcChannel.ForAddress("http://" + fixture.Addresses[1]);

    GrainQueries.GrainQueriesClient Grpc => new(_channel);

    public void Dispose() => _channel.Dispose();

    [Fact]
    public async Task Actorctl_lists_counts_and_shows_indexes()
    {
        string[] list = ["list", "invoice", "--filter", Filter, "--order-by", "due", "--reverse"];
        var first = await LinesAsync([.. list, "--limit", "4"]);
        Assert.Equal(Latest, first[..^1].Concat(await LinesAsync([.. list, "--after", first[^1].Split(' ')[^1], "--all"])));
        Assert.Equal(["10"], await LinesAsync("count", "invoice", "--prefix", "i0001"));
        Assert.Contains(await LinesAsync("indexes", "invoice"), line => line.Contains("Status,Due", StringComparison.Ordinal));

        Assert.Equal(-1, Assert.Single(await LinesAsync("list", "invoice", "--prefix", "x", "--state")).IndexOfAny(['\u001b', '\u009b', '\u202e']));
        var json = JsonElement.Parse(Assert.Single(await LinesAsync("list", "invoice", "--prefix", "x", "--state", "--json")));
        Assert.Equal((Escapes, Escapes), (json.GetProperty("identity").GetString(), json.GetProperty("state").GetProperty("Customer").GetString()));
    }

    [Fact]
    public async Task Http_lists_counts_and_shows_indexes()
    {
        var list = $"grains?filter={Uri.EscapeDataString(Filter)}&orderBy=due&reverse&state=true&limit=5";
        var first = await GetAsync(list);
        var grains = new[] { first, await GetAsync($"{list}&after={first.GetProperty("next")}") }
            .SelectMany(page => page.GetProperty("grains").EnumerateArray());
        Assert.Equal(Latest, grains.Select(grain => Invoice.IdOf(grain.GetProperty("state").GetProperty("Number").GetInt32())));
        Assert.Equal("""{"count":10,"next":null}""", (await GetAsync("count?prefix=i0001")).GetRawText());
        await UntilAsync(async () => (await GetAsync("indexes")).GetProperty("indexes")[4].GetProperty("ready").GetBoolean());

        foreach (var query in new[] { "limit=0", "limit=x", "after=x", "filter=total", "filter=number=1", "scan=maybe", "filtre=total=1" })
            Assert.Equal((query, HttpStatusCode.BadRequest), (query, (await _cluster.HttpAsync("GET", $"/v1/kinds/invoice/grains?{query}")).Status));
        Assert.Equal(HttpStatusCode.NotFound, (await _cluster.HttpAsync("GET", "/v1/kinds/none/grains")).Status);
    }

    [Fact]
    public async Task Grpc_lists_counts_and_shows_indexes()
    {
        var request = new ListGrainsRequest { Kind = "invoice", Filter = Filter, OrderBy = "due", Reverse = true, State = true, Limit = 5 };
        var reader = _cluster.GrpcAs("reader");
        var first = await Grpc.ListAsync(request, reader);
        var second = await Grpc.ListAsync(new(request) { After = first.Next }, reader);
        Assert.Equal(Latest, first.Grains.Concat(second.Grains).Select(grain => grain.Identity));
        Assert.Contains("\"Status\":1", first.Grains[0].StateJson);
        Assert.Equal(10UL, (await Grpc.GetCountAsync(new() { Kind = "invoice", Prefix = "i0001" }, reader)).Count);
        Assert.Equal(5, (await Grpc.ListIndexesAsync(new() { Kind = "invoice" }, reader)).Indexes.Count);
    }

    [Theory]
    [InlineData("limited", "mail", false, true)]
    [InlineData("limited", "invoice", false, false)]
    [InlineData("writer", "invoice", true, false)]
    [InlineData("operator", "invoice", true, true)]
    public async Task A_token_sees_only_its_kinds_and_only_an_operator_scans(string token, string kind, bool scan, bool isAllowed)
    {
        (string Command, string Route, Func<Task> Call)[] operations =
        [
            ("list", "grains", async () => await Grpc.ListAsync(new() { Kind = kind, Scan = scan }, _cluster.GrpcAs(token))),
            ("count", "count", async () => await Grpc.GetCountAsync(new() { Kind = kind, Scan = scan }, _cluster.GrpcAs(token))),
            ("indexes", "indexes", async () => await Grpc.ListIndexesAsync(new() { Kind = kind }, _cluster.GrpcAs(token))),
        ];
        foreach (var (command, route, call) in scan ? operations[..2] : operations)
        {
            var (code, output) = await _cluster.RunAsync(token, scan ? ["grain", command, kind, "--scan"] : ["grain", command, kind]);
            Assert.Equal((isAllowed, !isAllowed), (code == ActorCtl.Done, output.StartsWith("Refused", StringComparison.Ordinal)));
            var (status, _) = await _cluster.HttpAsync("GET", $"/v1/kinds/{kind}/{route}{(scan ? "?scan" : "")}", token);
            Assert.Equal(isAllowed ? HttpStatusCode.OK : HttpStatusCode.Forbidden, status);
            Assert.Equal(isAllowed ? null : StatusCode.PermissionDenied, ((RpcException?)await Record.ExceptionAsync(call))?.StatusCode);
        }
    }

    async Task<string[]> LinesAsync(params string[] args)
    {
        var (code, output) = await _cluster.RunAsync("reader", ["grain", .. args]);
        Assert.True(code == ActorCtl.Done, output);
        return output.TrimEnd().Split('\n');
    }

    async Task<JsonElement> GetAsync(string path)
    {
        var (status, body) = await _cluster.HttpAsync("GET", $"/v1/kinds/invoice/{path}", "reader", node: 1);
        Assert.True(status == HttpStatusCode.OK, body);
        return JsonElement.Parse(body);
    }

    public sealed class Fixture() : Mailroom(kinds => kinds.Add<InvoiceGrain>("invoice"), node => node.Partitions = 3)
    {
        protected override async Task PrepareAsync()
        {
            await base.PrepareAsync();
            await Task.WhenAll(All.Select(invoice => Node.Grains.Invoice(Invoice.IdOf(invoice.Number)).Put(invoice)));
            await Node.Grains.Invoice(Escapes).Put(new Invoice { Customer = Escapes });
        }
    }
}
