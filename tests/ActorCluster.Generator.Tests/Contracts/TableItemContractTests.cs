namespace ActorCluster.Generator.Tests.Contracts;

/// <summary>The items of tables are stored types too.</summary>
public sealed class TableItemContractTests
{
    [Theory]
    [InlineData("tables.Of<Row>(\"rows\")")]
    [InlineData("services.AddTable(\"rows\", new TableShape<Row>(row => row.Id))")]
    [InlineData("services.AddTable<Row>(\"rows\", new(row => row.Id))")]
    [InlineData("tables.CreateAsync<Row>(\"rows\", row => row.Id)")]
    [InlineData("services.BuildServiceProvider().GetService<Table<Row>>()")]
    public void A_renamed_member_of_an_item_is_an_error(string use)
    {
        var source = SourceWith(use);
        var file = ContractBuild.Record(source);
        Assert.Contains("Row.Cents was removed or renamed", ContractBuild.Error(source.Replace("Cents", "BalanceCents"), file));
        Assert.Contains("Row.Cents was removed", ContractBuild.Error(source.Replace("Cents", "BalanceCents").Replace("Row", "Booking"), file));
    }

    [Theory]
    [InlineData("Row", "Booking")]
    [InlineData("long Cents", "long Cents, string? Note = null")]
    [InlineData("tables.Of<Row>(\"rows\")", "null")]
    public void The_class_can_be_renamed_extended_or_no_longer_used(string from, string to)
    {
        var source = SourceWith("tables.Of<Row>(\"rows\")");
        var file = ContractBuild.Record(source);
        Assert.NotEqual(file, ContractBuild.Record(source.Replace(from, to), file));
    }

    [Fact]
    public void Another_generic_method_of_the_same_name_is_not_a_table() =>
        Assert.Empty(ContractBuild.Record(SourceWith("Of<Row>(); static object? Of<T>() => null")));

    static string SourceWith(string use) => $$"""
        using ActorCluster.Tables.Typed;
        public record Row(string Id, long Cents);
        class Uses { object? Use(TableClient tables, IServiceCollection services) => {{use}}; }
        """;
}
