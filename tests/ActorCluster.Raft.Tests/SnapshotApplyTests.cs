using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Tests.Interaction;

namespace ActorCluster.Raft.Tests;

/// <summary>
/// Faults E8 and E9: a follower with a slow disk and state machine receives snapshots, entries that the snapshots cover, and entries that follow
/// them. The test tries every order of these steps.
/// </summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class SnapshotApplyTests
{
    static readonly int Steps = Sweep.Size("APPLY_STEPS", usual: 4, large: 5);

    [Fact]
    public void E8_E9_In_every_order_of_snapshots_appends_writes_and_applying_each_entry_takes_effect_once()
    {
        var installs = 0;
        Action<World>[] steps =
        [
            w => w.TakeReady(3),
            w => w.CompleteWrite(3),
            w => w.Apply(3),
            w =>
                w.Deliver(m => m.To == 3 && m.BodyCase == RaftMessage.BodyOneofCase.InstallSnapshot && m.InstallSnapshot.Meta.Index == 3, keep: true),
            w =>
                w.Deliver(m => m.To == 3 && m.BodyCase == RaftMessage.BodyOneofCase.InstallSnapshot && m.InstallSnapshot.Meta.Index == 4, keep: true),
            w => w.Deliver(m => m.To == 3 && m.BodyCase == RaftMessage.BodyOneofCase.AppendRequest, keep: true),
        ];
        for (var order = 0; order < (int)Math.Pow(steps.Length, Steps); order++)
        {
            // Skip sequences that run the same step twice in a row, because they add no new order.
            if (StepsOf(order, steps.Length) is var indexes && indexes.Zip(indexes.Skip(1)).Any(pair => pair.First == pair.Second)) continue;
            var world = Prepared();
            world.Trace = line => installs += line.StartsWith("3: installs", StringComparison.Ordinal) ? 1 : 0;
            try
            {
                foreach (var index in indexes) steps[index](world);
                for (var round = 0; round < 3; round++)
                {
                    world.Stabilize();
                    world.Tick(1, 2);
                }

                world.Stabilize();
                Assert.Equal(["a", "b", "c", "d"], world[3].State);
                world[3].Crash();
                world[3].Restart();
                world.Tick(1, 2);
                world.Stabilize();
                Assert.Equal(["a", "b", "c", "d"], world[3].State);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                throw new InvalidOperationException($"order {order}: {e.Message}", e);
            }
        }

        Assert.True(installs > (Steps < 5 ? 400 : 1_500), $"only {installs} installs");
    }

    static int[] StepsOf(int order, int kinds)
    {
        var steps = new int[Steps];
        for (var i = 0; i < Steps; i++, order /= kinds) steps[i] = order % kinds;
        return steps;
    }

    /// <summary>
    /// Creates a world in which replica 3 knows that "a" is committed but has not returned it in a Ready yet. The network holds snapshots up to "b"
    /// and up to "c", the earlier append of "b", and the later append of "d".
    /// </summary>
    static World Prepared()
    {
        var world = World.OfVoters(3, c => c with { KeepTailEntries = 0 });
        world.Elect(1);
        world.Propose(1, "a");
        world.Stabilize();
        world.Tick(1);
        world.TakeReady(1);
        world.Deliver(m => m.To == 3);
        world.Drop(_ => true);

        world.Propose(1, "b");
        world.TakeReady(1);
        world.Stabilize(1, 2);
        Snapshot(world);
        world.Propose(1, "c");
        world.Stabilize(m => m.BodyCase != RaftMessage.BodyOneofCase.InstallSnapshot, 1, 2);
        Snapshot(world);
        world.Propose(1, "d");
        world.TakeReady(1);
        world.Stabilize(m => m.BodyCase != RaftMessage.BodyOneofCase.InstallSnapshot, 1, 2);
        return world;
    }

    /// <summary>Takes a snapshot on the leader and sends it to replica 3.</summary>
    static void Snapshot(World world)
    {
        world[1].TakeSnapshot();
        world.Post(world[1], new SnapshotToSend(world.Core(3).Self, world.Core(1).Snapshot!));
    }
}
