using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests;

/// <summary>A node must stop within <see cref="ActorClusterOptions.LongestStop"/>, after which its supervisor kills it.</summary>
public sealed class LongestStopTests
{
    static readonly ClusterBuilder Alone = new ClusterBuilder().Partitions(1).DefaultTimeouts();

    public static ClusterNodeSetup DropLeaveRequests(ClusterNodeSetup setup) => setup with
    {
        ConfigureSystem = config => config.WithConfigureProps(props => props.WithReceiverMiddleware(
            next => (context, envelope) => envelope.Message is LeaveRequest ? Task.CompletedTask : next(context, envelope))),
    };

    [Fact]
    public async Task A_node_that_was_prepared_long_ago_still_stops_in_order()
    {
        var time = new JumpingTime();
        await using var cluster = await Alone.Clock(time).StartAsync();
        await cluster.Node.PrepareStopAsync();
        time.Jump(TimeSpan.FromHours(1));
        await cluster.Node.StopAsync();

        await cluster.StartNodeAsync(0, node => node.Clock(TimeProvider.System)); // the directory is no longer locked
    }

    /// <summary>The node's leave request is dropped and then its disk hangs, so every phase runs to its timeout.</summary>
    [Theory]
    [InlineData(StopMeaning.Leave, true)]
    [InlineData(StopMeaning.Restart, true)]
    [InlineData(StopMeaning.Restart, false)]
    public async Task A_node_on_which_everything_hangs_has_stopped_by_then(StopMeaning meaning, bool isPrepared)
    {
        ActorClusterOptions options = null!;
        var (time, disk) = (new JumpingTime(), new HangingDisk(new InMemoryFileSystem()));
        await using var cluster = await Alone.Clock(time).Files(disk).Setup(DropLeaveRequests).Options(own =>
        {
            (options, own.OnStop, own.LeaveTimeout) = (own, meaning, TimeSpan.FromMinutes(20));
            (own.StopDelay, own.ShutdownTimeout) = (TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(10));
        }).StartAsync();
        var node = cluster.Node;
        disk.Hang();
        try
        {
            _ = node.Kv.ExecuteAsync("k", new KvRequest { Put = new KvPut { Key = "k", Value = ByteString.Empty } }, default).AsTask();
            var began = time.GetTimestamp();
            var stopping = Task.Run(async () =>
            {
                if (isPrepared) await node.PrepareStopAsync();
                await node.StopAsync();
                return time.GetElapsedTime(began);
            });
            // Each bound has minutes of slack, because a thread that is starved of CPU may be that late in test time.
            using var steps = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
            while (!stopping.IsCompleted && await steps.WaitForNextTickAsync())
            {
                time.Jump(TimeSpan.FromSeconds(5));
                // Let the work that the jump triggered run first, however busy the machine is.
                for (var hop = 0; hop < 50; hop++) await Task.Run(static () => { });
            }

            var took = await stopping;
            if (meaning == StopMeaning.Leave) Assert.True(took >= options.LeaveTimeout);
            Assert.InRange(took, TimeSpan.Zero, isPrepared ? options.LongestStop : options.ShutdownTimeout);
        }
        finally
        {
            disk.Release();
        }
    }
}
