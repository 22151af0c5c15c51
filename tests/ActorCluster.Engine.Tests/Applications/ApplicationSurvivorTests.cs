using ActorCluster.Engine.Tests.InMemory;
using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;
using Google.Protobuf;
using Epoch = ActorCluster.Grains.Epoch;

namespace ActorCluster.Engine.Tests.Applications;

/// <summary>Tests in-memory grains on application nodes while their leaders change.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class ApplicationSurvivorTests
{
    static readonly int Seeds = Math.Max(3, Sweep.Seeds(usual: 60, large: 1_000) / 20);

    static readonly GrainSimulationOptions Calm = new() { Nodes = 3, Partitions = 1, Faults = [], IsNetworkReliable = true, ApplicationNodes = 2 };

    /// <summary>A node's own lookups would reveal that its instance was replaced.</summary>
    static readonly GrainSimulationOptions Unaware = Calm with { LosesResponse = request => request.Locate is not null };

    [Fact]
    public void An_instance_outlasts_transfers_splits_merges_and_moves() => GrainSimulation.Check(Kinds, cluster =>
        Task.WhenAll(Enumerable.Range(0, 6).Select(async player =>
        {
            for (var move = 1; move <= 40; move++)
            {
                var match = cluster.Client(player).Match($"match {player}");
                Assert.Equal(move, (await (move % 2 == 0 ? match.Move() : match.MoveAndStore())).Moves);
                await DelayAsync(cluster, cluster.Random.Next(200));
            }
        })), Seeds, Calm with { Nodes = 5, Partitions = 2, Splits = 4, Merges = 3, Moves = 6, Faults = [NemesisMove.TransferLeadership] });

    /// <summary>In a rolling restart, a storage node gets the partitions of the next one before all application nodes have attached to it.</summary>
    [Fact]
    public void An_instance_outlasts_a_transfer_to_a_node_that_has_just_started() => GrainSimulation.Check(Kinds, async cluster =>
    {
        var run = cluster.Run;
        var matches = Enumerable.Range(0, 6).Select(number => cluster.Client().Match($"match {number}")).ToList();
        var earlyLeaders = 0;
        for (var move = 1; move <= 6; move++)
        {
            foreach (var match in matches) Assert.Equal(move, (await match.Move()).Moves);
            await DelayAsync(cluster, cluster.Random.Next(1000));

            var next = run.Nodes.First(node => node != run.LeaderOf("a"));
            await run.RestartAsync(next);
            await TransferAsync(cluster, next);
            if (run.Running(next)!.AttachedNodes < Calm.ApplicationNodes) earlyLeaders++;
        }

        Assert.NotEqual(0, earlyLeaders);
    }, Seeds, Calm);

    [Fact]
    public void An_instance_outlasts_a_quick_restart_of_the_only_storage_node() => GrainSimulation.Check(Kinds, async cluster =>
    {
        var match = cluster.Client().Match("a");
        for (var move = 1; move <= 4; move++)
        {
            Assert.Equal(move, (await match.Move()).Moves);
            await cluster.Run.RestartAsync(cluster.Run.Nodes[0]);
        }
    }, Seeds, Calm with { Nodes = 1 });

    /// <summary>The survey of a node's first term runs in its second. It finds no later instance, so its fence would spare no node.</summary>
    [Fact]
    public void An_ended_term_commits_no_fence()
    {
        var fenced = new List<Epoch>();
        GrainSimulation.Run(1, Kinds, async cluster =>
        {
            var (run, match) = (cluster.Run, cluster.Client().Match("a"));
            var first = await match.Move();
            await DelayAsync(cluster, 3_000);
            var settled = run.LeaderOf("a")!;
            var restarted = run.Nodes.First(node => node != settled);
            await run.RestartAsync(restarted);
            foreach (var next in (SimNode[])[restarted, settled, restarted])
            {
                await TransferAsync(cluster, next);
                await DelayAsync(cluster, 800);
            }

            Assert.Equal(2, (await match.Move()).Moves);
            Assert.Equal(first.Instance.Term, Assert.Single(fenced).Term);
        }, Calm with { TamperCommand = NoteFences });

        ByteString NoteFences(ByteString payload)
        {
            var fences = FenceCommandOf(PartitionCommand.Parser.ParseFrom(payload))?.Fences.Fences ?? [];
            fenced.AddRange(fences.Select(fence => Epoch.From(fence.Before)));
            return payload;
        }
    }

    [Fact]
    public void A_node_that_cannot_attach_to_the_next_leader_loses_only_its_own_instances() => GrainSimulation.Check(Kinds, async cluster =>
    {
        var run = cluster.Run;
        await DelayAsync(cluster, 2_000);
        var matches = Enumerable.Range(0, 8).Select(number => cluster.Client().Match($"match {number}")).ToList();
        foreach (var match in matches) await match.Move();
        var away = run.Applications[0]!;
        var lost = away.Node.Guests;
        Assert.InRange(lost, 1, matches.Count - 1);

        var next = run.Nodes.First(node => node != run.LeaderOf("a"));
        run.Network.Cut(away.Endpoint, next.Index);
        await run.RestartAsync(next);
        await TransferAsync(cluster, next);

        var scores = await Task.WhenAll(matches.Select(match => match.Move()));
        Assert.Equal(lost, scores.Count(score => score.Moves == 1));
    }, Seeds, Calm);

    [Fact]
    public void An_instance_on_a_node_that_was_cut_off_never_returns() => GrainSimulation.Check(Kinds, ReplaceAndReturnAsync, Seeds, Unaware);

    [Fact]
    public void A_missing_fence_is_found()
    {
        var planted = Unaware with { TamperCommand = WithoutFences };
        var found = Assert.Throws<GrainSimulationException>(() => GrainSimulation.Check(Kinds, ReplaceAndReturnAsync, Seeds, planted));
        Assert.Contains("has returned", found.Message, StringComparison.Ordinal);
    }

    static GrainKinds Kinds(TimeProvider time) => new GrainKinds().Add("match", () => new MatchGrain(time));

    static Task DelayAsync(GrainCluster cluster, int ms) => Task.Delay(TimeSpan.FromMilliseconds(ms), cluster.Time);

    static async Task TransferAsync(GrainCluster cluster, SimNode next)
    {
        while (cluster.Run.LeaderOf("a") != next)
        {
            cluster.Run.TransferLeadership("a", next);
            await DelayAsync(cluster, 10);
        }
    }

    /// <summary>The first node keeps its instance while it is cut off from one leader, and the next leader can reach it.</summary>
    static async Task ReplaceAndReturnAsync(GrainCluster cluster)
    {
        var (run, match) = (cluster.Run, cluster.Client().Match("a"));
        var first = await match.Move();
        var away = run.Applications.Running.Single(process => process.Node.Guests == 1);
        var leader = run.LeaderOf("a")!;
        run.Network.Cut(away.Endpoint, leader.Index);
        run.Network.Cut(leader.Index, away.Endpoint);
        await DelayAsync(cluster, 4_500);
        var second = await match.Move();
        Assert.True(second.Instance > first.Instance);
        await match.End();

        await TransferAsync(cluster, run.Nodes.First(node => node != leader));
        Assert.True((await match.Move()).Instance > second.Instance, "the first instance has returned");
    }

    static GrainCommand? FenceCommandOf(PartitionCommand command) =>
        command.Part?.Part == "grains" && GrainCommand.Parser.ParseFrom(command.Part.Payload) is { Fences: not null } found ? found : null;

    static ByteString WithoutFences(ByteString payload)
    {
        var command = PartitionCommand.Parser.ParseFrom(payload);
        if (FenceCommandOf(command) is not { } turn) return payload;
        turn.Fences.Fences.Clear();
        command.Part.Payload = turn.ToByteString();
        return command.ToByteString();
    }
}
