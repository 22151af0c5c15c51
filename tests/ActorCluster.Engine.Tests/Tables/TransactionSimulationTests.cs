using ActorCluster.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Tables;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Tables;

/// <summary>Runs transactions across partitions whose nodes are killed, paused and isolated. The histories must be strictly serializable.</summary>
[Trait(Suite.Name, Suite.Full)]
public class TransactionSimulationTests
{
    const int Clients = 16;

    const int Changes = 3;

    /// <summary>The number of seeds for the runs in which partitions change.</summary>
    static readonly int Seeds = Sweep.Seeds(usual: 3, large: 1_000);

    [Fact]
    public void Transactions_are_strictly_serializable()
    {
        var seen = Run(Math.Max(6, Seeds / 4), tamper: null);

        string[] expected =
            ["transaction: Committed", "transaction: Repeated", "transaction: Refused", "append as read: Ok", "read range: Ok", "read together: Ok"];
        Assert.Empty(expected.Except(seen.Keys));
    }

    [Fact]
    public void The_total_balance_is_preserved_while_partitions_change()
    {
        var moved = 0;
        GrainSimulation.Check(
            new GrainKinds(),
            async cluster =>
            {
                var run = new BankRun(cluster, Clients);
                await run.GoAsync(operations: 8);
                moved += run.Moved;
            },
            Seeds,
            OptionsOf(Changes));
        Assert.True(moved > 20 * Seeds, $"{moved} transfers");
    }

    [Fact]
    public void Transactions_stay_serializable_through_splits_merges_and_moves() => Run(Seeds, tamper: null, Changes);

    /// <summary>A reader of an item that a transaction has locked must check whether the transaction committed.</summary>
    [Fact]
    public void Reads_that_ignore_locks_are_found() => AssertFound((_, answer) =>
    {
        foreach (var item in answer.TableReply?.Read?.Items ?? []) item.LockedBy = null;
        answer.TableReply?.Range?.LockedBy.Clear();
    });

    /// <summary>A transaction coordinator that has forgotten a commit reports the transaction as aborted.</summary>
    [Fact]
    public void A_lost_commit_decision_is_found() => AssertFound((question, answer) =>
    {
        if (question.TableRequest?.AskTransaction is not null && answer.TableReply.Transaction is { Standing: TransactionStanding.Committed } state)
            state.Standing = TransactionStanding.Aborted;
    });

    static void AssertFound(Action<LinkMessage, LinkMessage> tamper) =>
        Assert.Contains(
            "no order of the transactions", Assert.Throws<GrainSimulationException>(() => Run(seeds: 40, tamper)).Message, StringComparison.Ordinal);

    static Dictionary<string, int> Run(int seeds, Action<LinkMessage, LinkMessage>? tamper, int changes = 0)
    {
        var seen = new Dictionary<string, int>(StringComparer.Ordinal);
        GrainSimulation.Check(
            new GrainKinds(),
            async cluster =>
            {
                var run = new TransactionRun(cluster, Clients);
                await run.GoAsync(operations: 8);
                foreach (var (what, times) in run.Seen) seen[what] = seen.GetValueOrDefault(what) + times;
            },
            seeds,
            OptionsOf(changes) with { Tamper = tamper });
        return seen;
    }

    static GrainSimulationOptions OptionsOf(int changes) => new() { Clients = Clients, Splits = changes, Merges = changes, Moves = 2 * changes };
}
