namespace ActorCluster.Generator.Tests.Contracts;

/// <summary>The contract has the names of fields and enum members, whatever the code does with them.</summary>
public sealed class StoredNameTests
{
    const string Grain = "[Grain(\"g\")] class G : Grain<S>; ";

    [Theory]
    [InlineData("public List<int>? Items => BODY;")]
    [InlineData("public List<int>? OrderItems => BODY;")]
    [InlineData("[JsonIgnore] public List<int>? Items => BODY;")]
    [InlineData("public List<int>? Items { get => BODY; set => _orderItems = value; }")]
    public void No_body_of_a_getter_changes_the_file(string property)
    {
        string[] bodies = ["_orderItems", "[.. _orderItems!]", "_orderItems ??= [Seed]", "_orderItems ?? []", "null"];
        var source = $"{Grain} class S {{ List<int>? _orderItems; public int Seed; {property} }}";
        var file = Assert.Single(bodies.Select(body => ContractBuild.Record(source.Replace("BODY", body))).Distinct());
        Assert.Contains("member _orderItems: list<int>", file);
    }

    [Theory]
    [InlineData("class S { int _old; public int Sum => _old; }", "_old")]
    [InlineData("class S { int m_old; public int Sum => m_old + 1; }", "_old")]
    [InlineData("class S(int old) { public S() : this(0) { } public int Sum => old; }", "_old")]
    [InlineData("class S : B; class B { int _old; }", "_old")]
    [InlineData("class S { int old { get; set; } }", "old")]
    public void Renaming_a_private_member_is_an_error(string state, string name) => Assert.Contains(
        $"[WireName(\"{name}\")]", ContractBuild.Error(Grain + state.Replace("old", "fresh"), ContractBuild.Record(Grain + state)));

    [Fact]
    public void A_pinned_name_permits_the_rename_of_a_field()
    {
        var first = ContractBuild.Record(Grain + "class S { int _old; }");
        Assert.Contains("member _old: int", ContractBuild.Record(Grain + "class S { [WireName(\"_old\")] int _fresh; }", first));
    }

    [Fact]
    public void An_alias_permits_a_rename_and_must_then_stay()
    {
        var first = ContractBuild.Record(Grain + "class S { int _old; }");
        var second = ContractBuild.Record(Grain + "class S { [WireAlias(\"_old\")] int _fresh; }", first);
        Assert.Contains("Keep [WireAlias(\"_old\")]", ContractBuild.Error(Grain + "class S { int _fresh; }", second));
    }

    [Fact]
    public void A_field_replaces_the_property_of_its_stem()
    {
        var file = ContractBuild.Record(Grain + "class S { public int Sum { get; set; } }");
        Assert.DoesNotContain("removed", ContractBuild.Record(Grain + "class S { int _sum; }", file));
        Assert.Contains("S.Sum was removed or renamed", ContractBuild.Error(Grain + "class S { int _total; public int Sum => _total; }", file));
    }

    [Theory]
    [InlineData("Card", "The case Card of Payment was removed or renamed")]
    [InlineData("Number", "Card.Number was removed or renamed")]
    public void The_cases_of_a_union_keep_their_names_and_members(string name, string error)
    {
        const string Source = Grain + """
            namespace System.Runtime.CompilerServices { class UnionAttribute : Attribute; }
            [System.Runtime.CompilerServices.Union] struct Payment(Card value) { public object Value { get; } = value; }
            record Card(string Number);
            class S { public Payment Paid; }
            """;
        Assert.Contains(error, ContractBuild.Error(Source.Replace(name, "Other"), ContractBuild.Record(Source)));
    }

    [Fact]
    public void An_enum_that_is_the_key_of_a_dictionary_keeps_its_names()
    {
        const string Source = Grain + "enum Day { Monday } class S { public Dictionary<Day, int>? Hours; }";
        Assert.Equal("""{"Monday":8}""", GrainFormat.Json<Dictionary<DayOfWeek, int>>().Write(new() { [DayOfWeek.Monday] = 8 }).ToStringUtf8());
        Assert.Contains("written by name", ContractBuild.Error(Source.Replace("Monday", "First"), ContractBuild.Record(Source)));
    }
}
