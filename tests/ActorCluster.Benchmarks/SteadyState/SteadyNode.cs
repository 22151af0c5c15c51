using System.Net;
using System.Net.Sockets;
using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.SteadyState;

/// <summary>A node in this process that keeps all its rows on disk and never splits a partition.</summary>
sealed class SteadyNode(ClusterNode node, string directory, IReadOnlyList<SemaphoreSlim> delivered) : IAsyncDisposable
{
    public const int Callers = 64;

    public ClusterNode Node => node;

    /// <summary>Gets a signal for each caller, which <see cref="RelayGrain"/> releases when the caller's delivery has ended.</summary>
    public IReadOnlyList<SemaphoreSlim> Delivered => delivered;

    public static async Task<SteadyNode> StartAsync(string directory, int partitions, int clockSpeed, CancellationToken ct)
    {
        var address = FreeAddress();
        var options = new ActorClusterOptions
        {
            Name = "n1",
            Listen = address,
            Seeds = [address],
            Expect = 1,
            Partitions = partitions,
            DataDirectory = directory,
            TablesOn = StatePlace.Disk,
            KeysOn = StatePlace.Disk,
            GrainsOn = StatePlace.Disk,
            SplitMegabytes = 0,
            RequestTimeout = TimeSpan.FromMinutes(1),
            DeadLetterAfter = TimeSpan.FromMilliseconds(1),
        };
        SemaphoreSlim[] delivered = [.. Enumerable.Range(0, Callers).Select(_ => new SemaphoreSlim(0))];
        var kinds = new GrainKinds();
        kinds.Add(RelayGrain.KindName, () => new RelayGrain(delivered));
        var node = new ClusterNode(options, new ClusterNodeSetup { Kinds = kinds, Time = new FastCalendar(clockSpeed) });
        await node.StartAsync();
        await node.Joined.WaitAsync(ct);
        return new SteadyNode(node, directory, delivered);
    }

    public async ValueTask DisposeAsync()
    {
        await node.DisposeAsync();
        foreach (var signal in delivered) signal.Dispose();
        Directory.Delete(directory, recursive: true);
    }

    public static string FreeAddress()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return listener.LocalEndpoint.ToString()!;
    }

    /// <summary>Lets the date advance faster than real time. Timers and timeouts keep their speed.</summary>
    sealed class FastCalendar(int speed) : TimeProvider
    {
        readonly DateTimeOffset _start = System.GetUtcNow();

        public override DateTimeOffset GetUtcNow() => _start + ((base.GetUtcNow() - _start) * speed);
    }
}
