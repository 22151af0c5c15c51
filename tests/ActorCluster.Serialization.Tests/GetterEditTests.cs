using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>One version stores a value. A version with another getter, in another build configuration, rewrites it, and is rolled back.</summary>
public sealed class GetterEditTests
{
    const string Remedy = @"Add \[\w+.*\] to the field";

    static readonly string[] Numbers =
    [
        "FIELD", "Math.Max(0, FIELD)", "FIELD * 2", "FIELD - Limit", "FIELD + _other", "Clamp()", "_other", "0", "throw new Exception()",
    ];

    static readonly string[] Lists =
    [
        "FIELD", "FIELD.AsReadOnly()", "FIELD.ToList()", "[.. FIELD.Order()]", "FIELD.Take(Limit).ToArray()", "Clamp()", "FIELD ?? []",
        "FIELD ??= []", "FIELD ??= new(Limit)", "[]",
    ];

    static readonly Dictionary<string, Family> Families = new()
    {
        ["number"] = Number("_value"),
        ["number with another name"] = Number("_amount"),
        ["list"] = List("_value"),
        ["list with another name"] = List("_orderItems"),
        ["private setter"] = Number("_amount") with { Property = "public int Value { get => BODY; private set => FIELD = value; }" },
        ["two properties"] = Number("_value") with { Property = "public int Value => BODY; public int Raw => FIELD;" },
        ["renamed or removed property"] = Number("_amount") with
        {
            Property = "BODY",
            Bodies = ["public int Value => FIELD;", "public int Sum => FIELD;", ""],
        },
        ["converter"] = new(
            "_value", "DayOfWeek FIELD; public void Fill() => FIELD = DayOfWeek.Friday;",
            "[JsonConverter(typeof(JsonStringEnumConverter))] public DayOfWeek Value => BODY;", ["FIELD", "FIELD + 1"]),
        ["dictionary"] = new(
            "_prices", """Dictionary<string, int> FIELD = []; public void Fill() => FIELD = new(StringComparer.OrdinalIgnoreCase) { ["a"] = 1 };""",
            "public IReadOnlyDictionary<string, int> Value => BODY;", ["FIELD", "FIELD.AsReadOnly()", "FIELD.ToDictionary()"]),
        ["field keyword"] = new(
            "field", "public void Fill() => Value = -5;", "public int Value { get => BODY; private set; }", ["FIELD", "Math.Max(0, FIELD)"]),
        ["public setter"] = Number("_value") with
        {
            Property = "public int Value { get => BODY; set => FIELD = value; }",
            Bodies = ["FIELD", "Clamp()", "Math.Min(FIELD, 9)"],
        },
    };

    static readonly Assembly Debug = Compile(OptimizationLevel.Debug);
    static readonly Assembly Release = Compile(OptimizationLevel.Release);

