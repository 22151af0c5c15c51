using System.Text;

namespace ActorCluster.Serialization.Tests;

/// <summary>Generates the source code of random types, each with a method <c>Make</c> that creates a random instance.</summary>
sealed class ShapeGenerator(Random random)
{
    const string Text =
        """string.Concat(M.Many(r, () => M.Pick(r, "a", "B", "/", "~", "\"", "é", "😀", "\0", "<", "$type", "~type", "~notes")))""";

    const string Helpers = """
        public enum Color { Red, Green = 5 }
        public static class M
        {
            public static T Pick<T>(Random r, params T[] all) => all[r.Next(all.Length)];
            public static List<T> Many<T>(Random r, Func<T> make) => [.. Enumerable.Range(0, r.Next(3)).Select(_ => make())];
            public static TMap Fill<TMap, TKey, TValue>(Random r, TMap map, Func<TKey> key, Func<TValue> value) where TMap : IDictionary<TKey, TValue>
            {
                foreach (var one in Many(r, key)) map[one] = value();
                return map;
            }
            public static List<T> Twice<T>(T one) => [one, one];
            public static StringComparer Comparer(Random r) => Pick(r, null, StringComparer.OrdinalIgnoreCase, StringComparer.InvariantCulture);
        }

        """;

    static readonly Shape[] Keys =
    [
        new("int", "r.Next(-9, 9)"), new("long", "r.NextInt64()"), new("string", $"\"k\" + {Text}"), new("Color", "(Color)r.Next(7)"),
        new("Guid", "new Guid(r.Next(), 1, 2, new byte[8])"), new("(int, bool)", "(r.Next(3), r.Next(2) == 0)"),
    ];

    static readonly Shape[] Scalars =
    [
        .. Keys, new("string", Text), new("bool", "r.Next(2) == 0"), new("int?", "M.Pick<int?>(r, null, 0, 1)"), new("decimal", "r.Next() / 100m"),
        new("double", "M.Pick(r, r.NextDouble(), 1e100, double.NaN, double.NegativeInfinity)"), new(
            "byte[]", "M.Many(r, () => (byte)r.Next()).ToArray()"),
        new("DateTime", "new DateTime(r.NextInt64(1L << 58, 1L << 60), M.Pick(r, DateTimeKind.Utc, DateTimeKind.Unspecified))"),
        new("DateTime", "new DateTime(r.NextInt64(1L << 58, 1L << 60), DateTimeKind.Utc).ToLocalTime()"),
        new("DateTimeOffset", "new DateTimeOffset(r.NextInt64(1L << 58, 1L << 60), TimeSpan.FromMinutes(r.Next(-600, 600)))"),
        new("TimeSpan", "new TimeSpan(r.NextInt64())"), new("BigInteger", "BigInteger.Pow(r.Next(), 7)"),
        new("object", "M.Pick<object>(r, null, 1, 2L, \"3\", 4.5m, new List<object> { true })"),
    ];

    readonly List<Shape> _declared = [];
    readonly StringBuilder _source = new(Helpers);

    /// <summary>Returns the source of the types <c>T0</c> to <c>T{count - 1}</c>, with a grain interface that uses each.</summary>
    public string Generate(int count)
    {
        for (var i = 0; i < count; i++) Declare($"T{i}");
        return _source.ToString();
    }

    void Declare(string name)
    {
        var members = Enumerable.Range(0, random.Next(1, 5)).Select(_ => Next(depth: 2)).ToList();
        var arguments = string.Join(", ", members.Select(member => member.Value));
        var parameters = string.Join(", ", members.Select((member, i) => $"{member.Type} m{i}"));
        var make = $"public static {name} Make(Random r) =>";
        var form = random.Next(7);
        _source.AppendLine(form switch
        {
            0 => $"public sealed record {name}({parameters}) {{ {make} new({arguments}); }}",
            1 => $"public readonly record struct {name}({parameters}) {{ {make} new({arguments}); }}",
            2 => $"public sealed class {name}({parameters}) {{ {make} new({arguments}); {Each(members, Captured)} }}",
            3 => $"public struct {name} {{ {make} new {name}().Fill(r); {Body(name, members, isStruct: true)} }}",
            4 => $"public class {name} {{ {make} new {name}().Fill(r); {Body(name, members, isStruct: false)} }}",
            5 => $"public interface {name} {{ {make} new {name}a().Fill(r); }} class {name}a : {name} {{ {Body(name, members, isStruct: false)} }}",
            _ => $"public class {name} {{ public int Own {{ get; protected set; }} "
                + $"{make} r.Next(3) == 0 ? new {name} {{ Own = 1 }} : new {name}a().Fill(r); }} "
                + $"class {name}a : {name} {{ {Body(name, members, isStruct: false)} }}",
        });
        _source.AppendLine($"public interface IUses{name} : IGrain {{ Task<{name}> Echo({name} value); }}");
        var size = members.Sum(member => member.Size) + 1;
        _declared.Add(new(name, form is 1 or 3 ? $"{name}.Make(r)" : $"(r.Next(6) == 0 ? null : {name}.Make(r))", size));
    }

