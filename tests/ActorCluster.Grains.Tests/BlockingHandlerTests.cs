using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

/// <summary>Handlers that block or spin do not disturb consensus. All nodes share one thread pool here, which is the harder case.</summary>
/// <remarks>These tests run alone, because they occupy the scheduler that all grains of the process share.</remarks>
[Collection(nameof(BlockingHandlerTests))]
[CollectionDefinition(nameof(BlockingHandlerTests), DisableParallelization = true)]
public sealed class BlockingHandlerTests
{
    sealed class BusyGrain : ReplicatedGrain<Empty>
    {
        public BusyGrain(Action work) => On<BoolValue>(async leavesContext =>
        {
            if (leavesContext.Value) await Task.Run(work);
            else work();
        });
    }

    /// <summary>Nodes balance their leaderships by transfers, which would raise terms too.</summary>
    sealed class GroupWithoutTransfers(IReplicaGroup inner) : GroupDecorator(inner)
    {
        public override void HandLeadershipTo(NodeUid voter)
        {
        }
    }

    /// <summary>A starved machine causes elections too, so these tests need the machine for themselves.</summary>
    sealed class AloneTheoryAttribute : TheoryAttribute
    {
        public AloneTheoryAttribute()
        {
            if (Environment.GetEnvironmentVariable("BLOCKING_HANDLERS") is null) Skip = "runs with BLOCKING_HANDLERS=1, as in .ci/long";
        }
    }

    /// <summary>The test changes the thread pool, so it also needs the process for itself.</summary>
    [AloneTheory]
    [InlineData(200)]
    public async Task The_pool_stops_using_the_threads_that_replaced_blocked_ones(int blocked)
    {
        var reserve = new Execution.ThreadPoolReserve();
        reserve.Check(blocked);
        await UntilAsync(() => !reserve.Check(heldUp: 0));

        var threads = await Task.WhenAll(Enumerable.Range(0, blocked).Select(_ => Task.Run(() =>
        {
            Thread.Sleep(20);
            return Environment.CurrentManagedThreadId;
        })));

        Assert.InRange(threads.Distinct().Count(), 1, Environment.ProcessorCount + 16);
    }

    static Task CallAllAsync(TestCluster cluster, int grains, bool leavesContext, CancellationToken ct) => Task.WhenAll(Enumerable.Range(0, grains)
        .Select(i => cluster.Nodes[0].Runtime.Grains.CallAsync<Empty>("busy", $"{i}", new BoolValue { Value = leavesContext }, ct)));

    static Task<CounterValue> CountAsync(TestCluster cluster, string identity) =>
        cluster.Nodes[0].Runtime.Grains.CallAsync<CounterValue>("counter", identity, new CounterAdd { Amount = 1 }, TestCluster.Soon());

    // The thread pool alone would need more than a minute to start this many threads.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Commits_continue_while_many_handlers_block_their_threads(bool leavesContext)
    {
        const int Grains = 150;
        var (meeting, blocked) = (new Rendezvous(), 0);
        using var release = new ManualResetEventSlim();
        await using var cluster = await TestCluster.StartAsync(1, 1, 1, () => new GrainKinds().Add("busy", () => new BusyGrain(Block)));
        var calls = CallAllAsync(cluster, Grains, leavesContext, TestCluster.Soon());
        try
        {
            await meeting.Reached("all are blocked");
            Assert.Equal(1, (await CountAsync(cluster, "x")).Value);
        }
        finally
        {
            release.Set();
        }

        await calls;

        void Block()
        {
            if (Interlocked.Increment(ref blocked) == Grains) meeting.Open("all are blocked");
            release.Wait(TestCluster.Patience);
        }
    }

    [AloneTheory]
    [InlineData("sleep", 48, false)]
    [InlineData("sleep", 48, true)]
    [InlineData("sleep", 480, false)]
    [InlineData("spin", 48, false)]
    [InlineData("spin", 48, true)]
    public async Task Handlers_that_hold_their_threads_for_two_seconds_cause_no_election(string how, int grains, bool leavesContext)
    {
        await using var cluster = await TestCluster.StartAsync(
            3, 16, 3, () => new GrainKinds().Add("busy", () => new BusyGrain(Work)), wrap: group => new GroupWithoutTransfers(group));
        await KeepGroupsAwakeAsync();
        var before = Terms();

        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var calls = CallAllAsync(cluster, grains, leavesContext, deadline.Token);
        while (!calls.IsCompleted) await KeepGroupsAwakeAsync();
        await calls;
        Assert.Equal(before, Terms());

        ulong[] Terms() => [.. cluster.Nodes.SelectMany(n => n.Runtime.State.Led).OrderBy(led => led.Partition.Id).Select(led => led.Term)];

        Task KeepGroupsAwakeAsync() =>
            Task.WhenAll(Enumerable.Range(0, 64).Select(i => cluster.Nodes[0].Runtime.Kv.AddAsync($"{i}", 1, TestCluster.Soon())));

        void Work()
        {
            if (how == "sleep") Thread.Sleep(2000);
            else for (var until = Environment.TickCount64 + 2000; Environment.TickCount64 < until;) Thread.SpinWait(100);
        }
    }
}
