using System.Reflection;
using System.Text;
using Microsoft.CodeAnalysis;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>A Debug build stores the same fields as a Release build, and both read what a Debug build of release 0.6.0 has stored.</summary>
public sealed class BuildConfigurationTests
{
    const string Secret = """[JsonIgnore] public string Secret { get { var s = _secret; return s; } set { _secret = value.Trim(); } }""";

    static readonly string[] Getters =
    [
        "return _secret;",
        "var s = _secret; return s;",
        "string s; s = _secret; return s;",
        "var a = _secret; var b = a; var c = b; var d = c; var e = d; return e;",
        "var self = this; return self._secret;",
        "System.Diagnostics.Debug.Assert(_secret != null); return _secret;",
        """var s = _secret; System.Diagnostics.Debug.Assert(s != null && Size >= 0, "set"); return s;""",
        "var s = _secret; return s.Trim();",
        """var s = _secret; if (s == null) _secret = s = ""; return s;""",
    ];

    static readonly string[] Setters =
    [
        "", "set { _secret = value; }", "set { var v = value; _secret = v; }", "set { _secret = value.Trim(); }", "private set { _secret = value; }",
    ];

    static readonly string[] Properties =
    [
        .. from attribute in new[] { "", "[JsonIgnore] " }
           from getter in Getters
           from setter in Setters
           select $"{attribute}public string Secret {{ get {{ {getter} }} {setter} }}",
    ];

    [Fact]
    public void Both_builds_store_the_same()
    {
        var (debug, release) = (Compile(OptimizationLevel.Debug, Properties), Compile(OptimizationLevel.Release, Properties));
        var different = Properties.Where((_, index) => JsonOf(Filled(debug, index)) != JsonOf(Filled(release, index))).ToList();
        Assert.True(different.Count == 0, $"The builds store different fields for:\n{string.Join('\n', different)}");
    }

    [Theory]
    [InlineData(OptimizationLevel.Debug)]
    [InlineData(OptimizationLevel.Release)]
    public void A_secret_that_a_debug_build_has_stored_is_read_and_dropped(OptimizationLevel level)
    {
        var (value, unknown) = States.Decode(ClassOf(Compile(level, Secret), 0), """{"Size":3,"_secret":"x"}"""u8.ToArray());
        Assert.Equal(("""{"Size":3}""", true), (JsonOf(value!), unknown is null));
    }

    [Theory]
    [InlineData(OptimizationLevel.Debug)]
    [InlineData(OptimizationLevel.Release)]
    public void A_field_that_a_debug_build_has_stored_under_its_own_name_keeps_its_value(OptimizationLevel level)
    {
        var type = ClassOf(Compile(level, "public string Name { get { var s = _secret; return s; } }"), 0);
        var value = States.Read(type, """{"Name":"x","Size":3,"_secret":"x"}"""u8.ToArray());
        Assert.Equal("x", type.GetProperty("Name")!.GetValue(value));
    }

    [Theory]
    [InlineData("var s = _secret; return s;")]
    [InlineData("System.Diagnostics.Debug.Assert(_secret != null); return _secret;")]
    public void A_debug_build_reads_what_it_has_stored_behind_a_property_without_a_setter(string getter)
    {
        var type = ClassOf(Compile(OptimizationLevel.Debug, $"[JsonIgnore] public string Secret {{ get {{ {getter} }} }}"), 0);
        Assert.Equal("""{"Size":3}""", JsonOf(States.Read(type, """{"Size":3,"_secret":"x"}"""u8.ToArray())!));
    }

    [Theory]
    [InlineData(OptimizationLevel.Debug)]
    [InlineData(OptimizationLevel.Release)]
    public void Data_behind_a_new_ignored_getter_is_still_rejected(OptimizationLevel level)
    {
        var type = ClassOf(Compile(level, "[JsonIgnore] public string Secret { get { return _secret; } }"), 0);
        Assert.Throws<System.Text.Json.JsonException>(() => States.Read(type, """{"_secret":"x"}"""u8.ToArray()));
    }

    [Fact]
    public void Data_behind_a_new_ignored_property_that_no_build_would_store_is_still_rejected()
    {
        var type = ClassOf(Compile(OptimizationLevel.Release, "[JsonIgnore] public string Secret { get => _secret; set => _secret = value; }"), 0);
        var rejection = Assert.Throws<System.Text.Json.JsonException>(() => States.Read(type, """{"_secret":"x"}"""u8.ToArray()));
        Assert.Contains("[JsonInclude]", rejection.Message, StringComparison.Ordinal);
    }

    static Assembly Compile(OptimizationLevel level, params string[] properties)
    {
        var classes = properties.Select((property, index) =>
            $$"""public class State{{index}} { string _secret = ""; public int Size; public void Fill() => _secret = "x"; {{property}} }""");
        var symbols = level == OptimizationLevel.Debug ? "#define DEBUG\n" : "";
        return Compiler.Load(Compiler.Create($"Secrets{level}", symbols + string.Join('\n', classes), level));
    }

    static Type ClassOf(Assembly assembly, int index) => assembly.GetType($"State{index}")!;

    static object Filled(Assembly assembly, int index)
    {
        var value = Activator.CreateInstance(ClassOf(assembly, index))!;
        value.GetType().GetMethod("Fill")!.Invoke(value, null);
        return value;
    }

    static string JsonOf(object value) => Encoding.UTF8.GetString(States.Write(value.GetType(), value));
}
