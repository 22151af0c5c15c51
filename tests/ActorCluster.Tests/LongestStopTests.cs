using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Tests;

/// <summary>Whoever stops a process allows it <see cref="ActorClusterOptions.LongestStop"/>, and kills it then.</summary>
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

        await using var again = new ClusterNode(options, new ClusterNodeSetup()); // its directory is free
        await again.StartAsync();
    }

    ActorClusterOptions Alone()
    {
        var address = Ports.TakeAddresses(1);
        return new() { Name = "n1", Listen = address[0], Seeds = address, Expect = 1, DataDirectory = _data.FullName, Partitions = 1 };
    }

    /// <summary>Nobody hears that the node wants to leave, and then its disk hangs: everything takes as long as it may.</summary>
    [Theory]
    [InlineData(StopMeaning.Leave, true)]
    [InlineData(StopMeaning.Restart, true)]
    [InlineData(StopMeaning.Restart, false)]
    public async Task A_node_on_which_everything_hangs_has_stopped_by_then(StopMeaning meaning, bool isPrepared)
    {
        var options = Alone();
        (options.OnStop, options.LeaveTimeout) = (meaning, TimeSpan.FromMinutes(20));
        (options.StopDelay, options.ShutdownTimeout) = (TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(10));
        var (time, disk) = (new JumpingTime(), new HangingDisk());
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
            // Minutes are left of each bound: a thread that gets no processor for a while may be that late.
            using var steps = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
            while (!stopping.IsCompleted && await steps.WaitForNextTickAsync())
            {
                time.Jump(TimeSpan.FromSeconds(5));
                // What the jump has woken goes first, however busy the machine is.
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
