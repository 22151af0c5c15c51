namespace ActorCluster.Generator.Tests.Contracts;

/// <summary>A file that release 0.8.0 wrote keeps building, and keeps protecting what it records.</summary>
public sealed class ThirdFormatTests
{
    const string Source = """
        using ActorCluster.Tables.Typed;
        public interface ITill : IGrain { Task<Bill> Swap(Bill bill, int copies = 1); }
        public record Paid(int Amount);
        public record Row(string Id, long Cents, [property: WireName("Memo")] string? Note);
        public class Bill
        {
            int _balance;
            public int Balance => _balance;
            public List<string> Lines { get; set; } = [];
        }
        [Grain("g")] class G : Grain<Bill> { G() => OnEvent<Paid>(_ => { }); }
        class Uses { object Use(TableClient tables) => tables.Of<Row>("rows"); }
        """;

    const string Released = """
        # The grain interfaces and stored types that this project must stay compatible with.
        # Check this file in. A local build records compatible changes in it, and rejects other changes.
        format 3

        interface ITill kind=till
          method Swap: Bill
            parameter bill: Bill
            parameter copies: int optional

        grain g: Bill

        event Paid: Paid

        item Row: Row

        type Bill
          member Lines: list<string>
          member _balance: int alias=Balance

        type Paid
          member Amount: int

        type Row
          member Cents: long
          member Id: string
          member Memo: string
        """;

    [Fact]
    public void The_file_needs_no_update() => Assert.True(ContractBuild.Run(Source, Released, "update") is { Diagnostics: [], Written: "" });

    [Theory]
    [InlineData("Cents")]
    [InlineData("Lines")]
    [InlineData("Amount")]
    public void A_renamed_member_of_an_item_a_state_or_an_event_is_an_error(string member) =>
        Assert.Contains($"{member} was removed", ContractBuild.Error(Source.Replace(member, "Other", StringComparison.Ordinal), Released));
}
