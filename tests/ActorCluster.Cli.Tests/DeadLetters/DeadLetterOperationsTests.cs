using System.Net;
using System.Text.Json;
using ActorCluster.Protocol.V1;
using Grpc.Core;
using Grpc.Net.Client;
using Api = ActorCluster.Protocol.V1;

namespace ActorCluster.Cli.Tests.DeadLetters;

/// <summary>Operators manage real dead letters with actorctl, HTTP and gRPC, and other callers cannot.</summary>
public sealed class DeadLetterOperationsTests(Mailroom cluster) : IClassFixture<Mailroom>, IDisposable
{
    /// <summary>The method that throws, as it appears in a stack trace.</summary>
    const string Frame = "MailGrain.Deliver";

    readonly GrpcChannel _channel = GrpcChannel.ForAddress("http://" + cluster.Addresses[1]);

    Api.DeadLetters.DeadLettersClient Letters => new(_channel);

    public void Dispose() => _channel.Dispose();

    [Fact]
    public async Task Actorctl_lists_shows_retries_and_discards()
    {
        var (retried, discarded) = (await cluster.MakeLetterAsync("ann"), await cluster.MakeLetterAsync("bob"));

        Assert.Contains($"{retried}  mail/ann  google.protobuf.StringValue", await DoneAsync("list"));
        var page = JsonElement.Parse(await DoneAsync("list", "--limit", "1", "--json"));
        var rest = JsonElement.Parse(await DoneAsync("list", "--after", page.GetProperty("next").GetString()!, "--json"));
        Assert.Subset(IdsIn(page).Concat(IdsIn(rest)).ToHashSet(), new HashSet<string> { retried, discarded });
        var shown = await DoneAsync("show", retried);
        foreach (var text in new[] { "sent by order/ann", "\"hello\"", Frame, "---> System.IO.IOException: The server is down." })
            Assert.Contains(text, shown);

        cluster.Reachable["ann"] = cluster.Reachable["bob"] = true;
        Assert.Equal($"Discarded {discarded}.\n", await DoneAsync("discard", discarded));
        Assert.Equal("Retried", JsonElement.Parse(await DoneAsync("retry", retried, "--json")).GetProperty("result").GetString());
        await UntilAsync(async () => await cluster.DeliveredAsync("ann") == 1);
        Assert.Equal(0, await cluster.DeliveredAsync("bob"));
        foreach (var verb in new[] { "retry", "discard", "show" })
            Assert.Equal((ActorCtl.Failed, true), await EndAsync("operator", "No dead letter has the id", verb, retried));
        Assert.Equal((ActorCtl.Failed, true), await EndAsync("operator", "earlier effects may repeat", "retry", retried));
    }

    [Fact]
    public async Task Actorctl_changes_all_letters_of_a_kind_only_when_asked_explicitly()
    {
        var kept = await cluster.MakeLetterAsync("cat");
        string[] faxes = [await cluster.MakeLetterAsync("fax1", kind: "fax"), await cluster.MakeLetterAsync("fax2", kind: "fax")];

        foreach (var wrong in new string[][] { [], ["--kind", "fax"], ["--all", kept], [kept, "--kind", "fax"], ["--all", "--kind", ""] })
            Assert.Equal(ActorCtl.WrongUsage, (await cluster.RunAsync("operator", ["dead-letters", "discard", .. wrong])).Code);
        Assert.Equal(faxes.Order().Select(id => $"Discarded {id}."), (await DoneAsync("discard", "--all", "--kind", "fax")).TrimEnd().Split('\n'));
        Assert.NotNull(await cluster.Node.DeadLetters.GetAsync(kept));
    }

    [Fact]
    public async Task Escape_sequences_in_a_letter_do_not_reach_the_terminal()
    {
        const string Text = "\u001b[2J\u009b\u202e\r[red]";
        var id = await cluster.MakeLetterAsync(Text, Text);

        foreach (var args in new string[][] { ["list"], ["list", "--json"], ["show", id], ["show", id, "--json"] })
            Assert.Equal(-1, (await DoneAsync(args)).IndexOfAny(['\u001b', '\u009b', '\u202e', '\r']));
        Assert.Contains(@"mail/\u001b[2J\u009b\u202e\r[red]", await DoneAsync("show", id));
        Assert.Equal(Text, JsonElement.Parse(await DoneAsync("show", id, "--json")).GetProperty("identity").GetString());
    }

