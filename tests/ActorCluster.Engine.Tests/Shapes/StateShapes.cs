using System.Text;

namespace ActorCluster.Engine.Tests.Shapes;

/// <summary>
/// Generates the source code of random state types. It chooses the type, the storage, the initializer, the views and the attributes of each member
/// independently, so it has no notion of which combinations are difficult.
/// </summary>
sealed class StateShapes(Random random)
{
    const string Helpers = """
        public static class Source { public static int Count; public static readonly int Boot = Random.Shared.Next(); }
        public class Numbers : List<long> { }
        public class Labeled : List<long> { readonly List<long> _labels = []; public int Labels() => _labels.Count; }

        """;

    static readonly string[] Numbers =
        ["7", "Random.Shared.Next(2)", "Random.Shared.Next(20) / 19", "Guid.NewGuid().GetHashCode()", "++Source.Count / 5", "Source.Boot"];

    readonly List<string> _nested = [];
    readonly StringBuilder _source = new(Helpers);

    /// <summary>Returns the source of the classes <c>S0</c> to <c>S{count - 1}</c>, and of the types that they contain.</summary>
    public string Generate(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _nested.Clear();
            for (var level = random.Next(3); level > 0; level--) Declare($"S{i}N{level}", Pick("class", "record", "record", "record struct"));
            Declare($"S{i}", Pick("class", "record"));
            _source.Append(System.Globalization.CultureInfo.InvariantCulture, $"public interface IUsesS{i} : IGrain {{ Task Use(S{i} value); }}\n");
        }

        return _source.ToString();
    }

    void Declare(string name, string form)
    {
        var members = Enumerable.Range(0, random.Next(1, 4)).Select(Member).ToList();
        _source.Append($"public {form} {name} {{ public {name}() {{ }} {string.Join(' ', members)} }}\n");
        _nested.Add(name);
    }

    string Member(int i)
    {
        var (type, value) = TypeAndInitialValue();
        var initializer = random.Next(3) == 0 ? "" : $" = {value}";
        var isField = random.Next(2) == 0;
        var storage = isField ? Pick("public", "private", "private readonly") : Pick("set;", "init;", "init;", "private set;", "");
        var name = storage.StartsWith("private", StringComparison.Ordinal) && isField ? $"_m{i}" : $"M{i}";
        var attribute = random.Next(8) == 0 ? "[JsonIgnore] " : "";
        var declaration = isField
            ? $"{attribute}{storage} {type} {name}{initializer};"
            : $"{attribute}public {type} {name} {{ get; {storage} }}{initializer}{(initializer.Length == 0 ? "" : ";")}";
        var isAssignable = storage is "public" or "private" or "set;" or "private set;";
        return $"{declaration} public object Use{i}() => {name}; {(attribute.Length == 0 ? View(type, name, $"V{i}", isAssignable) : "")}";
    }

    string View(string type, string member, string name, bool isAssignable)
    {
        List<string> views = ["", $"public {type} {name} => {member};", $"public string {name} => $\"{{{member}}}\";"];
        if (isAssignable) views.Add($"public {type}[] {name} {{ get => [{member}]; set => {member} = value[0]; }}");
        if (isAssignable && type == "long")
        {
            views.Add($"public decimal {name} {{ get => {member} / 100m; set => {member} = (long)(value * 100); }}");
            views.Add($"public long {name} => ++{member};");
        }

        var view = Pick([.. views]);
        return view.Length > 0 && random.Next(2) == 0 ? $"[JsonIgnore] {view}" : view;
    }

    (string Type, string Value) TypeAndInitialValue()
    {
        var number = random.Next(2) == 0 ? Numbers[0] : Pick(Numbers);
        if (_nested.Count > 0 && random.Next(3) > 0)
        {
            var nested = Pick([.. _nested]);
            return Pick((nested, "new()"), ($"List<{nested}>", "[new()]"), ($"ImmutableList<{nested}>", "[new()]"));
        }

        return Pick(
            ("long", number), ("long", number), ("long", number), ("string", $"$\"{{({number})}}\""), ("object", Pick("new()", $"(long)({number})")),
            ("List<long>", $"[{number}]"), ("ImmutableList<long>", $"[{number}]"), ("byte[]", "[1]"), (Pick("Numbers", "Labeled"), "[]"));
    }

    T Pick<T>(params T[] all) => all[random.Next(all.Length)];
}
