using System.Buffers;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Keeps a partition's indexes in step with its grains, without running application code.
/// Invariants: the values in a grain's row were computed from the state in that row, and belong to stored indexes. A grain has exactly the row that
/// <see cref="IndexRows.RowOf"/> gives it in each index that is not being dropped. A value is therefore either right or known to be missing.
/// A restore keeps the values of the indexes that the target has.
/// </summary>
sealed class IndexStore(IRowStore rows)
{
    volatile Dictionary<string, StoredGrainIndex[]> _byKind = Load(rows);
    volatile Action? _onPending;

    /// <summary>Gets the indexes of all kinds. Any thread may read them, and none may change them.</summary>
    public IEnumerable<StoredGrainIndex> All => _byKind.Values.SelectMany(indexes => indexes);

    /// <summary>Returns whether the build of an index has ended. Grains can still be pending.</summary>
    public bool IsReady(GrainIndexDefinition index)
    {
        foreach (var stored in _byKind.GetValueOrDefault(index.Kind) ?? [])
            if (stored.Definition.Id == index.Id) return stored.Phase == GrainIndexPhase.Ready;
        return false;
    }

    /// <summary>Registers a callback for each write that leaves a grain pending. It runs while an entry is applied, so it must not block.</summary>
    public void Watch(Action onPending) => _onPending = onPending;

    /// <summary>Updates the indexes for a grain that is about to be written, and returns the grain with the values that its row must hold.</summary>
    /// <param name="key">The grain's key.</param>
    /// <param name="before">The stored grain, or <see cref="StoredGrain.New"/>.</param>
    /// <param name="after">The grain that replaces it. Its own values are ignored, so that a copy of the old grain cannot keep stale ones.</param>
    /// <param name="carried">The values of the new state, if the command has any.</param>
    public StoredGrain Write(string key, in StoredGrain before, in StoredGrain after, ByteString? carried)
    {
        if (IndexesOf(key) is not { } indexes) return after;
        var (isNew, identity) = (before.Version == 0, (string?)null);
        var keepsState = !isNew && before.StateVersion == after.StateVersion && ReferenceEquals(before.State, after.State);
        var values = keepsState ? before.IndexValues : Wanted(indexes, carried ?? ByteString.Empty);
        foreach (var index in indexes)
        {
            var old = IndexValueList.Find(before.IndexValues, index.Definition.Id);
            var value = IndexValueList.Find(values, index.Definition.Id);
            if (!isNew && old.SequenceEqual(value)) continue;
            identity ??= GrainStatePart.IdentityOf(key);
            if (!isNew) Remove(index, identity, old);
            Add(index, identity, value);
        }

        return after with { IndexValues = values };
    }

    /// <summary>Removes a grain from the indexes.</summary>
    public void Delete(string key, in StoredGrain grain)
    {
        foreach (var index in IndexesOf(key) ?? [])
            Remove(index, GrainStatePart.IdentityOf(key), IndexValueList.Find(grain.IndexValues, index.Definition.Id));
    }

    /// <summary>
    /// Applies a maintenance step. No grain's version changes, so activations survive it. Grains that a split has moved away are treated like the
    /// others until they are removed, and nothing that is replicated depends on them.
    /// </summary>
    public CommandReply Apply(GrainIndexCommand command)
    {
        var index = _byKind.GetValueOrDefault(command.Kind)?.FirstOrDefault(known => known.Definition.Id == command.Id);
        if (command.Define is { } definition) Store(new StoredGrainIndex(index ?? new StoredGrainIndex()) { Definition = definition });
        if (index is null) return new CommandReply();
        if (index.Phase != GrainIndexPhase.Dropping)
        {
            foreach (var computed in command.Values)
                if (IndexRows.ReadGrain(rows, command.Kind, computed.Identity) is { Version: > 0 } grain && grain.Version == computed.Version)
                    Replace(index, computed.Identity, grain, computed.Value.Span);
            if (command.Drop) Store(new StoredGrainIndex { Definition = index.Definition, Phase = GrainIndexPhase.Dropping });
        }

        if (command.Scan is { } scan && scan.Phase == index.Phase && scan.From == index.Cursor) Advance(index, scan.HasTo ? scan.To : null);
        return new CommandReply();
    }

