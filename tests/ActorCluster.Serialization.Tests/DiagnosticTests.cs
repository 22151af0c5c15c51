using Microsoft.CodeAnalysis;

namespace ActorCluster.Serialization.Tests;

/// <summary>The compiler names the members that do not survive serialization, and agrees with the serializer about them.</summary>
public class DiagnosticTests
{
    /// <summary>The diagnostics know the base class of grains by its name only, and this project does not reference it.</summary>
    const string GrainClass = "namespace ActorCluster.Grains { public abstract class Grain<TState>; }\n";

    /// <summary>Types with a sample value each.</summary>
    static readonly (string Type, string Value)[] Samples =
    [
        ("Action", "() => { }"), ("List<Func<int>>", "[() => 1]"), ("Type", "typeof(int)"), ("System.IO.Stream", "new System.IO.MemoryStream([1])"),
        ("Task<int>", "Task.FromResult(1)"), ("Exception", "new Exception(\"a\")"), ("nint", "1"),
        ("System.Text.Encoding", "System.Text.Encoding.UTF8"),
        ("ILookup<int, int>", "new[] { 1 }.ToLookup(x => x)"), ("IOrderedEnumerable<int>", "new[] { 1 }.Order()"),
        ("System.Net.Mail.MailAddress", "new(\"a@b.c\")"), ("(int, Action)", "(1, () => { })"), ("IGrain", "new Other()"),
        ("Uri", "new(\"http://a/b\")"), ("Version", "new(1, 2)"), ("TimeZoneInfo", "TimeZoneInfo.Utc"),
        ("System.Collections.BitArray", "new(3, true)"),
        ("System.Text.Json.Nodes.JsonNode", "System.Text.Json.Nodes.JsonNode.Parse(\"[1]\")"), ("Tuple<int, string>", "new(1, \"a\")"),
        ("System.Collections.ObjectModel.ReadOnlyCollection<int>", "new([1])"), ("PriorityQueue<int, int>", "new([(1, 2)])"),
        ("Memory<int>", "new int[1]"),
        ("System.Collections.ObjectModel.ReadOnlySet<int>", "new(new HashSet<int> { 1 })"), ("Range", "1..^2"), ("System.Drawing.Point", "new(1, 2)"),
        ("System.Collections.ObjectModel.ReadOnlyDictionary<int, int>", "new(new Dictionary<int, int> { [1] = 2 })"),
        ("DayOfWeek?", "DayOfWeek.Friday"),
        ("System.Globalization.CultureInfo", "System.Globalization.CultureInfo.InvariantCulture"),
        ("Google.Protobuf.ByteString", "Google.Protobuf.ByteString.CopyFrom(1)"),
    ];

    [Fact]
    public void The_compiler_reports_a_member_exactly_if_the_serializer_rejects_it()
    {
        var source = "public interface IOther : IGrain; public sealed class Other : IOther;\n" + string.Concat(Samples.Select((sample, i) => $$"""
            public sealed class Open{{i}} { public {{sample.Type}} Value { get; set; } public void Fill() => Value = {{sample.Value}}; }
            public sealed class Hidden{{i}} { {{sample.Type}} _value; public void Fill() => _value = {{sample.Value}}; }
            public interface IUses{{i}} : IGrain { Task Put(Open{{i}} open, Hidden{{i}} hidden); }

            """));
        var compilation = Compiler.Create("Agreement", source);
        var reported = Compiler.Diagnose(compilation).Select(diagnostic => $"{diagnostic.Id} {diagnostic.GetMessage().Split('\'', '.')[1]}");
        var rejected = Compiler.Load(compilation).GetTypes().Where(type => type.GetMethod("Fill") is not null && IsRejected(type))
            .Select(type => $"{(type.Name.StartsWith("Open", StringComparison.Ordinal) ? "ACTOR010" : "ACTOR011")} {type.Name}").ToList();
        Assert.Equal("", string.Join(", ", rejected.Except(reported).Concat(reported.Except(rejected).Select(only => $"compiler only: {only}"))));
        Assert.Equal(2 * 13, rejected.Count);

        static bool IsRejected(Type type)
        {
            var value = Activator.CreateInstance(type);
            type.GetMethod("Fill")!.Invoke(value, null);
            return Record.Exception(() => Trip.States.Write(type, value)) is NotSupportedException;
        }
    }

