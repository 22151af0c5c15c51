namespace ActorCluster.Generator.Tests.Contracts;

/// <summary>A file that release 0.5.0 wrote keeps building, and keeps protecting what it records.</summary>
public sealed class FirstFormatTests
{
    const string Source = """
        public interface ITill : IGrain { Task<Bill> Swap(Bill bill); }
        public enum Means { Cash }
        public record Sum(int Cents);
        public record Paid(int Cents);
        public class Bill
        {
            List<int> _orderItems = [];
            int _balance, _hidden, _wrapped;
            Means _by;
            Sum? _sum;
            [JsonIgnore] int? _twice;
            [JsonPropertyName("n")] int _number;
            public Dictionary<Means, int>? Parts;
            public IReadOnlyList<int> Items => _orderItems;
            public int Balance => _balance;
            public int Number => _number;
            [JsonConverter(typeof(JsonStringEnumConverter))] public Means Means => _by;
            public Sum Sum => _sum ??= new(_balance);
            public int Twice => _twice ??= 2 * _balance;
            public int Wrapped { get => _wrapped; set => _wrapped = value; }
        }
        class G : EventSourcedGrain<Bill, Paid>
        {
            G() => OnEvent<Paid>(_ => { });
            protected override Bill Apply(Bill state, Paid raised) => state;
        }
        """;

    const string Released = """
        interface ITill kind=till
          method Swap: Bill
            parameter bill: Bill

        grain G: Bill

        type Bill
          member Balance: int alias=_balance
          member Items: list<int> alias=_orderItems
          member Means: Means~EnumNames alias=_by
          member Number: int alias=_number
          member Parts: map<Means,int>
          member Wrapped: int
          member _hidden: int alias=Hidden

        enum Means by=number
          value Cash: 0

        enum Means~EnumNames by=name
          value Cash: 0
        """;

    [Theory]
    [InlineData("Bill", "Bill", "ACTOR016")]
    [InlineData("=> _orderItems", "=> [.. _orderItems]", "ACTOR016")]
    [InlineData("=> _balance", "=> Math.Max(0, _balance)", "ACTOR016")]
    [InlineData("Parts;", "Parts, Tips;", "ACTOR016")]
    [InlineData("Bill", "Invoice", "ACTOR016")]
    [InlineData("_orderItems", "_lines", "ACTOR015")]
    [InlineData("> Items", "> Lines", "ACTOR015")]
    [InlineData("_hidden", "_secret", "ACTOR015")]
    [InlineData("List<int>", "List<string>", "ACTOR015")]
    public void Only_an_incompatible_declaration_is_an_error(string from, string to, string id) =>
        Assert.Equal(id, Assert.Single(ContractBuild.Run(Source.Replace(from, to), Released).Diagnostics).Id);

    [Fact]
    public void An_update_converts_the_file_and_remembers_the_names_that_the_release_stored()
    {
        var file = ContractBuild.Record(Source, Released);
        Assert.Contains("event Paid: Paid", file);
        Assert.Empty(ContractBuild.Run(Source, file).Diagnostics);

        var renamed = Source.Replace("> Items", "> Lines");
        Assert.Contains("[WireAlias(\"Items\")]", ContractBuild.Error(renamed, file));
        Assert.Contains("was=Items", ContractBuild.Record(renamed.Replace("List<int> _order", "[WireAlias(\"Items\")] List<int> _order"), file));
    }

    [Fact]
    public void A_file_that_lacks_nothing_needs_no_update() =>
        Assert.Empty(ContractBuild.Run("class G : Grain<S>; class S { public int A; }", "grain G: S\ntype S\nmember A: int").Diagnostics);
}
