using System.Runtime.CompilerServices;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Tables;
using Google.Protobuf;

namespace ActorCluster.Client.Backups;

/// <summary>A grain in a backup.</summary>
sealed class ArchivedGrain(GrainState state, Func<CancellationToken, IAsyncEnumerable<CollectionRow>> rows)
{
    public GrainState State => state;

    /// <summary>Reads the rows of the grain's collections, in the order of their relative keys.</summary>
    public IAsyncEnumerable<CollectionRow> ReadRowsAsync(CancellationToken ct) => rows(ct);
}

/// <summary>Reads selected grains from a backup, as a restore would write them. It has one caller at a time.</summary>
sealed class GrainReader(BackupPoint point)
{
    /// <summary>The first bytes of the row keys of grains and of their collections, which are part of the storage format.</summary>
    const byte GrainRow = 1, CollectionsRow = 9;

    /// <summary>The committed transactions that were not resolved everywhere, by the partition that coordinates them.</summary>
    readonly Dictionary<uint, HashSet<TransactionId>> _committed = [];

    public async IAsyncEnumerable<ArchivedGrain> ReadAsync(
        string kind, IEnumerable<string>? identities, [EnumeratorCancellation] CancellationToken ct)
    {
        var byPartition = identities?.ToLookup(identity => PartOf(identity).Partition);
        foreach (var part in point.Manifest.Parts.Where(part => byPartition?.Contains(part.Partition) != false))
        {
            var wanted = byPartition is null ? null : new SortedSet<string>(byPartition[part.Partition], StringComparer.Ordinal);
            var scratch = point.IsContinuous ? null : Directory.CreateTempSubdirectory("actorcluster-grains-");
            try
            {
                var chain = point.ChainOf(part) ?? await IndexAsync(part, new Selection(kind, wanted), scratch!, ct);
                await foreach (var grain in ReadAsync(chain, new Selection(kind, wanted), ct)) yield return grain;
            }
            finally
            {
                scratch?.Delete(recursive: true);
            }
        }
    }

    async IAsyncEnumerable<ArchivedGrain> ReadAsync(ChainReader chain, Selection selection, [EnumeratorCancellation] CancellationToken ct)
    {
        var turns = new Queue<GrainCommand>();
        await foreach (var locked in chain.ReadAsync([(byte)ArchiveSection.GrainLocks], ct).SelectMany(record => Parse(record).Locks))
        {
            if (selection.Contains(locked.Turn.Kind, locked.Turn.Identity) && await IsCommittedAsync(locked.Transaction, ct))
                turns.Enqueue(locked.Turn);
        }

        await using var states = StatesAsync(chain, selection, ct).GetAsyncEnumerator(ct);
        for (var hasState = await states.MoveNextAsync(); hasState || turns.Count > 0;)
        {
            var order = !hasState ? 1 : turns.Count == 0 ? -1 : string.CompareOrdinal(states.Current.Identity, turns.Peek().Identity);
            var grain = order > 0 ? null : GrainOf(chain, states.Current);
            if (order >= 0) grain = CommittedTurn.Apply(turns.Dequeue(), grain);
            if (grain is not null) yield return grain;
            if (order <= 0) hasState = await states.MoveNextAsync();
        }
    }

    static IAsyncEnumerable<GrainState> StatesAsync(ChainReader chain, Selection selection, CancellationToken ct)
    {
        var records = selection.Identities is null
            ? chain.ReadAsync(KeyOf(selection.Kind, ""), ct)
            : selection.Identities.ToAsyncEnumerable().SelectMany(identity => chain.FindAsync(KeyOf(selection.Kind, identity), ct));
        return records.SelectMany(record => Parse(record).Grains);
    }

    static ArchivedGrain GrainOf(ChainReader chain, GrainState state) => new(state, ct =>
        chain.ReadAsync(RowsPrefixOf(state.Kind, state.Identity), ct).SelectMany(record => Parse(record).Collections[0].Rows));

