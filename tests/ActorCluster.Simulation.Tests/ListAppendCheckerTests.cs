using ActorCluster.Simulation.Histories;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Simulation.Tests;

/// <summary>Histories of known kinds. A transaction is written as its steps: <c>a=1,2</c> reads, <c>a+3</c> appends.</summary>
public class ListAppendCheckerTests
{
    [Theory]
    [InlineData("a+1 b+1 | a=1 b=1")]
    [InlineData("a+1 | a+2 | a=1,2 | a=1,2")]
    [InlineData("a=  | a+1 | a=1 b= | b+1")]
    [InlineData("?a+1 | a= | a=1 | ?b+1 | b=")]
    [InlineData("!a+1 | a=")]
    public void A_serializable_history_is_accepted(string history) => Assert.Null(Check(history));

    [Theory]
    [InlineData("a+1 | a=", "did not see")] // a stale read
    [InlineData("a+1 | a+2 | a=2,1", "before")] // violates real-time order
    [InlineData("a+1 | a=1,1", "twice")]
    [InlineData("a=7", "no transaction appended")]
    [InlineData("!a+1 | a=1", "was not executed")]
    [InlineData("&a+1 | &a+2 | &a=1,2 | &a=2", "two orders")]
    [InlineData("&a= b+1 | &b= a+1 | a=1 b=1", "no order")] // write skew
    [InlineData("&a+1 b+1 | &a=1 b=", "no order")] // half a transaction
    [InlineData("&a+1 a+2 | &a=1 | a=1,2", "no order")] // an intermediate read
    [InlineData("&a+1 | &b+1 | &a=1 b= | &a= b=1", "no order")] // two readers who disagree
    public void A_non_serializable_history_is_rejected(string history, string why) => Assert.Contains(why, Check(history), StringComparison.Ordinal);

    /// <summary>
    /// Parses and checks a history. Transactions are sequential unless prefixed: <c>&amp;</c> is concurrent, <c>?</c> has an unknown outcome, and
    /// <c>!</c> was not executed.
    /// </summary>
    static string? Check(string text)
    {
        var history = new ListHistory();
        var open = new List<int>();
        foreach (var one in text.Split('|', StringSplitOptions.TrimEntries))
        {
            if (one[0] != '&') End();
            var number = history.Begin(0, [.. one.TrimStart('&', '?', '!').Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Step)]);
            if (one[0] == '!') history.End(number, OperationOutcome.NotExecuted);
            else if (one[0] != '?') open.Add(number);
        }

        End();
        return ListAppendChecker.Check(history.Transactions);

        void End()
        {
            open.ForEach(n => history.End(n, OperationOutcome.Ok));
            open.Clear();
        }
    }

    static ListStep Step(string text) => text[1] == '+'
        ? ListStep.OfAppend(text[..1], Number(text[2..]))
        : ListStep.OfRead(text[..1], [.. text[2..].Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Number)]);

    static long Number(string text) => long.Parse(text, System.Globalization.CultureInfo.InvariantCulture);
}
