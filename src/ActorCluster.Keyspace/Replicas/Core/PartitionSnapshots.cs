using ActorCluster.Keyspace.Leases;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>
/// Writes and reads snapshots of a <see cref="PartitionStateMachine"/>: length-delimited <see cref="PartitionSnapshot"/> chunks in an order that
/// depends only on the state, so two replicas at the same index write the same bytes. The reader checks the order, the bounds and the end marker; the
/// underlying storage checks data integrity.
/// </summary>
static class PartitionSnapshots
{
    /// <summary>The maximum size of one chunk, in bytes. It bounds what a reader allocates.</summary>
    public const int MaxChunkBytes = KeyspaceLimits.SnapshotChunkBytes;

    /// <summary>The folder for keys in a snapshot's files. No part may have this name.</summary>
    internal const string KeysFolder = "keys";

    const uint Format = 1;
    const int ChunkBytes = 256 * 1024;

    internal static IStateSnapshot Capture(PartitionStateMachine machine, IReadOnlyList<IPartitionPart> parts) =>
        Capture(machine, machine.Place, machine.Carried, [.. parts.Select(p => new CapturedPart(p.Name, p.Capture()))]);

    /// <summary>Captures the state, saving large row stores to files. Those include the leftovers of a split, and are marked if so.</summary>
    internal static IStateSnapshot CaptureToKeep(PartitionStateMachine machine, IReadOnlyList<IPartitionPart> parts)
    {
        if (!machine.MayKeepFiles) return Capture(machine, parts);
        var keys = machine.Store.Rows?.BeginKeeping();
        CapturedPart[] captured =
        [
            .. parts.Select(p => p.BeginKeeping() is { } files
                ? new CapturedPart(p.Name, p.Capture(files), Saving(files))
                : new CapturedPart(p.Name, p.Capture())),
        ];
        var state = Capture(machine, machine.Place, machine.Carried, captured, keys, keys is null ? null : Saving(keys));
        return keys is not null || captured.Any(p => p.Files is not null) ? new CapturedInFiles(state, machine.HasLeftovers) : state;
    }

    /// <summary>Captures the initial state of a split-off partition: the upper keys, and copies of the per-caller state.</summary>
    /// <param name="machine">The state machine being split.</param>
    /// <param name="place">The new partition's position in the keyspace.</param>
    /// <param name="state">The new partition's metadata.</param>
    /// <param name="keys">The rows of the keys before the split, if their files can be shared.</param>
    /// <param name="parts">The same for each part, and the state that the new partition gets from it.</param>
    /// <param name="answered">The new partition's replies to requests with idempotency keys.</param>
    internal static SplitOff SplitOff(
        PartitionStateMachine machine, OwnPlace place, SplitOffState state, IRowFork? keys, (string Name, IRowFork? Rows, DividedPart Part)[] parts,
        IEnumerable<AnsweredRequest> answered)
    {
        CapturedPart[] divided = [.. parts.Select(p => new CapturedPart(p.Name, p.Part.Chunks, Linking(p.Rows, p.Part.Patch)))];
        var first = Capture(machine, place, null, divided, keyFiles: Linking(keys, RowPatch.None), forOther: true, answered: answered);
        var hasFiles = keys is not null || divided.Any(p => p.Files is not null);
        return new SplitOff(state, first.Chunks(directory: null).Select(c => c.ToByteString()))
        {
            Linked = hasFiles ? new CapturedInFiles(first, hasLeftovers: true, isLinked: true) : null,
        };
    }

    static FolderWriter Saving(IRowFiles files) => directory =>
    {
        files.Save(directory);
        return true;
    };

    static FolderWriter? Linking(IRowFork? rows, RowPatch? patch) =>
        rows is null || patch is null ? null : directory => rows.TrySave(directory, patch);

    /// <summary>Captures the final state of a partition that is ending.</summary>
    internal static EndedPartition Ended(PartitionStateMachine machine, IReadOnlyList<IPartitionPart> parts) => new(
        machine.Partition,
        machine.Place,
        Capture(machine, machine.Place, null, [.. parts.Select(p => new CapturedPart(p.Name, p.Capture()))]).Chunks(directory: null),
        parts);