    [Fact]
    public async Task Http_lists_shows_retries_and_discards_and_audits_the_changes()
    {
        var (retried, discarded) = (await cluster.MakeLetterAsync("dan"), await cluster.MakeLetterAsync("eve"));

        var (_, list) = await cluster.HttpAsync("GET", "/v1/dead-letters?kind=mail", node: 1);
        Assert.Contains(retried, IdsIn(JsonElement.Parse(list)));
        Assert.DoesNotContain(Frame, list);
        var letter = JsonElement.Parse((await cluster.HttpAsync("GET", $"/v1/dead-letters/{retried}")).Body);
        Assert.Contains("hello", letter.GetProperty("arguments").GetRawText());
        Assert.Contains(Frame, letter.GetProperty("exception").GetProperty("stackTrace").GetString());

        cluster.Reachable["dan"] = true;
        foreach (var (method, path, status) in new[]
        {
            ("GET", $"/{retried}/retry", 405), ("POST", $"/{retried}/retry", 200), ("POST", $"/{retried}/retry", 404),
            ("DELETE", $"/{discarded}", 200), ("GET", $"/{discarded}", 404), ("GET", "/nonsense", 400), ("GET", "?limit=0", 400),
            ("GET", "?limit=x", 400), ("GET", "?after=x", 400), ("DELETE", "", 405), ("DELETE", "/summary", 405), ("GET", "/a/b/c", 404),
        })
        {
            Assert.Equal((method, path, status), (method, path, (int)(await cluster.HttpAsync(method, "/v1/dead-letters" + path)).Status));
        }

        await UntilAsync(async () => await cluster.DeliveredAsync("dan") == 1);
        await UntilAsync(() => IsAuditedAsync($"discard dead letter {discarded}"));
    }

    [Fact]
    public async Task Grpc_lists_shows_retries_and_discards_and_audits_the_changes()
    {
        var (retried, discarded) = (await cluster.MakeLetterAsync("fay"), await cluster.MakeLetterAsync("gus"));
        var me = cluster.GrpcAs("operator");

        Assert.Contains(
            (await Letters.ListAsync(new(), me)).Letters, l => l.Id == retried && l is { Identity: "fay", Attempts: > 0, Exception: null });
        var letter = await Letters.GetAsync(new() { Id = retried }, me);
        Assert.Contains("hello", letter.ArgumentsJson);
        Assert.Contains(Frame, letter.Exception.StackTrace);
        Assert.Equal("The server is down.", Assert.Single(letter.Exception.Inner).Message);
        Assert.True((await Letters.GetSummaryAsync(new(), me)).DeadLetters >= 2);

        cluster.Reachable["fay"] = true;
        await Letters.RetryAsync(new() { Id = retried }, me);
        await Letters.DiscardAsync(new() { Id = discarded }, me);
        Assert.Equal(StatusCode.NotFound, (await FailureOfAsync(Letters.GetAsync(new() { Id = discarded }, me))).StatusCode);
        Assert.Equal(StatusCode.InvalidArgument, (await FailureOfAsync(Letters.ListAsync(new() { Limit = uint.MaxValue }, me))).StatusCode);
        await UntilAsync(async () => await cluster.DeliveredAsync("fay") == 1);
        await UntilAsync(() => IsAuditedAsync($"retry dead letter {retried}"));
    }

