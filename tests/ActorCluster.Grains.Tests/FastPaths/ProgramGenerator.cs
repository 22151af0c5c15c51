namespace ActorCluster.Grains.Tests.FastPaths;

/// <summary>Generates state classes with plain and unusual members, each with handlers of the form <c>object H0(S0 s, int n)</c>.</summary>
sealed class ProgramGenerator(Random random)
{
    const string Common = """
        using System; using System.Collections.Generic; using System.Collections.Immutable; using System.Linq;
        using System.Text.Json; using System.Text.Json.Serialization;
        public sealed record Line(string Sku, int Count) { public static Line Of(int n) => new("a long name of a product, № " + n % 7, n); }
        public sealed class Job { public string Title { get; set; } = "a long title of a job"; public double Score; public List<int> Steps = []; }
        public class Payment { public int Cents { get; set; } }
        public sealed class Refund : Payment { public Line Line { get; set; } }
        public sealed class Card : Payment { public int Doubled => 2 * Cents; }
        public sealed class Node { public Node Next { get; set; } public List<Job> Jobs { get; } = []; }
        public record struct Price(int Cents, string Currency);
        public sealed record Order(string Buyer, Line First, List<Line> More) { public int Units => More.Count; public Line Gift { get; set; } }
        public sealed record Offer(string Sku, Price Price, Payment Paid);
        public sealed record Summary(int Count, Job Job);
        public sealed record Tagged(Code Code, Uri Link, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] decimal Fee);
        [JsonConverter(typeof(CodeConverter))] public readonly record struct Code(int Number);
        public sealed class CodeConverter : JsonConverter<Code>
        {
            public override Code Read(ref Utf8JsonReader json, Type type, JsonSerializerOptions options) => new(json.GetInt32());
            public override void Write(Utf8JsonWriter json, Code code, JsonSerializerOptions options) => json.WriteNumberValue(code.Number % 90);
        }

        """;

    /// <summary>The members of every class. Like the others, they are a declaration followed by the expressions that use it.</summary>
    static readonly string[] Plain =
    [
        "public List<Line> Lines { get; set; } = [Line.Of(1), Line.Of(2)]; public List<Job> Jobs { get; } = [new(), new()]; public int Total;",
        "s.Lines = [.. s.Lines, Line.Of(n)]", "s.Lines[n % s.Lines.Count] = s.Lines[0] with { Count = n }", "s.Lines[^1] = Line.Of(n)",
        "s.Lines = [.. s.Lines.AsEnumerable().Reverse().Take(5)]", "s.Jobs[n % 2] = new Job { Steps = [n] }", "s.Jobs[n % 2].Score = n",
        "s.Total++", "s.Total = s.Total + 0", "s.Lines.Count", "s.Lines[0].Count * 1.5m", "s.Jobs[n % 2]", "s.Lines.Sum(line => line.Count)",
        "new Summary(Math.Max(s.Total, n), s.Jobs[0])", "Math.DivRem(n, 7, out s.Total)",
    ];

