using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Writes the layers of an archive's next point, and keeps the chain of each partition. It has one caller at a time.
/// Invariant: a layer joins its chain only after it is durable and has been read back.
/// </summary>
sealed class ChainWriter(IArchivePlace place, TimeProvider time)
{
    /// <summary>The number of files that are written concurrently. Each needs the buffer of an upload.</summary>
    const int FilesAtOnce = 4;

    readonly ConcurrentDictionary<uint, ArchiveChain> _chains = new();
    long _writtenBytes;

    /// <summary>Gets or sets the number of the point that the layers are for.</summary>
    public ulong NextPoint { get; set; }

    /// <summary>Gets or sets the callback that runs after each transfer of data.</summary>
    public Action? Progress { get; set; }

    /// <summary>Gets the state of each partition. It is ahead of the last point if a round has copied only some partitions.</summary>
    public IEnumerable<ArchiveChain> Chains => _chains.Values.OrderBy(chain => chain.Partition);

    /// <summary>Gets the size of all layers that the archive has ever got.</summary>
    public ulong WrittenBytes => (ulong)Interlocked.Read(ref _writtenBytes);

    public ArchiveChain? Find(uint partition) => _chains.GetValueOrDefault(partition);

    /// <summary>Continues from a point, or from nothing.</summary>
    public void Reset(ArchivePoint? point)
    {
        _chains.Clear();
        foreach (var chain in point?.Chains ?? []) _chains[chain.Partition] = chain;
        if (point is not null) _writtenBytes = (long)point.WrittenBytes;
    }

    /// <summary>Forgets the chain that has a layer, so that its partition gets a new base.</summary>
    public void Drop(ArchiveLayer damaged)
    {
        foreach (var chain in Chains.Where(chain => chain.Layers.Contains(damaged))) _chains.TryRemove(chain.Partition, out _);
    }

    public async Task CopyIncrementsAsync(ArchiveCheckpoint cut, BackupCheckpoint layers, CancellationToken ct)
    {
        var changed = cut.Parts.Where(part => part.Reply is { HasData: true, IsBase: false }).ToArray();
        if (changed.Length == 0) return;
        await WriteFileAsync(changed, async (file, part) => new ArchiveChain(_chains[part.Range.Partition])
        {
            Mark = part.Reply.Mark,
            Layers = { await file.AppendAsync(layers.ReadAsync(part.Range.Partition, ct), ct) },
        }, ct);
    }

    /// <summary>Each base has its own file, because it outlives those of other partitions. The oldest bases go first.</summary>
    /// <exception cref="BackupException">Some bases were not started within the time.</exception>
    public async Task CopyBasesAsync(ArchiveCheckpoint cut, BackupCheckpoint layers, ulong elapsedMs, TimeSpan longest, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        var bases = cut.Parts.Where(part => part.Reply.IsBase).OrderBy(part => Find(part.Range.Partition)?.BaseElapsedMs).ToArray();
        var skipped = 0;
        await Lanes.ForEachAsync(bases.Index(), FilesAtOnce, async next =>
        {
            if (next.Index > 0 && time.GetElapsedTime(began) >= longest) Interlocked.Increment(ref skipped);
            else await WriteFileAsync([next.Item], CopyAsync, ct);
        });
        if (skipped > 0) throw new BackupException($"{skipped} of {cut.Parts.Count} partitions have yet to be copied in full");

        async Task<ArchiveChain> CopyAsync(DataFile file, (PartitionRange Range, CutReply Reply) part) => new()
        {
            Partition = part.Range.Partition,
            FirstHash = part.Range.FirstHash,
            LastHash = part.Range.LastHash,
            Mark = part.Reply.Mark,
            BaseElapsedMs = elapsedMs,
            Layers = { await file.AppendAsync(layers.ReadAsync(part.Range.Partition, ct), ct) },
        };
    }

    /// <summary>Merges increments within the archive, longest chain first, until a time has passed.</summary>
    /// <param name="longest">The time after which no further merge starts.</param>
    /// <param name="damaged">Receives the layers that cannot be read. Their chains are not merged.</param>
    /// <param name="ct">Cancels the merges.</param>
    public Task CompactAsync(TimeSpan longest, Action<LayerDamage> damaged, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        var due = Chains.Where(chain => ChainRules.DueForMerge(chain).Length > 0).OrderByDescending(chain => chain.Layers.Count);
        var files = due.Index().GroupBy(next => next.Index % FilesAtOnce, next => next.Item);
        return Lanes.ForEachAsync(files, FilesAtOnce, chains =>
            WriteFileAsync(chains.TakeWhile((_, i) => i == 0 || time.GetElapsedTime(began) < longest), MergeAsync, ct));

        async Task<ArchiveChain> MergeAsync(DataFile file, ArchiveChain chain)
        {
            var layers = ChainRules.DueForMerge(chain);
            try
            {
                var merged = await file.AppendAsync(new ChainReader(place, layers).MergeAsync(ct), ct);
                merged.Level = layers[0].Level + 1;
                var shorter = chain.Clone();
                shorter.Layers.Insert(chain.Layers.IndexOf(layers[0]), merged);
                foreach (var layer in layers) shorter.Layers.Remove(layer);
                return shorter;
            }
            catch (BackupException e) when (LayerReader.IsDamage(e))
            {
                (await LayerGroup.FindDamageAsync(ReadAsync, layers, ct)).ForEach(damaged);
                throw;
            }
        }
    }

    /// <summary>Writes one file with a layer for each item, and adopts the resulting chains.</summary>
    async Task WriteFileAsync<T>(IEnumerable<T> items, Func<DataFile, T, Task<ArchiveChain>> append, CancellationToken ct)
    {
        List<ArchiveChain> chains = [];
        var name = await DataFile.WriteAsync(place, NextPoint, Progress, async file =>
        {
            foreach (var item in items) chains.Add(await append(file, item));
            return file.Name;
        }, ct);
        var written = chains.SelectMany(chain => chain.Layers).Where(layer => layer.File == name).ToList();
        if (await LayerGroup.FindDamageAsync(ReadAsync, written, ct) is [var damage, ..])
        {
            // Retention removes a file that cannot be deleted now.
            await place.DeleteAsync(name, ct).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new BackupException($"{place} does not return what was just written: {damage.Problem}");
        }

        Interlocked.Add(ref _writtenBytes, written.Sum(layer => layer.Length));
        foreach (var chain in chains) _chains[chain.Partition] = chain;
    }

    async ValueTask ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken ct)
    {
        await place.ReadAsync(name, offset, buffer, ct);
        Progress?.Invoke();
    }
}