    [Theory]
    [InlineData("reader")]
    [InlineData("writer")]
    [InlineData("limited")]
    public async Task Other_tokens_see_only_the_summary(string token)
    {
        var id = await cluster.MakeLetterAsync($"secret-{token}", "secret");
        var them = cluster.GrpcAs(token);

        (string, string)[] requests = [("GET", "?kind=mail"), ("GET", "/"), ("GET", $"/{id}"), ("POST", $"/{id}/retry"), ("DELETE", $"/{id}")];
        foreach (var (method, path) in requests)
        {
            Assert.Equal(HttpStatusCode.Forbidden, (await cluster.HttpAsync(method, "/v1/dead-letters" + path, token)).Status);
            Assert.Equal(HttpStatusCode.Unauthorized, (await cluster.HttpAsync(method, "/v1/dead-letters" + path, token: null)).Status);
        }

        RpcException[] denied =
        [
            await FailureOfAsync(Letters.ListAsync(new() { Kind = "mail" }, them)), await FailureOfAsync(Letters.GetAsync(new() { Id = id }, them)),
            await FailureOfAsync(Letters.RetryAsync(new() { Id = id }, them)), await FailureOfAsync(Letters.DiscardAsync(new() { Id = id }, them)),
        ];
        Assert.All(denied, error => Assert.Equal(StatusCode.PermissionDenied, error.StatusCode));
        foreach (var args in new string[][] { ["list"], ["show", id], ["retry", id], ["discard", id] })
            Assert.Equal((ActorCtl.Failed, true), await EndAsync(token, "Refused", args));

        var (status, summary) = await cluster.HttpAsync("GET", "/v1/dead-letters/summary", token);
        Assert.Equal((HttpStatusCode.OK, false), (status, summary.Contains("secret")));
        Assert.NotEqual(0UL, (await Letters.GetSummaryAsync(new(), them)).DeadLetters);
        Assert.Equal((ActorCtl.Done, true), await EndAsync(token, "Dead letters: ", "summary"));
        Assert.NotNull(await cluster.Node.DeadLetters.GetAsync(id));
    }

    [Theory]
    [InlineData("mail")] // The handler throws.
    [InlineData("order")] // The handler calls a grain that throws.
    [InlineData("broken")] // The activation throws.
    public async Task A_failed_grain_call_returns_no_stack_trace_over_http_or_grpc(string kind)
    {
        foreach (var (token, node) in new[] { ("writer", 0), ("operator", 1) })
        {
            var (status, body) = await cluster.HttpAsync("POST", $"/v1/grains/{kind}/ivy/StringValue", token, node, "\"hello\"");
            var call = new CallGrainRequest { Kind = kind, Identity = "ivy", Method = "StringValue", Json = "\"hello\"" };
            var error = await FailureOfAsync(new Api.Grains.GrainsClient(_channel).CallAsync(call, cluster.GrpcAs(token)));

            Assert.Equal((HttpStatusCode.InternalServerError, StatusCode.Internal), (status, error.StatusCode));
            Assert.DoesNotContain(error.Trailers, trailer => trailer.IsBinary);
            foreach (var text in new[] { body, error.Status.Detail + string.Concat(error.Trailers.Select(trailer => trailer.Value)) })
            {
                Assert.Contains("Cannot send", text);
                Assert.DoesNotMatch(@"(?i)Mailroom|stack_?trace|\.cs:line|The server is down", text);
            }
        }
    }

    static IEnumerable<string> IdsIn(JsonElement page) => page.GetProperty("letters").EnumerateArray().Select(l => l.GetProperty("id").GetString()!);

    static Task<RpcException> FailureOfAsync<T>(AsyncUnaryCall<T> call) => Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);

    async Task<bool> IsAuditedAsync(string what) => JsonElement.Parse((await cluster.HttpAsync("GET", "/v1/audit")).Body).GetProperty("audit")
        .EnumerateArray().Any(entry => entry.GetProperty("what").GetString() == what && entry.GetProperty("by").GetString() == "operator");

    async Task<string> DoneAsync(params string[] args)
    {
        var (code, output) = await cluster.RunAsync("operator", ["dead-letters", .. args]);
        Assert.True(code == ActorCtl.Done, output);
        return output;
    }

    async Task<(int Code, bool HasText)> EndAsync(string token, string text, params string[] args)
    {
        var (code, output) = await cluster.RunAsync(token, ["dead-letters", .. args]);
        return (code, output.Contains(text, StringComparison.Ordinal));
    }
}