    string Captured(Shape member, int i) => Pick(
        $"public {member.Type} M{i} => m{i};", $"public {member.Type} M{i} {{ get; }} = m{i};", $"public {member.Type} Get{i}() => m{i};");

    /// <summary>Declares members in every style. In a class, an initializer gives each a value that the stored one must replace.</summary>
    string Body(string name, List<Shape> members, bool isStruct)
    {
        var assignments = new StringBuilder();
        var declarations = Each(members, (member, i) =>
        {
            var (type, initializer) =
                (member.Type, isStruct || random.Next(2) == 0 ? "" : $" = ((Func<Random, {member.Type}>)(r => {member.Value}))(new({i}))");
            var end = initializer.Length == 0 ? "" : initializer + ";";
            var (declaration, target) = Pick(
                ($"public {type} M{i} {{ get; set; }}{end}", $"M{i}"),
                ($"public {type} M{i} {{ get; private set; }}{end}", $"M{i}"),
                ($"internal {type} M{i} {{ get; set; }}{end}", $"M{i}"),
                ($"public {type} M{i}{initializer};", $"M{i}"),
                ($"{type} _m{i}{initializer};", $"_m{i}"),
                ($"{type} _m{i}{initializer}; public {type} M{i} {{ get {{ return _m{i}; }} }}", $"_m{i}"),
                ($"{type} _m{i}{initializer}; public {type} M{i} {{ get => _m{i}; set => _m{i} = value; }}", $"_m{i}"),
                ($"{type} _m{i}{initializer}; public {type}[] M{i} => [_m{i}];", $"_m{i}"));
            assignments.Append($"{target} = {member.Value}; ");
            return declaration;
        });
        return $"{declarations} public {name} Fill(Random r) {{ {assignments}return this; }}";
    }

    Shape Next(int depth)
    {
        var small = _declared.FindAll(shape => shape.Size < 15);
        if (depth == 0 || random.Next(3) == 0) return small.Count > 0 && random.Next(3) == 0 ? Pick([.. small]) : Pick(Scalars);
        var (inner, key) = (Next(depth - 1), Pick(Keys));
        var (t, k) = (inner.Type, key.Type);
        var (many, keys) = ($"M.Many<{t}>(r, () => {inner.Value})", $"M.Many<{k}>(r, () => {key.Value})");
        var comparer = k == "string" ? "M.Comparer(r)" : "";
        var (type, value) = Pick(
            ($"List<{t}>", many),
            ($"List<{t}>", $"M.Twice<{t}>({inner.Value})"),
            ($"{t}[]", $"{many}.ToArray()"),
            ($"IReadOnlyList<{t}>", many),
            ($"IEnumerable<{t}>", $"new Queue<{t}>({many})"),
            ($"Stack<{t}>", $"new Stack<{t}>({many})"),
            ($"LinkedList<{t}>", $"new LinkedList<{t}>({many})"),
            ($"ImmutableArray<{t}>", $"{many}.ToImmutableArray()"),
            ($"ImmutableStack<{t}>", $"ImmutableStack.CreateRange({many})"),
            ($"({t}, {k})", $"(({t})({inner.Value}), {key.Value})"),
            ($"HashSet<{k}>", $"{keys}.ToHashSet({comparer})"),
            ($"ISet<{k}>", $"new SortedSet<{k}>({keys})"),
            ($"Dictionary<{k}, {t}>", Map("Dictionary")),
            ($"IDictionary<{k}, {t}>", Map("SortedDictionary")),
            ($"ConcurrentDictionary<{k}, {t}>", Map("ConcurrentDictionary")),
            ($"ImmutableDictionary<{k}, {t}>", $"{Map("Dictionary")}.ToImmutableDictionary()"));
        return new(type, value, 2 * inner.Size);

        string Map(string kind) => $"M.Fill<{kind}<{k}, {t}>, {k}, {t}>(r, new({comparer}), () => {key.Value}, () => {inner.Value})";
    }

    T Pick<T>(params T[] all) => all[random.Next(all.Length)];

    static string Each(List<Shape> members, Func<Shape, int, string> write) => string.Join(' ', members.Select(write));

    /// <summary>A type, an expression that creates a value of it from the generator <c>r</c>, and an estimate of the value's size.</summary>
    sealed record Shape(string Type, string Value, int Size = 1);
}
