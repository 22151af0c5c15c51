using System.Net;
using System.Text.Json;
using ActorCluster.Cli.Tests.DeadLetters;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Grpc.Net.Client;
using Api = ActorCluster.Protocol.V1;

namespace ActorCluster.Cli.Tests.Repair;

/// <summary>Operators inspect and repair grains on real nodes with .NET, HTTP, gRPC and actorctl.</summary>
public sealed class RepairTests(RepairTests.Shop shop) : IClassFixture<RepairTests.Shop>, IDisposable
{
    readonly Mailroom _cluster = shop;
    readonly GrpcChannel _channel = GrpcChannel.ForAddress("http://" + shop.Addresses[1]);

    GrainRepairClient Repair => _cluster.Node.Repair;

    Api.GrainRepair.GrainRepairClient Rpc => new(_channel);

    public void Dispose() => _channel.Dispose();

    [Fact]
    public async Task Actorctl_repairs_a_grain_whose_activation_throws_and_the_audit_log_records_it()
    {
        await CallAsync("ann", new CounterAdd { Amount = -5 });
        await CtlAsync("deactivate", "cart", "ann");
        await FailsAsync(ErrorCode.ActivationFailed, CallAsync("ann", new CounterAdd()));
        var shown = await UntilAsync(() => CtlAsync("inspect", "cart", "ann"), text => text.Contains("The total is negative."));
        Assert.Contains("CartGrain.OnActivateAsync", shown);
        var printed = (await CtlAsync("state", "cart", "ann")).Split('\n', 2);
        string[] replace = ["replace", "cart", "ann", printed[1].Replace("-5", "987654321"), "--if-version", printed[0].Split(' ')[1]];

        Assert.Equal(ActorCtl.WrongUsage, (await _cluster.RunAsync("operator", ["grain", .. replace[..4]])).Code);
        await CtlAsync(replace);
        await CallAsync("ann", new CounterValue { Value = 987654321 });
        Assert.Contains("PreconditionFailed", (await _cluster.RunAsync("operator", ["grain", .. replace])).Output);
        await AuditedAsync("replace the state of grain cart/ann (version");
        Assert.DoesNotContain("987654321", await AuditedAsync("PreconditionFailed"));
        await CtlAsync("delete", "cart", "ann", "--if-version", "any");
        await CallAsync("ann", new CounterValue());
    }

    [Fact]
    public async Task A_grain_whose_constructor_throws_shows_its_letters_and_can_be_written_and_deleted()
    {
        var letter = await _cluster.MakeLetterAsync("bob", kind: "broken");
        await _cluster.MakeLetterAsync("another", kind: "broken");
        var written = await Repair.ReplaceStateAsync("broken", "bob", """{"value": 3}""", ifVersion: 0);

        var grain = await UntilAsync(() => Repair.InspectAsync("broken", "bob"), g => g is { Truncated: false, LastException: not null });
        Assert.Equal((written.Version, """{ "value": "3" }""", ""), (grain.Version, grain.StateJson, grain.ActiveOn));
        Assert.Equal("Cannot send after startup", grain.LastException.Exception.Message);
        Assert.Equal(letter, Assert.Single(grain.DeadLetters).Id);
        Assert.Equal(letter, Assert.Single((await Repair.InspectAsync("order", "bob")).DeadLetters).Id);
        Assert.Equal(0ul, (await Repair.DeleteStateAsync("broken", "bob", grain.Version)).Version);
        await FailsAsync(ErrorCode.NotFound, Repair.DeleteStateAsync("broken", "bob", null));
    }

    [Theory]
    [InlineData("cart")]
    [InlineData("remote")]
    public async Task A_running_turn_does_not_overwrite_a_repair(string kind)
    {
        const TaskCreationOptions Later = TaskCreationOptions.RunContinuationsAsynchronously;
        var (entered, released) = CartGrain.Gates["cat"] = (new(Later), new(Later));
        var call = CallAsync("cat", new BoolValue(), kind);
        await entered.Task.WaitAsync(WaitTimeout);
        await Repair.ReplaceStateAsync(kind, "cat", """{"Total": 100}""", ifVersion: 0);
        released.SetResult();
        await call;
        await CallAsync("cat", new CounterValue { Value = 101 }, kind);
    }

