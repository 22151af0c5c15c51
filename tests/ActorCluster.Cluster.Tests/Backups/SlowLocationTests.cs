using System.Diagnostics;
using ActorCluster.Client.Backups;
using ActorCluster.Membership;
using ActorCluster.Testing.Backups;
using Xunit.Abstractions;

namespace ActorCluster.Cluster.Tests.Backups;

/// <summary>Writes the points of 20 minutes one after another, to a location with the latency of cloud storage.</summary>
public sealed class SlowLocationTests(ITestOutputHelper output)
{
    const int Partitions = 128;
    const int Points = 120;

    static readonly TimeSpan Interval = new ActorClusterOptions().BackupInterval;

    [LongFact("SLOW_LOCATION")]
    public async Task No_busy_partition_is_copied_in_full_twice()
    {
        await using var node = await Archiver.StartAsync(Partitions);
        var place = new SlowPlace(node.Place);
        var writer = node.NewWriter(place);
        var (bases, rounds) = (new HashSet<string>(), new List<TimeSpan>());
        for (var point = 0; point < Points; point++)
        {
            foreach (var keys in Enumerable.Range(0, 6 * Partitions).Chunk(Partitions))
                await Task.WhenAll(keys.Select(key => node.Client.Kv.AddAsync($"{key}")));
            var began = Stopwatch.GetTimestamp();
            await writer.WritePointAsync(Capabilities.Current, default);
            await writer.CompactAsync(Interval / 2, default);
            rounds.Add(Stopwatch.GetElapsedTime(began));
            bases.UnionWith(writer.Newest!.Chains.Select(chain => chain.Layers[0].File));
        }

        var (writing, verification) = (place.Requests, Stopwatch.StartNew());
        var report = await ArchiveReport.VerifyAsync(new Archive(place), null, default);
        output.WriteLine($"{writing} requests; the longest round took {rounds.Max()}");
        output.WriteLine($"verifying all points took {place.Requests - writing} requests and {verification.Elapsed}");
        Assert.Equal(Partitions, bases.Count);
        Assert.Equal((ulong)Points, Assert.Single(report.Restorable).Count);
    }

    sealed class SlowPlace(MemoryPlace files) : IArchivePlace
    {
        int _requests;

        public int Requests => _requests;

        public ValueTask<Stream> CreateAsync(string name, CancellationToken ct) => AfterDelayAsync(() => files.CreateAsync(name, ct));

        public ValueTask<Stream> OpenAsync(string name, CancellationToken ct) => AfterDelayAsync(() => files.OpenAsync(name, ct));

        public ValueTask<bool> ExistsAsync(string name, CancellationToken ct) => AfterDelayAsync(() => files.ExistsAsync(name, ct));

        public ValueTask<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct) =>
            AfterDelayAsync(() => files.TryCreateAsync(name, content, ct));

        public async ValueTask ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken ct)
        {
            await DelayAsync();
            await files.ReadAsync(name, offset, buffer, ct);
        }

        public IAsyncEnumerable<string> ListAsync(string prefix, CancellationToken ct) => files.ListAsync(prefix, ct);

        public ValueTask DeleteAsync(string name, CancellationToken ct) => files.DeleteAsync(name, ct);

        async ValueTask<T> AfterDelayAsync<T>(Func<ValueTask<T>> request)
        {
            await DelayAsync();
            return await request();
        }

        Task DelayAsync()
        {
            Interlocked.Increment(ref _requests);
            return Task.Delay(TimeSpan.FromMilliseconds(30));
        }
    }
}
