using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests;

/// <summary>A node must stop within <see cref="ActorClusterOptions.LongestStop"/>, after which its supervisor kills it.</summary>
public sealed class LongestStopTests : IDisposable
{
    static readonly TimeSpan Soon = TimeSpan.FromSeconds(60);

    readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("longest-stop-");

    public void Dispose() => _data.Delete(recursive: true);

    [Fact]
    public async Task A_node_that_was_prepared_long_ago_still_stops_in_order()
    {
        var time = new JumpingTime();
        var options = Alone();
        await using (var node = new ClusterNode(options, new ClusterNodeSetup { Time = time }))
        {
            await node.StartAsync();
            await node.Joined.WaitAsync(Soon);
            await node.PrepareStopAsync();
            time.Jump(TimeSpan.FromHours(1));
        }

        await using var again = new ClusterNode(options, new ClusterNodeSetup()); // the directory is no longer locked
        await again.StartAsync();
    }

    ActorClusterOptions Alone()
    {
        var address = Ports.TakeAddresses(1);
        return new() { Name = "n1", Listen = address[0], Seeds = address, Expect = 1, DataDirectory = _data.FullName, Partitions = 1 };
    }

    /// <summary>The node's leave request is dropped and then its disk hangs, so every phase runs to its timeout.</summary>
    [Theory]
    [InlineData(StopMeaning.Leave, true)]
    [InlineData(StopMeaning.Restart, true)]
    [InlineData(StopMeaning.Restart, false)]
    public async Task A_node_on_which_everything_hangs_has_stopped_by_then(StopMeaning meaning, bool isPrepared)
    {
        var options = Alone();
        (options.OnStop, options.LeaveTimeout) = (meaning, TimeSpan.FromMinutes(20));
        (options.StopDelay, options.ShutdownTimeout) = (TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(10));
        var (time, disk) = (new JumpingTime(), new HangingDisk(new InMemoryFileSystem()));
        var node = new ClusterNode(options, new ClusterNodeSetup
        {
            Time = time,
            Files = disk,
            ConfigureSystem = config => config.WithConfigureProps(props => props.WithReceiverMiddleware(
                next => (context, envelope) => envelope.Message is LeaveRequest ? Task.CompletedTask : next(context, envelope))),
        });
        await node.StartAsync();
        await node.Joined.WaitAsync(Soon);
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