    static Captured Capture(
        PartitionStateMachine machine, OwnPlace place, SplitOff? carried, CapturedPart[] parts, IRowView? keys = null,
        FolderWriter? keyFiles = null, bool forOther = false, IEnumerable<AnsweredRequest>? answered = null) => new(
        new PartitionSnapshot
        {
            Format = Format,
            AppliedIndex = machine.AppliedIndex,
            AppliedTerm = machine.AppliedTerm,
            TimeMs = machine.TimeMs,
            AnsweredMs = machine.Answered.NowMs,
            ClockMs = machine.ClockMs,
            Place = place.Save(),
            SplitOff = carried?.State,
            Restore = machine.RestoreStep,
        },
        machine.Sessions.Capture(),
        keys is null ? machine.Store.Capture() : new KeyView(keys),
        keyFiles,
        place.Range,
        answered ?? machine.Answered.CaptureFor(HashRange.All),
        machine.Nested.Capture(),
        place.Range.Contains(LeaseIds.HomeHash) ? machine.Leases.Capture() : [],
        machine.Leased.Capture(),
        parts,
        carried,
        forOther);

    /// <param name="input">The snapshot's content.</param>
    /// <param name="store">A store of the kind to load the keys into.</param>
    /// <param name="parts">The registered parts.</param>
    /// <param name="files">The snapshot's files, in one folder for each part that has any, or null.</param>
    /// <param name="checkMemory">Receives the memory that the loaded data uses after each chunk, and throws if that does not fit.</param>
    internal static Restored Read(
        Stream input, KvStore store, IReadOnlyList<IPartitionPart> parts, SnapshotFolders? files, Action<long>? checkMemory = null)
    {
        var keys = new KeyLoad(store);
        var restores = parts.Select(p => (p.Name, Restore: p.BeginRestore())).ToArray();
        try
        {
            return Read(input, keys, restores, files, checkMemory);
        }
        catch
        {
            keys.Dispose();
            foreach (var (_, restore) in restores) restore.Rows?.Dispose();
            throw;
        }
    }

    static Restored Read(
        Stream input, KeyLoad keys, (string Name, IPartRestore Restore)[] restores, SnapshotFolders? files, Action<long>? checkMemory)
    {
        var restored = new Restored { Keys = keys, Parts = [.. restores.Select(r => r.Restore)] };
        var answered = new List<AnsweredRequest>();
        var answeredMs = 0UL;
        var splitOff = (SplitOffState?)null;
        var splitOffChunks = new List<ByteString>();
        var lastKey = (string?)null;
        var first = true;
        while (true)
        {
            var chunk = ReadChunk(input);
            if (first)
            {
                if (chunk.Format != Format) throw Bad($"format {chunk.Format} is not known; this version reads {Format}");
                if (chunk.AppliedIndex == 0) throw Bad("applied index is 0");
                restored.AppliedIndex = chunk.AppliedIndex;
                restored.AppliedTerm = chunk.AppliedTerm;
                restored.TimeMs = chunk.TimeMs;
                restored.ClockMs = chunk.ClockMs;
                restored.Place = OwnPlace.Of(chunk.Place);
                restored.RestoreStep = chunk.Restore;
                answeredMs = chunk.AnsweredMs;
                splitOff = chunk.SplitOff;
                first = false;
            }

            foreach (var session in chunk.Sessions) restored.Sessions.Restore(session);
            foreach (var item in chunk.Items)
            {
                if (lastKey is not null && string.CompareOrdinal(item.Key, lastKey) <= 0) throw Bad($"key '{item.Key}' comes after '{lastKey}'");
                lastKey = item.Key;
                keys.Add(item.Key, new KvEntry(item.Value, item.Version, item.ContentType, item.ExpiresMs));
            }

            answered.AddRange(chunk.Answered);
            foreach (var record in chunk.Nested) restored.Nested.Restore(record);
            foreach (var lease in chunk.Leases) restored.Leases.Put(lease.Id, lease.TtlMs, lease.ExpiresMs);
            foreach (var pair in chunk.LeasedKeys) restored.Leased.Bind(pair.Key, pair.Lease);
            foreach (var state in chunk.Parts)
            {
                restored.HasLeftovers |= state.HasLeftovers;
                if (state.InFiles && state.Part == KeysFolder && files is not null)
                {
                    keys.AddFiles(Path.Combine(files.Directory, KeysFolder));
                    continue;
                }

                var part = Array.Find(restores, r => r.Name == state.Part);
                if (part.Restore is null) throw Bad($"part '{state.Part}' is not registered on this node");
                if (!state.InFiles) part.Restore.Add(state.State);
                else if (files is null || part.Restore.Rows is not { } rows) throw Bad($"the files of part '{state.Part}' did not come with it");
                else rows.AddFiles(Path.Combine(files.Directory, state.Part));
            }

            checkMemory?.Invoke(keys.ResidentBytes + restores.Sum(part => part.Restore.Rows?.ResidentBytes ?? 0));
            splitOffChunks.AddRange(chunk.SplitOffChunks);
            if (!chunk.End) continue;
            if (splitOff is not null) restored.Carried = new SplitOff(splitOff, splitOffChunks);
            restored.Answered.Restore(answered, answeredMs);
            return restored;
        }
    }