    static readonly string[][] Unusual =
    [
        ["public Line Last { get; set; }", "s.Last = s.Lines[^1]", "s.Last = s.Lines[0] with { Count = n }", "s.Lines[0] = s.Last ?? Line.Of(n)"],
        ["public Job Current { get; set; }", "s.Current = s.Jobs[n % 2]", "(s.Current ??= new()).Score++", "s.Current == s.Jobs[0]"],
        ["public List<Line> Same { get; set; }", "s.Same = s.Lines", "s.Same = [.. s.Lines]", "s.Same = null", "s.Same == s.Lines"],
        ["public object Extra { get; set; }", "s.Extra = n", "s.Extra = new List<int> { n }", "s.Extra = s.Jobs[0].Steps", "s.Extra = s.Jobs"],
        ["public double Ratio;", "s.Ratio = n % 2 == 0 ? double.NaN : n", "s.Jobs[1].Score = double.NaN", "s.Ratio"],
        ["public SortedDictionary<int, Job> ById = [];", "s.ById[n % 4] = new Job { Score = n }", "s.ById.Remove(n % 4)", "s.ById[0] = s.Jobs[0]"],
        ["public ImmutableDictionary<int, Line> Old = [];", "s.Old = s.Old.SetItem(n % 3, s.Lines[0] with { })", "s.Old = s.Old.Remove(n % 3)"],
        ["public HashSet<string> Tags = [];", "s.Tags = new(StringComparer.OrdinalIgnoreCase)", "s.Tags.Add(n < 50 ? \"a\" : \"A\")"],
        ["public Payment Paid;", "s.Paid = new Refund { Line = s.Lines[0] with { } }", "s.Paid = new Card { Cents = n }", "s.Paid = new()"],
        ["public Node Chain = new();", "s.Chain = new Node { Next = s.Chain.Next, Jobs = { new() } }", "s.Chain.Next = n < 50 ? s.Chain : new()"],
        ["[JsonIgnore] public bool IsDirty; public int Units => Lines.Sum(line => line.Count);", "s.IsDirty = true", "s.IsDirty", "s.Units"],
        [
            "public List<Order> Orders = [new(\"a\", Line.Of(1), [Line.Of(2)]), new(\"b\", Line.Of(1), [Line.Of(3), Line.Of(4)])];",
            "s.Orders[n % 2] = s.Orders[0] with { First = Line.Of(n), More = [Line.Of(n)], Gift = null }", "s.Orders[n % 2].Gift = Line.Of(1)",
            "s.Orders[n % 2].More[0] = s.Lines[0] with { Count = n }", "s.Lines[0] = s.Orders[n % 2].First with { }",
            "(s.Orders[0].Gift, s.Orders[1].Gift) = (s.Orders[1].Gift, s.Orders[0].Gift)", "s.Orders[n % 2] = s.Orders[n % 2] with { Buyer = \"c\" }",
        ],
        [
            "public Dictionary<int, List<Line>> Bins = new() { [0] = [Line.Of(1)], [1] = [Line.Of(2), Line.Of(3)] };",
            "s.Bins[n % 2] = [Line.Of(n)]", "s.Bins[n % 2][^1] = Line.Of(n)", "(s.Bins[0], s.Bins[1]) = (s.Bins[1], s.Bins[0])",
        ],
        [
            "public string Kept = \"a\"; public List<string> Names = [\"b\"];", "s.Kept = s.Lines[0].Sku", "s.Names[0] = s.Lines[^1].Sku",
            "s.Lines = [.. s.Lines, new(n < 50 ? s.Kept : s.Names[0], n)]", "s.Jobs[0].Title = s.Jobs[1].Title",
            "s.Jobs[n % 2] = new Job { Title = s.Jobs[0].Title }",
        ],
        [
            "public Offer[] Offers = [new(\"a\", new(1, \"EUR\"), null), new(\"b\", default, new())];", "s.Offers = [s.Offers[1], s.Offers[0]]",
            "s.Offers[n % 2] = s.Offers[n % 2] with { Price = new(n, \"USD\") }",
            "s.Offers[0] = s.Offers[0] with { Paid = n < 50 ? new Refund { Line = s.Lines[0] with { } } : new Payment() }",
        ],
        ["public double Next => ++Jobs[0].Score;", "s.Next"],
        ["public List<int> Sorted { get; set { value.Sort(); field = value; } } = [2, 3];", "s.Sorted = [n, 50]", "s.Sorted[0] = n"],
        ["public List<Tagged> Tagged = [];", "s.Tagged = [.. s.Tagged.TakeLast(3), new(new(n), new($\"urn:a:{n}\"), n % 3 * (n < 50 ? 1 : 1.0m))]"],
    ];

    /// <summary>Returns the source of the classes <c>S0</c> to <c>S{count - 1}</c>, one on each of the last lines.</summary>
    public string Generate(int count) => Common + string.Join('\n', Enumerable.Range(0, count).Select(number => Declare($"S{number}")));

    string Declare(string name)
    {
        var members = random.GetItems(Unusual, random.Next(4)).Distinct().Append(Plain).ToArray();
        random.Shuffle(members);
        var expressions = members.SelectMany(member => member.Skip(1)).ToArray();
        var bodies = expressions.Select(expression => $"return {expression};")
            .Concat(expressions.Select(expression => $"if (n % 3 > 0) _ = {random.GetItems(expressions, 1)[0]}; return {expression};"));
        var handlers = bodies.Select((body, number) => $"public static object H{number}({name} s, int n) {{ {body} }}");
        return $"public sealed class {name} {{ {string.Join(' ', members.Select(member => member[0]).Concat(handlers))} }}";
    }
}
