using System.Globalization;
using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;
using ActorCluster.Simulation.Tests.InMemory;
using Google.Protobuf;

namespace ActorCluster.Simulation.Tests.Applications;

/// <summary>Tests in-memory grains on application nodes while their leaders change.</summary>
public sealed class ApplicationSurvivorTests
{
    static readonly int Seeds =
        Math.Max(3, int.Parse(Environment.GetEnvironmentVariable("APPLICATION_SEEDS") ?? "0", CultureInfo.InvariantCulture) / 20);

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

        var next = run.Nodes.First(node => node != leader);
        run.TransferLeadership("a", next);
        while (run.LeaderOf("a") != next) await DelayAsync(cluster, 10);
        Assert.True((await match.Move()).Instance > second.Instance, "the first instance has returned");
    }

    static ByteString WithoutFences(ByteString payload)
    {
        var command = PartitionCommand.Parser.ParseFrom(payload);
        if (command.Part?.Part != "grains" || GrainCommand.Parser.ParseFrom(command.Part.Payload) is not { Fences: { } fences } turn) return payload;
        fences.Fences.Clear();
        command.Part.Payload = turn.ToByteString();
        return command.ToByteString();
    }
}