    internal static KvItem ItemOf(string key, in KvEntry entry) =>
        new() { Key = key, Value = entry.Value, Version = entry.Version, ContentType = entry.ContentType, ExpiresMs = entry.ExpiresMs };

    internal static PartitionSnapshot ReadChunk(Stream input)
    {
        var length = 0u;
        for (var shift = 0; ; shift += 7)
        {
            var b = input.ReadByte();
            if (b < 0) throw Bad("it ends before its end mark");
            if (shift > 28) throw Bad("a chunk's length is malformed");
            length |= (uint)(b & 0x7f) << shift;
            if (b < 0x80) break;
        }

        // Check the bounds before allocating, because the length may be corrupt.
        if (length is 0 or > MaxChunkBytes) throw Bad($"a chunk has {length} bytes; allowed are 1 to {MaxChunkBytes}");
        var bytes = new byte[length];
        try
        {
            input.ReadExactly(bytes);
            return PartitionSnapshot.Parser.ParseFrom(bytes);
        }
        catch (EndOfStreamException e)
        {
            throw new InvalidDataException("partition snapshot: it ends inside a chunk", e);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException("partition snapshot: a chunk is not a PartitionSnapshot", e);
        }
    }

    static InvalidDataException Bad(string message) => new($"partition snapshot: {message}");

    internal sealed class Restored
    {
        public SessionTable Sessions { get; } = new();

        public required KeyLoad Keys { get; init; }

        public IdempotencyTable Answered { get; } = new();

        public NestedRecords Nested { get; } = new();

        public LeaseTable Leases { get; } = new();

        public LeasedKeys Leased { get; } = new();

        public required IReadOnlyList<IPartRestore> Parts { get; init; }

        public ulong AppliedIndex { get; set; }

        public ulong AppliedTerm { get; set; }

        public ulong TimeMs { get; set; }

        public ulong ClockMs { get; set; }

        public OwnPlace Place { get; set; } = OwnPlace.Undivided;

        public SplitOff? Carried { get; set; }

        public RestoreStep? RestoreStep { get; set; }

        public bool HasLeftovers { get; set; }
    }

    /// <summary>Creates a folder with the files of some rows, or returns false if the snapshot must include the rows as chunks instead.</summary>
    delegate bool FolderWriter(string directory);

    readonly record struct CapturedPart(string Name, IEnumerable<ByteString> Chunks, FolderWriter? Files = null);

    sealed class CapturedInFiles(Captured state, bool hasLeftovers, bool isLinked = false) : IStateInFiles
    {
        public ulong AppliedIndex => state.AppliedIndex;

        public bool SharesFiles => isLinked;

        public void WriteTo(Stream output) => state.WriteTo(output);

        public void Save(Stream output, string directory) => state.Write(output, directory, hasLeftovers);
    }

