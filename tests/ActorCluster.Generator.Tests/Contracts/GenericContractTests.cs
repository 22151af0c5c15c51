namespace ActorCluster.Generator.Tests.Contracts;

public sealed class GenericContractTests
{
    const string Source = """
        public record Order(int Total);
        public interface ICache<T> : IGrain { Task Put(T item) => null!; IAsyncEnumerable<T> All() => null!; }
        public class CacheGrain<T> : Grain<List<T>>, ICache<T>;
        class Host { object Add(IServiceCollection s) => s.AddGrain<CacheGrain<Order>>().AddGrain<CacheGrain<(int?, string[])>>(); }
        """;

    static readonly string Recorded = ContractBuild.Record(Source);

    [Fact]
    public void The_file_has_the_kinds_that_the_runtime_uses()
    {
        Assert.Contains("grain cache-order: list<Order>", Recorded);
        Assert.Contains($"grain cache{GenericGrains.SuffixOf(typeof(List<(int?, string[])>))}:", Recorded);
        Assert.Contains("method All: stream<Order>", Recorded);
        Assert.Empty(ContractBuild.Run(Source, Recorded).Diagnostics);
    }

    [Theory]
    [InlineData("Order", "Sale", "renamed interface or type argument")]
    [InlineData("int Total", "string Total", "changed from int to string")]
    [InlineData("IAsyncEnumerable<T>", "Task<T>", "changed from stream<T1> to T1")]
    [InlineData("Task Put", "IAsyncEnumerable<T> Put", "now returns a stream")]
    public void An_incompatible_change_is_an_error(string from, string to, string text) => Assert.Contains(
        ContractBuild.Run(Source.Replace(from, to), Recorded).Diagnostics, found => found.Id == "ACTOR015" && found.GetMessage().Contains(text));

    [Fact]
    public void Pinned_types_and_type_parameters_can_be_renamed_and_a_method_can_become_one_way()
    {
        var changed = Source.Replace("Order", "Sale").Replace("public record", "[WireName(\"Order\")] public record")
            .Replace("<T>", "<TItem>").Replace("Task Put(T ", "[OneWay] Task Put(TItem ");
        Assert.Contains("grain cache-order: list<Sale>", ContractBuild.Record(changed, Recorded));
    }

    [Fact]
    public void The_warning_names_every_addition()
    {
        var changed = Source.Replace("int Total", "int Total, int Tax, int Tip") + "public interface ITill : IGrain { Task Open(); }";
        Assert.Contains(
            "to 'interface ITill kind=till', 'member Tax: int' in Order, 'member Tip: int' in Order.",
            Assert.Single(ContractBuild.Run(changed, Recorded).Diagnostics).GetMessage());
    }
}