    [Fact]
    public async Task Deactivation_tells_the_grain_why_and_inspection_does_not_activate_it()
    {
        // An election can end the activation first.
        await UntilAsync(async () =>
        {
            await CallAsync("dan", new CounterAdd { Amount = 1 });
            return (await Repair.InspectAsync("cart", "dan")).ActiveOn.Length > 0 && (await Repair.DeactivateAsync("cart", "dan")).WasActive
                && CartGrain.Ends.GetValueOrDefault("dan") == DeactivationReason.Operator;
        });
        Assert.Empty((await Repair.InspectAsync("cart", "dan")).ActiveOn);
        Assert.False((await Rpc.DeactivateAsync(new() { Kind = "cart", Identity = "dan" }, _cluster.GrpcAs("operator"))).WasActive);
    }

    [Fact]
    public async Task A_retried_fire_takes_effect_once_and_keeps_the_schedule()
    {
        await CallAsync("eve", CartGrain.Command("remind"));
        var monthly = (await Repair.InspectAsync("cart", "eve")).Reminders[0];
        var fire = new Api.GrainReminderRequest { Kind = "cart", Identity = "eve", Name = monthly.Name, IdempotencyKey = "fire" };
        var replies = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => Rpc.FireReminderAsync(fire, _cluster.GrpcAs("operator")).ResponseAsync));
        Assert.Single(replies.DistinctBy(reply => reply.Version));
        await CtlAsync("fire-reminder", "cart", "eve", "once");

        var grain = await UntilAsync(() => Repair.InspectAsync("cart", "eve"), g => g is { Reminders.Count: 1, PendingSends.Count: 0 });
        Assert.Equal(monthly, grain.Reminders[0]);
        await CallAsync("eve", new CounterValue { Value = 11 });
        await HttpAsync("DELETE", "cart/grains/eve/reminders/every%2Fmonth");
        await AuditedAsync("cancel reminder 'every/month' of grain cart/eve");
        await FailsAsync(ErrorCode.NotFound, Repair.FireReminderAsync("cart", "eve", monthly.Name));
    }

    [Fact]
    public async Task A_retried_replacement_returns_its_first_result_and_keeps_later_writes()
    {
        var replace = new Api.ReplaceGrainStateRequest { Kind = "cart", Identity = "fay", Json = """{"Total": 5}""", IdempotencyKey = "replace" };
        await FailsAsync(StatusCode.InvalidArgument, Rpc.ReplaceStateAsync(replace, _cluster.GrpcAs("operator")));
        replace.AnyVersion = true;
        var first = await Rpc.ReplaceStateAsync(replace, _cluster.GrpcAs("operator"));
        await CallAsync("fay", new CounterAdd { Amount = 1 });
        Assert.Equal(first.Version, (await Rpc.ReplaceStateAsync(replace, _cluster.GrpcAs("operator"))).Version);
        await CallAsync("fay", new CounterValue { Value = 6 });
    }

    [Fact]
    public async Task A_hot_grain_can_be_repaired_and_loses_no_call()
    {
        await CallAsync("hot", CartGrain.Command("remind"));
        var callers = Task.WhenAll(Enumerable.Range(0, 16).Select(async _ =>
        {
            for (var i = 0; i < 50; i++) await CallAsync("hot", new CounterAdd { Amount = 1 });
        }));
        foreach (var name in new[] { "once", "every/month" }) await Repair.CancelReminderAsync("cart", "hot", name);
        await callers;
        await CallAsync("hot", new CounterValue { Value = 800 });
        Assert.Empty((await Repair.InspectAsync("cart", "hot")).Reminders);
    }

    [Fact]
    public async Task Collections_are_paged_survive_a_replacement_and_are_deleted_with_the_grain()
    {
        const string Grain = "cart/grains/g%2Fus";
        foreach (var command in new[] { "fill", "remind", "undeployed" }) await CallAsync("g/us", CartGrain.Command(command));
        await HttpAsync("PUT", $"{Grain}/state?version=any", body: """{"Total": 9007199254740993}""");
        Assert.Equal(9007199254740993, (await HttpAsync("GET", $"{Grain}/state")).GetProperty("Total").GetInt64());
        var grain = await HttpAsync("GET", Grain);
        Assert.Equal(["1", "4"], Column(grain, "collections", "count"));
        Assert.Equal(["hello"], Column(grain, "pendingSends", "arguments"));

        var first = await HttpAsync("GET", $"{Grain}/collections/history?limit=3");
        Assert.Equal(["0", "1", "2"], Column(first, "items", "key"));
        Assert.Equal("3  {\"Total\":4,\"Note\":\"\"}\n", await CtlAsync("items", "cart", "g/us", "history", $"--after={first.GetProperty("next")}"));
        var days = await Rpc.ListItemsAsync(new() { Kind = "cart", Identity = "g/us", Collection = "days" }, _cluster.GrpcAs("reader"));
        Assert.Equal(("2026-01-02", 7), (days.Items[0].Key, CounterAdd.Parser.ParseFrom(days.Items[0].Protobuf).Amount));

        await HttpAsync("DELETE", $"{Grain}/state?version={grain.GetProperty("version")}");
        Assert.True(await Repair.InspectAsync("cart", "g/us") is { Version: 0, Collections: [], Reminders: [], PendingSends: [_] });
    }

    [Fact]
    public async Task Indexes_follow_a_replacement_and_a_deletion()
    {
        foreach (var total in new[] { 7001, 7002 }) await Repair.ReplaceStateAsync("cart", "ida", $"{{\"Total\": {total}}}", ifVersion: null);
        Assert.DoesNotContain("ida", await CtlAsync("list", "cart", "--filter", "total = 7001"));
        Assert.Contains("ida", await CtlAsync("list", "cart", "--filter", "total = 7002"));
        await Repair.DeleteStateAsync("cart", "ida", ifVersion: null);
        Assert.DoesNotContain("ida", await CtlAsync("list", "cart", "--filter", "total = 7002"));
    }

    [Theory]
    [InlineData("PUT", "cart/grains/x/state", "{}", 400, "version is missing")]
    [InlineData("PUT", "cart/grains/x/state?version=7", "{}", 412, "has version 0")]
    [InlineData("PUT", "cart/grains/x/state?version=0", """{"totl": 1}""", 400, "totl")]
    [InlineData("PUT", "cart/grains/x/state?version=0", "", 400, "invalid state")]
    [InlineData("PUT", "kart/grains/x/state?version=0", "{}", 404, "kart")]
    [InlineData("GET", "kart/grains/x", null, 404, "kart")]
    [InlineData("GET", "cart%2Fa/grains/x", null, 400, "kind")]
    [InlineData("GET", "cart/grains/%FF", null, 400, "identity")]
    [InlineData("GET", "cart/grains/x/state", null, 404, "nothing is stored")]
    [InlineData("GET", "cart/grains/x/collections/a?limit=1001", null, 400, "1 to 1000")]
    [InlineData("GET", "cart/grains/x/collections/a?after=!", null, 400, "after")]
    public async Task Bad_input_is_named_and_changes_nothing(string method, string path, string? body, int status, string text)
    {
        var response = await _cluster.HttpAsync(method, "/v1/kinds/" + path, body: body);
        Assert.Equal(status, (int)response.Status);
        Assert.Contains(text, JsonElement.Parse(response.Body).GetProperty("detail").GetString());
        Assert.Equal(0ul, (await Repair.InspectAsync("cart", "x")).Version);
    }

    [Fact]
    public async Task A_limited_token_reads_only_its_kind_and_only_operators_see_failures_or_repair()
    {
        var letter = await _cluster.MakeLetterAsync("hal");
        var limited = _cluster.GrpcAs("limited");
        string[] views =
        [
            (await HttpAsync("GET", "mail/grains/hal", "limited")).ToString(),
            (await Rpc.GetAsync(new() { Kind = "mail", Identity = "hal" }, limited)).ToString(),
            (await _cluster.RunAsync("limited", "grain", "inspect", "mail", "hal", "--json")).Output,
        ];
        Assert.All(views, view => Assert.True(view.Contains("restricted") && !view.Contains(letter) && !view.Contains("Cannot send"), view));
        await UntilAsync(
            () => Rpc.GetAsync(new() { Kind = "mail", Identity = "hal" }, _cluster.GrpcAs("operator")).ResponseAsync,
            grain => grain is { DeadLetters: [_], LastException.Exception.Message: "Cannot send hello" });

        foreach (var path in new[] { "", "/state", "/collections/a" })
            Assert.Equal(HttpStatusCode.Forbidden, (await _cluster.HttpAsync("GET", $"/v1/kinds/cart/grains/hal{path}", "limited")).Status);
        await FailsAsync(StatusCode.PermissionDenied, Rpc.GetAsync(new() { Kind = "cart", Identity = "hal" }, limited));
        await FailsAsync(StatusCode.PermissionDenied, Rpc.ListItemsAsync(new() { Kind = "cart", Identity = "hal", Collection = "a" }, limited));
        await FailsAsync(StatusCode.PermissionDenied, Rpc.DeleteStateAsync(new() { Kind = "mail", Identity = "hal", AnyVersion = true }, limited));
        foreach (var command in new[] { "inspect cart hal", "items cart hal a", "deactivate mail hal", "replace mail hal {} --if-version any" })
            Assert.StartsWith("Refused", (await _cluster.RunAsync("limited", ["grain", .. command.Split(' ')])).Output);
    }

    [Fact]
    public async Task Escape_sequences_in_a_grain_do_not_reach_the_terminal()
    {
        const string Text = "\u001b[2J\u009b\u202e\r[red]";
        await Repair.ReplaceStateAsync("cart", Text, JsonSerializer.Serialize(new { Note = Text }), ifVersion: 0);
        var shown = await CtlAsync("inspect", "cart", Text);
        Assert.Contains("[red]", shown);
        Assert.False(shown.AsSpan().ContainsAny("\u001b\u009b\u202e\r"), shown);
    }

    static string[] Column(JsonElement json, string list, string name) =>
        [.. json.GetProperty(list).EnumerateArray().Select(item => item.GetProperty(name).ToString())];

    static async Task FailsAsync(ErrorCode code, Task request) =>
        Assert.Equal(code, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => request)).Error);

    static async Task FailsAsync<T>(StatusCode code, AsyncUnaryCall<T> call) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode);

    Task CallAsync(string identity, IMessage message, string kind = "cart") => _cluster.Node.Grains.CallAsync<Empty>(kind, identity, message);

    Task<string> AuditedAsync(string text) => UntilAsync(
        async () => (await _cluster.RunAsync("operator", "audit")).Output,
        log => log.Split('\n').Any(line => line.Contains(text) && line.Contains("operator")));

    async Task<string> CtlAsync(params string[] args)
    {
        var (code, output) = await _cluster.RunAsync("operator", ["grain", .. args]);
        Assert.True(code == ActorCtl.Done, output);
        return output;
    }

    async Task<JsonElement> HttpAsync(string method, string path, string token = "operator", string? body = null)
    {
        var response = await _cluster.HttpAsync(method, "/v1/kinds/" + path, token, body: body);
        Assert.True(response.Status == HttpStatusCode.OK, response.Body);
        return JsonElement.Parse(response.Body);
    }

    sealed class OffLeader : IGrainPlacement
    {
        public Membership.Member? Choose(PlacementRequest request) => request.Candidates.FirstOrDefault(node => node.Uid != request.Leader.Uid);
    }

    public sealed class Shop() : Mailroom(kinds => kinds.Add<CartGrain>("cart").Add<CartGrain>("remote", new() { Placement = new OffLeader() }));
}
