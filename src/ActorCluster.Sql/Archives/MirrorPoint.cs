using System.Security.Cryptography;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Sql.Archives;

/// <summary>
/// A point of an archive, with the turns that belong to it although its records do not show them: those of transactions that had committed, and
/// that the grain's partition had yet to resolve.
/// </summary>
sealed class MirrorPoint(IArchivePlace place, ArchivePoint point, ArchivedErasures erasures)
{
    /// <summary>The locks of each partition, by the last layer of its chain. Every layer has all of them.</summary>
    readonly Dictionary<ArchiveLayer, List<GrainLock>> _locks = [];

    public ArchivePoint Point => point;

    public Dictionary<GrainName, GrainLock> Committed { get; } = [];

    /// <summary>Returns a text that distinguishes a point from another one with its number, as in an archive that was rolled back.</summary>
    public static string HashOf(ArchivePoint point) =>
        Convert.ToHexStringLower(SHA256.HashData(new ArchivePoint { TakenMs = point.TakenMs, Chains = { point.Chains } }.ToByteArray()));

    /// <param name="archive">The archive.</param>
    /// <param name="point">The point.</param>
    /// <param name="erasures">The later erasures that apply to it.</param>
    /// <param name="known">Another point, which saves reading the partitions that are the same in both, or null.</param>
    /// <param name="ct">Cancels the reads.</param>
    public static async Task<MirrorPoint> ReadAsync(
        Archive archive, ArchivePoint point, ArchivedErasures erasures, MirrorPoint? known, CancellationToken ct)
    {
        var read = new MirrorPoint(archive.Place, point, erasures);
        var transactions = new GrainReader(BackupPoint.Of(archive, new BackupManifest(), point));
        foreach (var chain in point.Chains)
        {
            var last = chain.Layers[^1];
            var locks = read._locks[last] = known?._locks.GetValueOrDefault(last) ?? await read.ReaderOf([last])
                .ReadAsync([(byte)ArchiveSection.GrainLocks], ct)
                .SelectMany(record => GrainStates.Parser.ParseFrom(record.Value).Locks)
                .Where(locked => locked.Turn is not { HasState: false, Effects: null })
                .ToListAsync(ct);
            foreach (var locked in locks.Where(locked => Contains(chain, locked.Turn.Identity)))
            {
                if (await transactions.IsCommittedAsync(locked.Transaction, ct)) read.Committed[new(locked.Turn.Kind, locked.Turn.Identity)] = locked;
            }
        }

        return read;
    }

    public static bool Contains(ArchiveChain chain, string identity) =>
        StableHash.Of(identity) is var hash && chain.FirstHash <= hash && hash <= chain.LastHash;

    public ChainReader ReaderOf(IEnumerable<ArchiveLayer> layers) => new(place, layers) { Erasures = erasures };

    /// <summary>Returns the state of a grain after its committed turn, or null if it does not exist.</summary>
    public async Task<GrainState?> StateAsync(ChainReader chain, GrainName grain, CancellationToken ct)
    {
        var stored = await chain.FindAsync(GrainReader.KeyOf(grain.Kind, grain.Identity), ct)
            .Select(record => GrainStates.Parser.ParseFrom(record.Value).Grains[0])
            .FirstOrDefaultAsync(ct);
        if (!Committed.TryGetValue(grain, out var locked)) return stored;
        var before = stored is null ? null : new ArchivedGrain(stored, _ => AsyncEnumerable.Empty<CollectionRow>());
        if (CommittedTurn.Apply(locked.Turn, before)?.State is not { } state) return null;

        // The partition assigns the time, and sometimes the version, when it resolves the transaction. A later point then corrects them.
        state.Version = Math.Max(state.Version, locked.Version);
        state.Changes.Insert(0, new GrainChange { AtMs = point.TakenMs });
        return state;
    }

    /// <summary>Returns the collection rows of a grain whose relative keys begin with a prefix, after its committed turn.</summary>
    public IAsyncEnumerable<CollectionRow> RowsAsync(ChainReader chain, GrainName grain, ReadOnlyMemory<byte> prefix, CancellationToken ct)
    {
        var stored = StoredRowsAsync(chain, grain, prefix, ct);
        if (!Committed.TryGetValue(grain, out var locked)) return stored;
        var rows = CommittedTurn.Apply(locked.Turn, new ArchivedGrain(new GrainState(), _ => stored))?.ReadRowsAsync(ct);
        return rows?.Where(row => row.Key.Span.StartsWith(prefix.Span)) ?? AsyncEnumerable.Empty<CollectionRow>();
    }

    static IAsyncEnumerable<CollectionRow> StoredRowsAsync(ChainReader chain, GrainName grain, ReadOnlyMemory<byte> prefix, CancellationToken ct) =>
        chain.ReadAsync([.. GrainReader.RowsPrefixOf(grain.Kind, grain.Identity), .. prefix.Span], ct)
            .SelectMany(record => GrainStates.Parser.ParseFrom(record.Value).Collections[0].Rows);
}
