using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Type = System.Type;

namespace ActorCluster.Engine.Tests.Versioning;

/// <summary>One version of a method calls another. <c>released</c> selects the bytes that release 0.2.0 sends and stores.</summary>
public sealed class ParameterChangeTests : IDisposable
{
    static readonly Line Book = new("book", 4);

    readonly GrainTest _test = GrainTest.Of<SignatureGrain>();

    public void Dispose() => _test.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_renamed_parameter_fails_and_names_both_parameters(bool released)
    {
        var failure = await FailsAsync(Host("Renamed", released).Sku("book", 5));
        Assert.Contains("ISignatures.Renamed(sku, quantity) has no parameter 'count', and the argument 'quantity' is missing", failure.Message,
            StringComparison.Ordinal);
        Assert.Contains("'count'", (await FailsAsync(Host("RenamedOptional", released).Sku("book", 5))).Message, StringComparison.Ordinal);
        Assert.Equal(0, _test.State<Tally>().Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_missing_required_argument_is_an_error_that_no_deployment_fixes(bool released)
    {
        var failure = await FailsAsync(Host("Count", released).None());
        Assert.Contains("The required argument 'count' of ISignatures.Count(count) is missing", failure.Message, StringComparison.Ordinal);
        Assert.False(failure.AwaitsDeployment);
        Assert.Contains("'sku'", (await FailsAsync(Host("Reordered", released).Count(5))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Pinned_aliased_reordered_and_declared_removed_parameters_are_compatible(bool released)
    {
        foreach (var host in new[] { "Pinned", "Aliased", "Reordered" })
            Assert.Equal("""{"sku":"book","count":5}""", await Host(host, released).Sku("book", 5));
        Assert.Equal("""{"sku":"book","count":5}""", await Host("Sku", released).Pinned("book", quantity: 5));
        Assert.Equal("""{"count":5}""", await Host("Removed", released).Sku("book", 5));
        await FailsAsync(Host("Count", released).Sku("book", 5));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_old_caller_gets_the_declared_default_of_an_added_parameter(bool released)
    {
        Assert.Equal("""{"count":1}""", await Host("OptionalCount", released).None());
        Assert.Equal("""{"bonus":0,"count":1}""", await Host("OptionalBonus", released).None());
        Assert.Equal("""{"count":5,"note":null}""", await Host("CountNote", released).Count(5));
        Assert.Equal("""{"sku":"book","count":5,"wrap":true}""", await Host("Gift", released).Sku("book", 5));
        Assert.Equal("""{"line":{"Sku":"book","count":4},"count":1}""", await Host("LineCount", released).Line(Book));
        Assert.Equal("""{"tags":{"tags":2,"count":3},"count":1}""", await Host("TagsCount", released).Tags(new() { ["tags"] = 2, ["count"] = 3 }));
        Assert.Equal("""{"tags":{},"count":1}""", await Host("TagsCount", released).Tags([]));
    }

    [Fact]
    public async Task An_old_host_executes_a_call_whose_added_argument_has_its_default()
    {
        Assert.Equal("{}", await Host("None").OptionalCount());
        Assert.Equal("""{"count":5}""", await Host("Count").CountNote(5, null));
        Assert.Equal("""{"count":5}""", await Host("Count", released: true).CountNote(5, null));
        Assert.Equal("""{"sku":"book","count":5}""", await Host("Sku").Gift("book", 5));
        Assert.Equal("""{"line":{"Sku":"book","count":4}}""", await Host("Line").LineCount(Book));
        Assert.Equal("""{"tags":{"a":2}}""", await Host("Tags").TagsCount(new() { ["a"] = 2 }));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_old_host_waits_for_a_deployment_when_an_added_argument_has_another_value(bool released)
    {
        Task[] calls =
        [
            Host("None", released).OptionalCount(0), Host("Count", released).CountNote(5, "gift"), Host("Sku", released).Gift("book", 5, wrap: false),
            Host("Line", released).LineCount(Book, 0), Host("Tags", released).TagsCount(new() { ["a"] = 2 }, 0),
        ];
        foreach (var call in calls) Assert.True((await FailsAsync(call)).AwaitsDeployment);
        Assert.Equal(0, _test.State<Tally>().Count);
    }

    [Fact]
    public async Task Generated_references_and_hosts_keep_default_values()
    {
        const string Expected = """{"sku":"a","day":5,"price":1.5,"text":"a\u0022b","wait":"00:00:00","big":-9223372036854775808,"part":0.1}""";
        Assert.Equal(Expected, await new SignaturesReference(_test, "test").Defaults("a"));
        Assert.Equal(Expected, await Call("Defaults", ByteString.CopyFromUtf8("\"a\"")));
    }

    /// <summary>The oracle knows only names: an argument arrives unchanged or had its default, and every other parameter gets its default.</summary>
    [Fact]
    public async Task No_pair_of_versions_succeeds_with_wrong_values_and_compatible_pairs_succeed()
    {
        var random = new Random(25);
        var versions = typeof(ISignatures).GetMethods().Where(m => m.Name is not ("Aliased" or "Removed" or "Defaults")).ToList();
        var succeeded = 0;
        foreach (var (caller, host) in versions.SelectMany(caller => versions.SelectMany(host => Enumerable.Repeat((caller, host), 3))))
        {
            var arguments = caller.GetParameters().Select(p => p.HasDefaultValue && random.Next(2) == 0 ? p.DefaultValue : Draw(p, random)).ToArray();
            var given = caller.GetParameters().Zip(arguments).ToList();
            // A method's only parameter can be renamed, and then only the type decides.
            var sent = given.Count(a => !IsAdded(a.First) || !Equals(a.Second, a.First.DefaultValue));
            if (sent == 1 && host.GetParameters() is [var only] && NameOf(only) != NameOf(given[0].First)) continue;

            var values = given.ToDictionary(a => NameOf(a.First), a => a.Second);
            var isCompatible = host.GetParameters().All(p => values.ContainsKey(NameOf(p)) || p.IsOptional || p.Name == "note")
                && given.All(a => host.GetParameters().Any(p => NameOf(p) == NameOf(a.First)) || a.Second is null
                    || Equals(a.Second, a.First.DefaultValue));
            // An added argument with its default value is not sent, so it cannot satisfy a required parameter.
            isCompatible &= given.Skip(sent).All(a => host.GetParameters().All(p => NameOf(p) != NameOf(a.First) || p.IsOptional));
            var call = (Task<string>)caller.Invoke(Host(host.Name), arguments)!;
            var pair = $"{caller.Name}{JsonSerializer.Serialize(arguments)} to {host.Name}";
            Assert.True(isCompatible == call.IsCompletedSuccessfully, $"{pair}: {call.Exception?.Message ?? await call}");
            if (!isCompatible) continue;
            var expected = host.GetParameters().ToDictionary(NameOf,
                p => values.GetValueOrDefault(NameOf(p), p.HasDefaultValue ? p.DefaultValue : null));
            Assert.True(JsonNode.DeepEquals(JsonSerializer.SerializeToNode(expected), JsonNode.Parse(await call)), $"{pair}: {await call}");
            succeeded++;
        }

        Assert.Equal(succeeded, _test.State<Tally>().Count);
        Assert.InRange(succeeded, 3 * versions.Count, int.MaxValue);
    }

    [Fact]
    public async Task An_unchanged_method_reads_what_release_0_2_sends_and_sends_what_it_reads()
    {
        var random = new Random(25);
        foreach (var method in typeof(ISignatures).GetMethods().Where(m => m.Name != "Defaults" && !m.GetParameters().Any(IsAdded)))
        {
            for (var i = 0; i < 5; i++)
            {
                var arguments = method.GetParameters().Select(p => Draw(p, random)).ToArray();
                var (current, released) = (new Redirect(_test), new Redirect(_test, isReleased: true));
                Assert.Equal(await (Task<string>)method.Invoke(current.Signatures("test"), arguments)!,
                    await (Task<string>)method.Invoke(released.Signatures("test"), arguments)!);
                Assert.Equal(released.Sent.ToStringUtf8(), current.Sent.ToStringUtf8().TrimEnd());
                if (arguments.Length == 0) Empty.Parser.ParseFrom(current.Sent);
                else JsonSerializer.Deserialize<JsonElement>(current.Sent.Span);
            }
        }
    }

    [Fact]
    public async Task With_WireAdded_a_node_of_release_0_2_gets_the_earlier_call_or_one_that_it_cannot_read()
    {
        var caller = new Redirect(_test);
        var grain = caller.Signatures("test");
        await grain.AddedCount();
        Empty.Parser.ParseFrom(caller.Sent);
        await grain.AddedLineCount(Book);
        Assert.Equal(Book, JsonSerializer.Deserialize<Line>(caller.Sent.Span));
        await grain.AddedGift("book", 5);
        Assert.Equal("""{"sku":"book","count":5}""", caller.Sent.ToStringUtf8().TrimEnd());

        Func<Task>[] calls = [() => grain.AddedCount(2), () => grain.AddedLineCount(Book, 2), () => grain.AddedGift("book", 5, false)];
        foreach (var call in calls)
        {
            await call();
            Assert.Throws<InvalidProtocolBufferException>(() => Empty.Parser.ParseFrom(caller.Sent));
            Assert.ThrowsAny<JsonException>(() => JsonSerializer.Deserialize<JsonElement>(caller.Sent.Span));
        }
    }

    [Theory]
    [InlineData("Sku", "{")]
    [InlineData("Sku", "[1]")]
    [InlineData("Sku", """{"sku":"a","count":1,"count":2}""")]
    [InlineData("Aliased", """{"sku":"a","count":1,"quantity":2}""")]
    [InlineData("Line", """{"product":"a","amount":2}""")]
    [InlineData("Count", "\t\r\r\t\r")]
    [InlineData("Count", "\t\r\r\t\r\t\r\t\n\t\n \r")]
    public async Task Invalid_bytes_are_rejected(string method, string bytes) => await FailsAsync(Call(method, ByteString.CopyFromUtf8(bytes)));

    static bool IsAdded(ParameterInfo parameter) => parameter.IsDefined(typeof(WireAddedAttribute));

    static string NameOf(ParameterInfo parameter) => parameter.GetCustomAttribute<WireNameAttribute>()?.Name ?? parameter.Name!;

    /// <summary>The dictionaries have keys that are also parameter names.</summary>
    static object? Draw(ParameterInfo parameter, Random random) => parameter.ParameterType switch
    {
        _ when parameter.Name == "note" && random.Next(2) == 0 => null,
        var type when type == typeof(int) => random.Next(3),
        var type when type == typeof(bool) => random.Next(2) == 0,
        var type when type == typeof(string) => new[] { "", "book", "\t\r\r\t\r    " }[random.Next(3)],
        var type when type == typeof(Line) => new Line("pen", random.Next(3)),
        var type => Parse(type, type == typeof(Dictionary<string, int>) ? """{"tags":7,"count":8}""" : """{"bag":{"a":1},"count":8}"""),
    };

    static object? Parse(Type type, string json) => JsonSerializer.Deserialize(json, type);

    static async Task<Failure> FailsAsync(Task call)
    {
        var failure = (await Assert.ThrowsAnyAsync<GrainCallException>(() => call)).Failure;
        Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.InvalidArgument), (failure.Outcome, failure.Code));
        return failure;
    }

    ISignatures Host(string version, bool released = false) => new Redirect(_test, version, released).Signatures("test");

    Task<string> Call(string method, ByteString bytes) => _test.CallAsync(
        new GrainMethod<ByteString,
        string>($"/{typeof(ISignatures).FullName}/{method}", new("json", raw => raw, raw => raw), GrainFormat.Json<string>()),
        "signatures", "test", bytes);
}
