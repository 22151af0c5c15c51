using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;
using Epoch = ActorCluster.Grains.Epoch;

namespace ActorCluster.Engine.Tests.InMemory;

/// <summary>Tests that in-memory grains outlast the changes of a healthy cluster.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class SurvivorTests
{
    static readonly int Seeds = Sweep.Seeds(usual: 4, large: 300, quick: 2);

    static readonly GrainSimulationOptions Calm = new() { Nodes = 3, Partitions = 1, Faults = [], IsNetworkReliable = true };

    static readonly GrainSimulationOptions Balancing =
        Calm with { Nodes = 5, Partitions = 2, Splits = 4, Merges = 3, Moves = 6, Faults = [NemesisMove.TransferLeadership] };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_move_counts_once_through_transfers_splits_merges_and_moves(bool isPlaced)
    {
        var options = new GrainKindOptions { Placement = isPlaced ? GrainPlacement.LeastLoaded : null };
        var coverage = GrainSimulation.Check(time => Kinds(time, options), cluster => Task.WhenAll(Enumerable.Range(0, 6).Select(async player =>
        {
            var match = cluster.Client(player).Match($"match {player}");
            var stored = 0;
            for (var move = 1; move <= 40; move++)
            {
                var choice = cluster.Random.Next(4);
                if (choice < 2) stored++;
                var moving = choice switch { 0 => match.MoveAndStore(), 1 => match.StoreSlowly(), 2 => match.MoveSlowly(), _ => match.Move() };
                Assert.Equal(move, (await moving).Moves);
                Assert.Equal(stored, await match.StoredMoves());
                await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(200)), cluster.Time);
            }

            await cluster.HealAsync();
            Assert.Equal(stored, cluster.State<CounterState>("counter", $"match {player}").Value);
        })), Seeds, Balancing);

        Assert.True(coverage.Counts["partition split"] >= 2 * Seeds);
        Assert.True(coverage.Counts["partitions merged"] >= Seeds);
    }

    [Fact]
    public void A_grain_away_from_its_leader_confirms_no_call_itself()
    {
        List<PlacedGrain?> requests = [];
        GrainSimulation.Run(1, Kinds, async cluster =>
        {
            var match = cluster.Client().Match("a");
            await match.Move();
            await TransferAsync(cluster);
            await match.Move();
            requests.Clear();

            // A new client knows only the leader.
            Assert.Equal(3, (await cluster.Client(1).Match("a").Move()).Moves);
            Assert.NotNull(Assert.Single(requests.OfType<PlacedGrain>()).Call);
        }, Calm with { Tamper = (request, _) => requests.Add(request.PlacedGrain) });
    }

    [Fact]
    public void Collections_follow_the_grain_from_leader_to_leader() => GrainSimulation.Check(Kinds, async cluster =>
    {
        var match = cluster.Client().Match("a");
        for (var move = 1; move <= 4; move++)
        {
            Assert.Equal(move, (await match.MoveAndStore()).Moves);
            await TransferAsync(cluster);
            Assert.Equal(move, await match.StoredMoves());
        }
    }, Seeds, Calm);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_read_of_an_earlier_leader_s_rows_is_retried_unless_they_are_cached(bool areCached) => GrainSimulation.Check(Kinds, async cluster =>
    {
        var match = cluster.Client().Match("a");
        if (!areCached) await match.FillFirstPage();
        await match.MoveAndStore();
        await TransferAsync(cluster);
        await match.Move();
        var reading = match.StoredMovesLater();
        await Task.Delay(TimeSpan.FromMilliseconds(50), cluster.Time);
        await match.MoveAndStore();
        await TransferAsync(cluster);

        Assert.Equal(areCached ? 1 : 2, await reading);
        Assert.Equal(4, (await match.Move()).Moves);
    }, seeds: 1, Calm);

    /// <summary>A node can end its activations before its directory has learned that the leadership was transferred.</summary>
    [Theory]
    [InlineData(0, DeactivationReason.NodeStopping)]
    [InlineData(0, DeactivationReason.NodeRemoved)]
    [InlineData(1, DeactivationReason.NodeStopping)]
    [InlineData(1, DeactivationReason.NodeRemoved)]
    public void A_grain_on_another_node_outlasts_a_leader_that_ends_all_its_activations(int applicationNodes, DeactivationReason reason) =>
        GrainSimulation.Check(Kinds, async cluster =>
        {
            var (run, match) = (cluster.Run, cluster.Client().Match("a"));
            await match.Move();
            await TransferAsync(cluster);
            await match.Move();

            var leader = run.LeaderOf("a")!;
            if (reason == DeactivationReason.NodeStopping) run.Running(leader)!.StopHosting();
            else run.Running(leader)!.Events.Publish(new RejoiningAfterRemoval("it was unreachable", 1, 2));
            await TransferAsync(cluster);
            await run.RestartAsync(leader);

            Assert.Equal(3, (await match.Move()).Moves);
        }, Seeds, Calm with { ApplicationNodes = applicationNodes });

    [Fact]
    public void Timers_continue_without_a_call() => GrainSimulation.Check(Kinds, async cluster =>
    {
        await cluster.Client().Match("a").Move();
        await TransferAsync(cluster);
        await Task.Delay(TimeSpan.FromSeconds(30), cluster.Time);

        var score = await cluster.Client().Match("a").Move();

        Assert.Equal(2, score.Moves);
        Assert.InRange(score.Ticks, 29, 32);
    }, seeds: 1, Calm);

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public void An_operator_can_end_a_grain_before_and_after_its_adoption(int delayMs) => GrainSimulation.Check(Kinds, async cluster =>
    {
        await cluster.Client().Match("a").Move();
        await TransferAsync(cluster);
        await Task.Delay(TimeSpan.FromMilliseconds(delayMs), cluster.Time);

        await cluster.Repair().DeactivateAsync("match", "a");

        Assert.Equal(1, (await cluster.Client().Match("a").Move()).Moves);
    }, seeds: 1, Calm);

    /// <summary>The second leader never hears from the first, which still has its instance when the third leader looks for one.</summary>
    [Fact]
    public void An_instance_that_was_replaced_never_returns()
    {
        var isSilent = false;
        GrainSimulation.Check(Kinds, async cluster =>
        {
            var match = cluster.Client().Match("a");
            var first = cluster.Run.LeaderOf("a");
            await match.Move();
            await match.Move();
            isSilent = true;
            await TransferAsync(cluster);
            Assert.Equal(1, (await match.Move()).Moves);
            await match.End();

            await TransferAsync(cluster, except: first);
            isSilent = false;

            Assert.Equal(1, (await match.Move()).Moves);
        }, seeds: 1, Calm with { Tamper = Silence });

        // The first leader's own lookups would reveal that it was replaced.
        void Silence(LinkMessage request, LinkMessage response)
        {
            if (isSilent && (response.PlacedReply is { HasSurvivors: true } || request.Locate is not null))
                response.Failure = Protocol.Failures.Unknown(Protocol.ErrorCode.NotLeader, "the reply was lost");
        }
    }

    [Fact]
    public void Under_faults_an_instance_may_be_lost_but_time_never_runs_backward() =>
        GrainSimulation.Check(Kinds, cluster => Task.WhenAll(Enumerable.Range(0, 4).Select(async player =>
        {
            var match = cluster.Client(player).Match($"match {player}");
            var last = new Score(Epoch.None, 0, 0);
            for (var move = 0; move < 60; move++)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(200)), cluster.Time);
                try
                {
                    if (move % 7 == 6) await match.End();
                    var score = await (move % 2 == 0 ? match.Move() : match.MoveAndStore());
                    var isLater = score.Instance == last.Instance ? score.Moves > last.Moves : score.Instance > last.Instance;
                    Assert.True(isLater, $"{score} follows {last}");
                    last = score;
                }
                catch (GrainCallException)
                {
                    continue; // The next reply is checked, whether or not this call has run.
                }
            }
        })), Seeds, new GrainSimulationOptions { Partitions = 2, Splits = 2, Merges = 1, Moves = 2, RecordsCrashes = true });

    static GrainKinds Kinds(TimeProvider time) => Kinds(time, new());

    static GrainKinds Kinds(TimeProvider time, GrainKindOptions options) => new GrainKinds().Add("match", () => new MatchGrain(time), options);

    static async Task TransferAsync(GrainCluster cluster, SimNode? except = null)
    {
        var next = cluster.Run.Nodes.First(node => node != cluster.Run.LeaderOf("a") && node != except);
        cluster.Run.TransferLeadership("a", next);
        while (cluster.Run.LeaderOf("a") != next) await Task.Delay(TimeSpan.FromMilliseconds(10), cluster.Time);
    }
}