    [Theory]
    [InlineData("public Action Done { get; set; }", "ACTOR010 Error 'S.Done' cannot be serialized: Action is not serializable data.*JsonIgnore")]
    [InlineData("public record Inner(System.IO.Stream Body); public List<Inner> All { get; set; }", "ACTOR010 Error 'Inner.Body'")]
    [InlineData("int _n; [JsonIgnore] public int N => _n; public void Add() => _n++;", @"ACTOR012 Error 'S._n'.*'N', which has \[JsonIgnore\]")]
    [InlineData("readonly object _value; public S(int n) => _value = n;", "ACTOR013 Info 'S._value'")]
    [InlineData("readonly Random _dice = new(1);", "ACTOR011 Warning 'S._dice' is not stored")]
    [InlineData("public int N; List<int> _all; public List<int> All => _all ??= [N];", @"ACTOR012 Error 'S._all'.*\[JsonInclude\]")]
    [InlineData("public int Price; int? _first; int First => _first ??= Price;", @"ACTOR012 Error 'S._first'.*\[JsonInclude\]")]
    [InlineData("readonly Lazy<List<int>> _all = new(() => []);", "ACTOR011 Warning 'S._all' is not stored")]
    [InlineData("public object Any { get; set; }", "ACTOR013 Info 'S.Any'")]
    [InlineData("public class Page : List<int> { public int Total { get; set; } } public Page P { get; set; }", "ACTOR014 Error 'Page.Total'")]
    public void A_diagnostic_names_the_member_and_the_fix(string members, string expected)
    {
        var diagnostic = Assert.Single(Diagnose($"class G : ActorCluster.Grains.Grain<S>;\npublic class S {{ {members} }}"));
        Assert.Matches(expected, $"{diagnostic.Id} {diagnostic.Severity} {diagnostic.GetMessage()}");
        Assert.Equal(2, diagnostic.Location.GetLineSpan().StartLinePosition.Line);
    }

    [Fact]
    public void Members_that_are_excluded_converted_or_rebuilt_are_not_reported() => Assert.Empty(Diagnose("""
        [GrainJson(typeof(Context))] class G : ActorCluster.Grains.Grain<S>;
        [JsonSourceGenerationOptions(Converters = [typeof(Types)])] abstract class Context;
        abstract class Types : JsonConverter<Type>;
        public class S
        {
            readonly object _gate = new(); readonly SemaphoreSlim _slots = new(1); List<int> _tags; Action _hook;
            [JsonIgnore] readonly Lazy<int> _lazy = new(); [JsonIgnore] int? _sum;
            public event Action Changed;
            public Type Kind { get; set; }
            public S Next { get; set; }
            public Tree<int> Tree { get; set; }
            public int Sum => _sum ??= Tags.Sum();
            public List<int> Tags => _tags ??= [];
            public Func<int> Computed => () => 1;
            [JsonIgnore] public Action Hook { get => _hook; set => _hook = value; }
            [JsonConverter(typeof(Types))] public System.IO.Stream Converted { get; set; }
        }
        public class Tree<T> { public Tree<List<T>> Deeper { get; set; } }
        """));

    [Fact]
    public void Library_contracts_registered_types_and_assigned_fields_are_not_reported() => Assert.Empty(Diagnose("""
        class G : ActorCluster.Grains.Grain<S>;
        public record Foreign(Action Done);
        public class S
        {
            List<int> _all = [];
            public List<int> All => _all ??= [Kind.Name.Length];
            public Microsoft.Extensions.AI.FunctionCallContent Call { get; set; }
            public Type Kind { get; set; }
            public List<Foreign> Others { get; set; }
            static void Start(JsonConverter<Type> types) { GrainJson.Register(types); GrainJson.Register<Foreign>(new()); }
        }
        """));

    [Fact]
    public void Parameters_results_and_table_items_are_checked() => Assert.Equal(
        ["ACTOR010 IFiles.Open()", "ACTOR010 IFiles.Watch(other)", "ACTOR011 Row.Done"],
        Diagnose("""
            public interface IFiles : IGrain { Task<System.IO.Stream> Open(CancellationToken ct); Task Watch(IGrain other, IFiles typed); }
            public record Row(Action Done);
            class Uses { object Rows(ActorCluster.Tables.Typed.TableClient tables) => tables.Of<Row>("rows"); }
            """).Select(diagnostic => $"{diagnostic.Id} {diagnostic.GetMessage().Split('\'')[1]}").Order(StringComparer.Ordinal));

    static IReadOnlyList<Diagnostic> Diagnose(string source) => Compiler.Diagnose(Compiler.Create("Diagnosed", GrainClass + source)
        .AddReferences(MetadataReference.CreateFromFile(typeof(Microsoft.Extensions.AI.ChatMessage).Assembly.Location)));
}