    /// <param name="header">The first chunk.</param>
    /// <param name="sessions">All sessions.</param>
    /// <param name="items">All stored keys.</param>
    /// <param name="itemFiles">Saves the same keys, if they are to be saved as files.</param>
    /// <param name="range">The hashes that belong to the state.</param>
    /// <param name="answered">The replies to requests with idempotency keys.</param>
    /// <param name="nested">The replies to the requests of handlers.</param>
    /// <param name="leases">The cluster's leases, if they belong to the state.</param>
    /// <param name="leased">The keys that belong to leases.</param>
    /// <param name="parts">The captured state of the parts.</param>
    /// <param name="carried">The initial state held for another partition.</param>
    /// <param name="forOther">Whether this is another partition's initial state. Callers continue to use the sessions that stay in this one.</param>
    sealed class Captured(
        PartitionSnapshot header,
        Session[] sessions,
        KeyView items,
        FolderWriter? itemFiles,
        HashRange range,
        IEnumerable<AnsweredRequest> answered,
        IEnumerable<ByteString> nested,
        IEnumerable<LeaseState> leases,
        LeasedView leased,
        CapturedPart[] parts,
        SplitOff? carried,
        bool forOther) : IStateSnapshot
    {
        public ulong AppliedIndex => header.AppliedIndex;

        public void WriteTo(Stream output) => Write(output, directory: null);

        public void Write(Stream output, string? directory, bool hasLeftovers = false)
        {
            foreach (var chunk in Chunks(directory, hasLeftovers)) chunk.WriteDelimitedTo(output);
        }

        /// <param name="directory">The directory for data saved as files, or null to put everything in the chunks.</param>
        /// <param name="hasLeftovers">Whether the files may also hold rows that a split has moved away.</param>
        public IEnumerable<PartitionSnapshot> Chunks(string? directory, bool hasLeftovers = false)
        {
            yield return header;
            var chunk = new PartitionSnapshot();
            var bytes = 0;
            foreach (var size in Fill())
            {
                bytes += size;
                if (bytes < ChunkBytes) continue;
                yield return chunk;
                chunk = new PartitionSnapshot();
                bytes = 0;
            }

            chunk.End = true;
            yield return chunk;

            bool TrySave(string name, FolderWriter? files)
            {
                if (directory is null || files?.Invoke(Path.Combine(directory, name)) != true) return false;
                chunk.Parts.Add(new PartState { Part = name, InFiles = true, HasLeftovers = hasLeftovers });
                return true;
            }

            // Adds one element at a time to the current chunk, and yields its size.
            IEnumerable<int> Fill()
            {
                foreach (var session in sessions)
                {
                    var state = session.Save();
                    state.Copied |= forOther;
                    chunk.Sessions.Add(state);
                    yield return state.CalculateSize();
                }

                foreach (var (key, entry) in TrySave(KeysFolder, itemFiles) ? [] : items.Entries())
                {
                    if (!range.Contains(key)) continue;
                    chunk.Items.Add(ItemOf(key, entry));
                    yield return key.Length + entry.Value.Length + 16;
                }

                foreach (var request in answered)
                {
                    chunk.Answered.Add(request);
                    yield return request.CalculateSize();
                }

                foreach (var record in nested)
                {
                    chunk.Nested.Add(record);
                    yield return record.Length;
                }

                foreach (var lease in leases)
                {
                    chunk.Leases.Add(lease);
                    yield return lease.CalculateSize();
                }

                foreach (var (lease, key) in leased.All().Where(pair => range.Contains(pair.Key)))
                {
                    chunk.LeasedKeys.Add(new LeasedKey { Lease = lease, Key = key });
                    yield return lease.Length + key.Length + 8;
                }

                foreach (var (name, states, files) in parts)
                {
                    if (TrySave(name, files)) continue;
                    foreach (var state in states)
                    {
                        chunk.Parts.Add(new PartState { Part = name, State = state });
                        yield return state.Length + name.Length;
                    }
                }

                foreach (var state in carried?.Chunks ?? [])
                {
                    chunk.SplitOffChunks.Add(state);
                    yield return state.Length;
                }
            }
        }
    }
}
