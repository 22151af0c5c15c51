using System.Runtime.CompilerServices;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>Merges consecutive layers, given oldest first, into one sorted sequence of records.</summary>
sealed class ChainReader(IArchivePlace place, IEnumerable<ArchiveLayer> layers)
{
    readonly LayerReader[] _layers = [.. layers.Select(layer => new LayerReader(place.ReadAsync, layer))];

    /// <summary>Gets the erasures that are applied to the records.</summary>
    public ArchivedErasures Erasures { get; init; } = ArchivedErasures.None;

    /// <summary>Returns the existing entries whose keys begin with a prefix, which must not be longer than a dropped one.</summary>
    public IAsyncEnumerable<ArchiveRecord> ReadAsync(byte[] prefix, CancellationToken ct) =>
        MergeAsync(prefix, isWholeKey: false, ct).Where(record => record.Value is not null);

    /// <summary>Returns the entry with a key, if it exists, in a section that has no dropped prefixes.</summary>
    public IAsyncEnumerable<ArchiveRecord> FindAsync(byte[] key, CancellationToken ct) =>
        MergeAsync(key, isWholeKey: true, ct).Where(record => record.Value is not null);

    /// <summary>Returns the records, including deletions, of a single layer that has the same effect as all layers.</summary>
    public IAsyncEnumerable<ArchiveRecord> MergeAsync(CancellationToken ct) => MergeAsync([], ct);

    /// <summary>Returns those of these records whose keys begin with a prefix, which must not be longer than a dropped one.</summary>
    public IAsyncEnumerable<ArchiveRecord> MergeAsync(byte[] prefix, CancellationToken ct) => MergeAsync(prefix, isWholeKey: false, ct);

    async IAsyncEnumerable<ArchiveRecord> MergeAsync(byte[] prefix, bool isWholeKey, [EnumeratorCancellation] CancellationToken ct)
    {
        var cursors = Array.ConvertAll(_layers, layer => layer.ReadAsync(prefix, isWholeKey, ct).GetAsyncEnumerator(ct));
        var next = new PriorityQueue<int, byte[]>(ArchiveRecord.KeyOrder);
        var drops = new Stack<(byte[] Prefix, int Layer)>();
        try
        {
            // The first record of each layer takes a request, so all layers start concurrently.
            var hasRecords = await Task.WhenAll(cursors.Select(cursor => cursor.MoveNextAsync().AsTask()));
            for (var layer = 0; layer < cursors.Length; layer++)
                if (hasRecords[layer]) next.Enqueue(layer, cursors[layer].Current.Key);
            while (next.TryPeek(out _, out var key))
            {
                var (newest, newestLayer, droppingLayer) = (default(ArchiveRecord), -1, -1);
                while (next.TryPeek(out var layer, out var other) && key.AsSpan().SequenceEqual(other))
                {
                    var record = cursors[next.Dequeue()].Current;
                    if (layer > newestLayer) (newest, newestLayer) = (record, layer);
                    if (record.DropsPrefix) droppingLayer = Math.Max(droppingLayer, layer);
                    await AdvanceAsync(layer);
                }

                while (drops.TryPeek(out var drop) && !key.AsSpan().StartsWith(drop.Prefix)) drops.Pop();
                var oldestVisible = drops.Count == 0 ? 0 : drops.Peek().Layer;
                if (droppingLayer > oldestVisible) drops.Push((key, droppingLayer));
                if (newestLayer >= oldestVisible) yield return Erasures.Apply(newest) with { DropsPrefix = droppingLayer >= 0 };
            }
        }
        finally
        {
            foreach (var cursor in cursors) await cursor.DisposeAsync();
        }

        async ValueTask AdvanceAsync(int layer)
        {
            if (await cursors[layer].MoveNextAsync()) next.Enqueue(layer, cursors[layer].Current.Key);
        }
    }
}