    public static TheoryData<string> Names => [.. Families.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_pair_of_getters_keeps_every_field(string family) => Assert.All(PairsOf(family), pair =>
    {
        var original = Filled(pair.Writer);
        var edited = States.Decode(pair.Reader, States.Write(pair.Writer, original));
        Assert.Equal(FieldsOf(original), FieldsOf(edited.Value));
        Assert.Null(edited.Unknown);
        Assert.Equal(FieldsOf(original), FieldsOf(States.Read(pair.Writer, States.Write(pair.Reader, edited.Value))));
    });

    /// <summary>Release 0.5.0 wrote the same JSON without the notes that name fields.</summary>
    [Theory]
    [InlineData("number")]
    [InlineData("number with another name")]
    [InlineData("list")]
    [InlineData("list with another name")]
    public void Released_data_keeps_every_field_or_is_rejected_with_a_remedy(string family)
    {
        var pairs = PairsOf(family).Where(pair => pair.Before != "_other" && Regex.IsMatch(pair.After, "FIELD|Clamp"));
        Assert.All(pairs, pair =>
        {
            var original = Filled(pair.Writer);
            var json = Encoding.UTF8.GetString(States.Write(pair.Writer, original));
            var released = Encoding.UTF8.GetBytes(Regex.Replace(json, @",""\w+~notes"":\{"""":\{""field"":""\w+""\}\}", ""));
            object? read = null;
            if (Record.Exception(() => read = States.Read(pair.Reader, released)) is { } rejection)
            {
                Assert.Matches(Remedy, rejection.Message);
                Assert.EndsWith("another name", family, StringComparison.Ordinal);
                Assert.DoesNotContain(pair.After, new[] { pair.Before, "FIELD", "FIELD.ToList()" });
                return;
            }

            Assert.Equal(FieldsOf(original), FieldsOf(read));
        });
    }

    [Theory]
    [InlineData("List<int> _orderItems = []; public IReadOnlyList<int> Items => _orderItems.ToList();", """{"Items":[1]}""", "[1]")]
    [InlineData("int _balance; public int Balance => _balance;", """{"Balance":0,"_balance":-5}""", "-5")]
    [InlineData("""[WireAlias("Balance")] int _sum; public int Balance => Math.Max(0, _sum);""", """{"Balance":-5}""", "-5")]
    [InlineData("[JsonInclude] int count;", """{"_count":3}""", "3")]
    [InlineData("[JsonInclude] int _count; public int Count => _count;", """{"Count":3}""", "3")]
    [InlineData("""[WireAlias("_old")] int _new;""", """{"_old":3}""", "3")]
    [InlineData("int _count; public int Count { get => _count; set => _count = value; }", """{"_count":3}""", "3")]
    [InlineData("int _count; public int Count { get => _count; set => _count = value; }", """{"Count":4,"_count":3}""", "4")]
    public void A_field_is_read_from_where_a_release_stored_it(string members, string json, string expected) =>
        Assert.Equal(expected, FieldsOf(ReadAs(members, json)));

    [Theory]
    [InlineData("int _tax; public int Total => Net + _tax;", "0")]
    [InlineData("int _shipping = 5; public int Total => Net + _shipping;", "5")]
    [InlineData("int _rate = 3; public int Total => Net * _rate;", "3")]
    [InlineData("int _seconds; public int Total => Net + _seconds + DateTime.UtcNow.Year;", "0")]
    [InlineData("int? _total; public int Total => _total ?? Net;", "null")]
    [InlineData("[JsonInclude] int _fee = 2; public int Total => (2 * Net) + _fee;", "2")]
    public void A_computed_value_is_not_read_into_a_new_field(string members, string expected) =>
        Assert.Equal($"10 {expected}", FieldsOf(ReadAs($"public int Net; {members}", """{"Net":10,"Total":10}""")));

    [Theory]
    [InlineData("List<int> _items = []; [JsonIgnore] public List<int> Items => _items;")]
    [InlineData("List<int> _items; public int Limit; public List<int> Items => _items ??= new(Limit);")]
    public void Stored_data_in_a_field_that_now_looks_like_a_cache_is_rejected_until_an_attribute_decides(string members)
    {
        const string Stored = """{"_items":[1]}""";
        Assert.Matches(Remedy, Assert.Throws<System.Text.Json.JsonException>(() => ReadAs(members, Stored)).Message);
        Assert.StartsWith("[1]", FieldsOf(ReadAs("[JsonInclude] " + members, Stored)), StringComparison.Ordinal);
        Assert.DoesNotContain('1', FieldsOf(ReadAs("[JsonIgnore] " + members, Stored)));
        Assert.NotNull(ReadAs(members, """{"_items":[]}"""));
    }

    [Fact]
    public void A_noted_field_keeps_its_state_plain_and_stays_out_of_messages()
    {
        var type = PairsOf("number with another name").First().Writer;
        var json = States.Write(type, Filled(type));
        Assert.Equal("""{"Value":-5,"Value~notes":{"":{"field":"_amount"}},"Limit":1,"_other":7}""", Encoding.UTF8.GetString(json));
        Assert.Equal(Unplanned.Write(type, Filled(type)), json);
        Assert.NotNull(States.Decode(type, json).Plan);
        Assert.DoesNotContain((byte)'~', GrainJsonAttribute.SerializerOf(null).Write(type, Filled(type)));
    }

    static Family Number(string field) => new(
        field, "int FIELD, _other; int Clamp() => Math.Max(0, FIELD); public void Fill() => (FIELD, _other) = (-5, 7);",
        "public int Value => BODY;", Numbers);

    static Family List(string field) => new(
        field, "List<int> FIELD = []; int[] Clamp() => [FIELD.Count]; public void Fill() => FIELD.AddRange(3, 1, 2);",
        "public IReadOnlyList<int> Value => BODY;", Lists);

    static Assembly Compile(OptimizationLevel level)
    {
        var classes =
            from family in Families
            from body in family.Value.Bodies.Index()
            let members = $"{family.Value.Members} {family.Value.Property.Replace("BODY", body.Item)}".Replace("FIELD", family.Value.Field)
            select $"public class {ClassOf(family.Key, body.Index)} {{ public int Limit = 1; {members} }}";
        return Compiler.Load(Compiler.Create($"Getters{level}", string.Join('\n', classes), level));
    }

    static string ClassOf(string family, int body) => $"{family.Replace(' ', '_')}_{body}";

    static IEnumerable<(string Before, string After, Type Writer, Type Reader)> PairsOf(string family) =>
        from before in Families[family].Bodies.Index()
        from after in Families[family].Bodies.Index()
        select (before.Item, after.Item, Debug.GetType(ClassOf(family, before.Index))!, Release.GetType(ClassOf(family, after.Index))!);

    static object Filled(Type type)
    {
        var value = Activator.CreateInstance(type)!;
        type.GetMethod("Fill")!.Invoke(value, null);
        return value;
    }

    static object? ReadAs(string members, string json)
    {
        var type = Compiler.Load(Compiler.Create("Edited", $"public class State {{ {members} }}")).GetType("State")!;
        return States.Read(type, Encoding.UTF8.GetBytes(json));
    }

    static string FieldsOf(object? value) => string.Join(' ', value!.GetType()
        .GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        .Select(field => Encoding.UTF8.GetString(States.Write(field.FieldType, field.GetValue(value)))));

    sealed record Family(string Field, string Members, string Property, string[] Bodies);
}