    /// <summary>Moves the cursor. The grains that it passes are read here, because some may have been written since the leader read them.</summary>
    void Advance(StoredGrainIndex index, string? to)
    {
        var (id, isDropping) = (index.Definition.Id, index.Phase == GrainIndexPhase.Dropping);
        var next = new StoredGrainIndex(index) { Phase = to is null ? GrainIndexPhase.Ready : index.Phase, Cursor = to ?? "" };
        foreach (var (identity, grain) in IndexRows.ReadGrains(rows, index.Definition.Kind, index.Cursor, to).ToArray())
        {
            if (isDropping) Replace(index, identity, grain, []);
            else if (IndexValueList.Find(grain.IndexValues, id).IsEmpty) Add(next, identity, []);
        }

        if (isDropping && to is null) Forget(id);
        else Store(next);
    }

    void Replace(StoredGrainIndex index, string identity, in StoredGrain grain, ReadOnlySpan<byte> value)
    {
        var (kind, id) = (index.Definition.Kind, index.Definition.Id);
        Remove(index, identity, IndexValueList.Find(grain.IndexValues, id));
        Add(index, identity, value);
        var values = IndexValueList.With(grain.IndexValues, id, value);
        rows.Set(IndexRows.GrainKey(kind, identity), GrainRows.ValueOf(grain with { IndexValues = values }));
    }

    void Add(StoredGrainIndex index, string identity, ReadOnlySpan<byte> value)
    {
        if (IndexRows.RowOf(index, identity, value) is not { } row) return;
        rows.Set(row.Key, row.Value);
        if (value.IsEmpty) _onPending?.Invoke();
    }

    void Remove(StoredGrainIndex index, string identity, ReadOnlySpan<byte> value)
    {
        // Removing a missing row would leave a tombstone on disk, and every query reads the range of the pending rows.
        var key = value.IsEmpty ? IndexRows.PendingKey(index.Definition.Id, identity) : IndexRows.EntryKey(index.Definition.Id, value, identity);
        if (!value.IsEmpty || rows.TryGet(key, out _)) rows.Remove(key);
    }

    void Store(StoredGrainIndex index)
    {
        rows.Set(IndexRows.DefinitionKey(index.Definition.Id), index.ToByteString());
        _byKind = Load(rows);
    }

    void Forget(ulong id)
    {
        rows.Remove(IndexRows.DefinitionKey(id));
        _byKind = Load(rows);
    }

    StoredGrainIndex[]? IndexesOf(string key) => _byKind is { Count: > 0 } byKind
        && byKind.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(key.AsSpan(0, key.IndexOf('/', StringComparison.Ordinal)), out var indexes)
            ? indexes
            : null;

    /// <summary>Leaves out the values of indexes that the partition does not have or is dropping.</summary>
    static ByteString Wanted(StoredGrainIndex[] indexes, ByteString carried)
    {
        var size = 0;
        foreach (var index in indexes) size += IndexValueList.SizeOf(ValueFor(index));
        if (size == carried.Length) return carried;
        var output = new ArrayBufferWriter<byte>();
        foreach (var index in indexes) IndexValueList.Append(output, index.Definition.Id, ValueFor(index));
        return ByteString.CopyFrom(output.WrittenSpan);

        ReadOnlySpan<byte> ValueFor(StoredGrainIndex index) =>
            index.Phase == GrainIndexPhase.Dropping ? [] : IndexValueList.Find(carried, index.Definition.Id);
    }

    static Dictionary<string, StoredGrainIndex[]> Load(IRowReader rows) => IndexRows.ReadIndexes(rows)
        .GroupBy(index => index.Definition.Kind)
        .ToDictionary(kind => kind.Key, kind => kind.ToArray(), StringComparer.Ordinal);
}
