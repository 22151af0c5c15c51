using System.Reflection;
using System.Reflection.Emit;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Serialization;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Type = System.Type;

namespace ActorCluster.Grains.Tests.FastPaths;

/// <summary>
/// Plans, outlines and pure getters give the replies, the rejections and the bytes of the codecs alone, which parse the state for each call.
/// Each seed is one generated class.
/// </summary>
public sealed class FastPathTests
{
    const int Calls = 120;

    static readonly int States = Sweep.Seeds(usual: 30, large: 500);
    static readonly string Source = new ProgramGenerator(new Random(1)).Generate(States);
    static readonly Lazy<Assembly> Programs = new(Compile);
    static readonly GraphSerializer General = new(new() { Encoder = Utf8TextEncoder.Instance }, Purpose.State) { UsesPlans = false };

    static readonly JsonSerializerOptions Printed = new()
    {
        IncludeFields = true,
        ReferenceHandler = ReferenceHandler.Preserve,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
    };

    readonly HashSet<string> _paths = [];

    [Fact]
    public void Generated_handlers_store_the_same_data_and_find_the_same_changes_on_both_paths()
    {
        if (FindDifference(PureGetters.IsPure) is { } difference) Assert.Fail(difference);
        Assert.Equal(["elements", "getter", "parts", "plain", "rejected", "unknown"], _paths.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_proof_that_overlooks_the_address_of_a_field_is_found() => Assert.NotNull(FindDifference(handler =>
        PureGetters.IsPure(handler) || MethodCode.Decode(handler).Any(instruction => instruction.Code == OpCodes.Ldflda)));

    [Theory]
    [InlineData("""{"Count":1}""")]
    [InlineData("""{"Count":1,"Unknown":1}""")]
    public void A_wrong_proof_fails_its_call_in_development(string stored)
    {
        var grain = new MisjudgedGrain { VerifiesGetters = true };
        var turns = new GrainTurns(grain, "misjudged", "a", default, StoredGrain.New with { State = ByteString.CopyFromUtf8(stored) });
        var earlierCopy = grain.Model.Read(grain.Applied);

        var result = turns.Run(turns.Read(new Empty()).Request!, DateTimeOffset.UnixEpoch);

        Assert.Contains("the runtime had found that it only reads", result.Failure?.Message, StringComparison.Ordinal);
        GC.KeepAlive(earlierCopy);
    }

    string? FindDifference(Func<MethodBase, bool> isPure) =>
        Enumerable.Range(0, States).Select(number => FindDifference(number, isPure)).FirstOrDefault(difference => difference is not null);

    string? FindDifference(int number, Func<MethodBase, bool> isPure)
    {
        var random = new Random(number);
        var type = Programs.Value.GetType($"S{number}")!;
        var model = ((ReplicatedGrain)Activator.CreateInstance(typeof(Holder<>).MakeGenericType(type))!).Model;
        var bytes = model.Store(Activator.CreateInstance(type)!);

        // A model refers to its deserialized state only weakly.
        List<WorkingCopy> copies = [];
        for (var call = 0; call < Calls; call++)
        {
            if (call > Calls / 3 && random.Next(15) == 0) bytes = WithUnknownProperty(bytes, $"x{call}", random);
            var handler = random.GetItems(type.GetMethods(BindingFlags.Public | BindingFlags.Static), 1)[0];
            var argument = random.Next(100);
            var expected = OutcomeOf(() => RunWithCodecs(type, bytes, Run));
            var actual = OutcomeOf(() => RunAsTurn(model, bytes, Run, isPure(handler), copies));
            if (actual != expected)
                return $"{handler.Name}({argument}) on\n{bytes.ToStringUtf8()}\n{expected}\n{actual}\n{Source.Split('\n')[^(States - number)]}";
            bytes = actual.NewState ?? bytes;

            string Run(object? state) => JsonSerializer.Serialize(handler.Invoke(null, [state, argument]), Printed);
        }

        return null;
    }

    static Outcome RunWithCodecs(Type type, ByteString bytes, Func<object?, string> run)
    {
        var before = General.Decode(type, bytes.Memory);
        var (state, unknown) = General.Decode(type, bytes.Memory);
        var reply = run(state);
        var after = General.Encode(type, state, unknown);
        General.Verify(after, after.Json);
        var isUnchanged = after.StoredMembers().SequenceEqual(General.Encode(type, before.Value, before.Unknown).StoredMembers());
        return new Outcome(reply, isUnchanged ? null : ByteString.CopyFrom(after.Json));
    }

    Outcome RunAsTurn(StateModel model, ByteString bytes, Func<object?, string> run, bool isPure, List<WorkingCopy> copies)
    {
        if (isPure && model.Peek(bytes) is { } spare)
        {
            _paths.Add("getter");
            return new Outcome(run(spare.Shown), null);
        }

        var copy = (JsonCopy)model.Read(bytes);
        copies.Add(copy);
        var reply = run(copy.Value);
        var saved = copy.Save();
        if (copy.Original is { Written: not null } written) _paths.Add(written.Plan is not null ? "plain" : "parts");
        if (copy is { Unknown: not null, Original.Written: not null }) _paths.Add("unknown");
        if (copy.Unknown?.Copied is not null) _paths.Add("elements");
        return new Outcome(reply, ReferenceEquals(saved, bytes) ? null : saved);
    }

    Outcome OutcomeOf(Func<Outcome> call)
    {
        try
        {
            return call();
        }
        catch (NotSupportedException e)
        {
            _paths.Add("rejected");
            return new Outcome(e.Message, null);
        }
    }

    /// <summary>Adds a property to the state, to one of its objects or to all of them, as a later version of the application does.</summary>
    static ByteString WithUnknownProperty(ByteString bytes, string name, Random random)
    {
        var json = bytes.ToStringUtf8();
        var pattern = new Regex(random.Next(3) == 0 ? "\"Total\"" : "\"(Sku|Title|Cents|Buyer)\"");
        if (random.Next(2) == 0) return ByteString.CopyFromUtf8(pattern.Replace(json, member => $"\"{name}\":[{member.Index}],{member}"));

        var members = pattern.Matches(json);
        return ByteString.CopyFromUtf8(json.Insert(members[random.Next(members.Count)].Index, $"\"{name}\":1,"));
    }

    static Assembly Compile()
    {
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: OptimizationLevel.Release);
        var tree = CSharpSyntaxTree.ParseText(Source, new CSharpParseOptions(LanguageVersion.Preview));
        using var image = new MemoryStream();
        var result = CSharpCompilation.Create("FastPaths", [tree], PlatformAssemblies.References, options).Emit(image);
        Assert.Empty(result.Diagnostics.Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error).Take(5));
        return Assembly.Load(image.ToArray());
    }

    sealed record Outcome(string Reply, ByteString? NewState)
    {
        public override string ToString() => $"{NewState?.ToStringUtf8() ?? "unchanged"}, with the reply {Reply}";
    }

    sealed class Holder<TState> : Grain<TState>
        where TState : class, new();

    sealed class Tally
    {
        public int Count { get; set; }
    }

    sealed class MisjudgedGrain : Grain<Tally>
    {
        public MisjudgedGrain()
        {
            var getter = UncopiedState.For<object, Empty, int>((_, _, _) => Task.FromResult(State.Count++), isScalar: true);
            On<Empty>(message => Assert.True(getter(this, message, CancellationToken.None).IsCompleted));
        }
    }
}
