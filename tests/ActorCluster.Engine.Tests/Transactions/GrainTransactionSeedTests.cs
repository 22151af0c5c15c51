using ActorCluster.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Tables;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Testing.Transactions;
using Xunit.Abstractions;

namespace ActorCluster.Engine.Tests.Transactions;

/// <summary>Runs grain transactions while nodes are killed, paused and isolated, and partitions split, merge and move.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class GrainTransactionSeedTests(ITestOutputHelper output)
{
    const int Clients = 6;

    internal static readonly int Seeds = Sweep.Seeds(usual: 4, large: 1_000);

    internal static readonly GrainSimulationOptions Options =
        new() { Nodes = 3, Clients = Clients, Splits = 2, Merges = 2, Moves = 1, RecordsCrashes = true };

    [Fact]
    public void Every_read_only_transaction_sees_the_same_total() => Assert.Superset(
        new HashSet<string> { "method: Ok", "block: Ok", "later: Ok", "audit: Ok", "overdraft: NotExecuted" }, Run(Seeds, isBank: true, Options));

    [Fact]
    public void Grains_that_are_placed_on_other_nodes_keep_the_total() =>
        Assert.Contains("method: Ok", Run(Math.Max(2, Seeds / 4), isBank: true, Options, new() { Placement = GrainPlacement.Local }));

    [Fact]
    public void List_append_histories_have_no_cycle() => Assert.Superset(
        new HashSet<string> { "method: Ok", "block: Ok", "read-only: Ok", "plain append: Ok", "plain read: Ok" }, Run(Seeds, isBank: false, Options));

    /// <summary>Gets the loads that must reveal missing validation. The lists need about a hundred seeds, so only long runs use them.</summary>
    public static IEnumerable<object[]> Symptoms => Seeds < 100 ? [[true, "saw a total of"]] : [[true, "saw a total of"], [false, "no order of"]];

    [Theory]
    [MemberData(nameof(Symptoms))]
    public void Reads_that_are_not_validated_are_found(bool isBank, string expected) => AssertFound(expected, isBank, (request, response) =>
    {
        if (request.CommitRequest?.Validate is not null) response.CommitReply.Rejection = null;
    });

    [Fact]
    public void A_commit_in_spite_of_a_rejected_prepare_is_found() => AssertFound("saw a total of", isBank: true, (request, response) =>
    {
        if (request.CommitRequest?.Prepare is not null) response.CommitReply.Rejection = null;
    });

    [Fact]
    public void A_forgotten_decision_is_found() => AssertFound("is not atomic", isBank: true, (_, response) =>
        response.TableReply?.Transaction?.Standing = TransactionStanding.Aborted);

    [Fact]
    public void A_retry_of_a_committed_block_is_found() => AssertFound("twice", isBank: false, (request, response) =>
    {
        if (request.BlockRequest is { Commit: true } && request.BlockRequest.Block % 2 == 0) response.BlockReply.Retry = true;
    }, new() { Nodes = 1, Faults = [] });

    void AssertFound(string expected, bool isBank, Action<LinkMessage, LinkMessage> fault, GrainSimulationOptions? options = null)
    {
        var found = Assert.Throws<GrainSimulationException>(() => Run(seeds: 1_000, isBank, (options ?? Options) with { Tamper = fault }));
        Assert.True(found.Message.Contains(expected, StringComparison.Ordinal), found.Message);
        output.WriteLine(found.Message.Split('\n')[0]);
    }

    HashSet<string> Run(int seeds, bool isBank, GrainSimulationOptions options, GrainKindOptions? kind = null)
    {
        var seen = new SortedDictionary<string, int>(StringComparer.Ordinal);
        GrainSimulation.Check(new GrainKinds().Add<PurseGrain>("purse", kind ?? new()), ScenarioAsync, seeds, options);
        output.WriteLine(string.Join(", ", seen));
        return [.. seen.Keys];

        async Task ScenarioAsync(GrainCluster cluster)
        {
            var load = new PurseLoad(purses: 6, cluster.Random.Next);
            await Task.WhenAll(Enumerable.Range(0, Clients).Select(async client =>
            {
                for (var step = 0; step < 8; step++)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(40)), cluster.Time);
                    await (isBank ? load.BankStepAsync(cluster.Client(client)) : load.ListStepAsync(cluster.Client(client), client));
                }
            }));
            await cluster.HealAsync();
            await (isBank ? load.AuditAsync(cluster.Client()) : load.CheckListsAsync(cluster.Client()));
            foreach (var (what, count) in load.Seen) seen[what] = seen.GetValueOrDefault(what) + count;
        }
    }
}