    /// <summary>Returns whether the transaction of a lock has committed, so that its turn belongs to the point.</summary>
    public async Task<bool> IsCommittedAsync(TransactionId transaction, CancellationToken ct)
    {
        var home = PartOf(TransactionRows.RouteOf(transaction.Home));
        if (!_committed.TryGetValue(home.Partition, out var committed))
        {
            var chunks = point.ChainOf(home)?.ReadAsync([(byte)ArchiveSection.Tables, TransactionRows.Committed], ct).Select(record => record.Value!)
                ?? ChunksAsync(home, Restore.TablesPart, ct);
            _committed[home.Partition] = committed = await chunks
                .SelectMany(chunk => TableRows.Parser.ParseFrom(chunk).Rows)
                .Where(row => TransactionRows.IsCommitted(row.Key))
                .Select(row => TransactionRows.TransactionOf(row.Key.Span))
                .ToHashSetAsync(cancellationToken: ct);
        }

        return committed.Contains(transaction);
    }

    /// <summary>Copies the selected grains of a manual backup's partition into a temporary layer, because their rows follow all grains.</summary>
    async Task<ChainReader> IndexAsync(BackupPart part, Selection selection, DirectoryInfo folder, CancellationToken ct)
    {
        // The data of an encrypted backup must not stay readable on this machine after a kill.
        var scratch = new EncryptedArchive(new BackupFolder(folder.FullName), BackupKeys.CreateTemporary());
        var records = ChunksAsync(part, Restore.GrainsPart, ct).SelectMany(chunk => RecordsOf(GrainStates.Parser.ParseFrom(chunk), selection));
        return new ChainReader(scratch, [await DataFile.WriteAsync(scratch, 1, progress: null, file => file.AppendAsync(records, ct), ct)]);
    }

    static IEnumerable<ArchiveRecord> RecordsOf(GrainStates chunk, Selection selection)
    {
        foreach (var grain in chunk.Grains.Where(grain => selection.Contains(grain.Kind, grain.Identity)))
            yield return new(KeyOf(grain.Kind, grain.Identity), new GrainStates { Grains = { grain } }.ToByteString());
        foreach (var owner in chunk.Collections.Where(owner => selection.Contains(owner.Kind, owner.Identity)))
        {
            var prefix = RowsPrefixOf(owner.Kind, owner.Identity);
            foreach (var row in owner.Rows)
            {
                var value = new GrainStates { Collections = { new GrainCollectionRows { Rows = { row } } } };
                yield return new([.. prefix, .. row.Key.Span], value.ToByteString());
            }
        }

        foreach (var locked in chunk.Locks)
        {
            var name = NameOf(locked.Turn.Kind, locked.Turn.Identity);
            yield return ArchiveRecord.Of(ArchiveSection.GrainLocks, name, new GrainStates { Locks = { locked } });
        }
    }

    IAsyncEnumerable<ByteString> ChunksAsync(BackupPart part, string name, CancellationToken ct) =>
        point.PiecesAsync(part, ct).SelectMany(piece => piece.Parts).Where(state => state.Part == name).Select(state => state.State);

    BackupPart PartOf(string key)
    {
        var hash = StableHash.Of(key);
        return point.Manifest.Parts.First(part => part.FirstHash <= hash && hash <= part.LastHash);
    }

    static GrainStates Parse(ArchiveRecord record) => GrainStates.Parser.ParseFrom(record.Value);

    public static byte[] KeyOf(string kind, string identity) => [(byte)ArchiveSection.Grains, GrainRow, .. NameOf(kind, identity)];

    public static byte[] RowsPrefixOf(string kind, string identity)
    {
        var name = NameOf(kind, identity);
        return [(byte)ArchiveSection.Collections, CollectionsRow, (byte)(name.Length >> 8), (byte)name.Length, .. name];
    }

    static byte[] NameOf(string kind, string identity)
    {
        var text = $"{kind}/{identity}";
        var name = new byte[OrderedText.LengthOf(text)];
        OrderedText.Write(text, name);
        return name;
    }

    sealed record Selection(string Kind, SortedSet<string>? Identities)
    {
        public bool Contains(string kind, string identity) => kind == Kind && Identities?.Contains(identity) != false;
    }
}
