using System.Text;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Space;
using ActorCluster.Protocol.Space;
using ActorCluster.TableStore;
using ActorCluster.Web.Workflows;

namespace ActorCluster.Space;

/// <summary>
/// Adds up what uses the space of a node's replicas, by purpose and grain kind. It estimates the size of key ranges, and reads only the first row of
/// each range.
/// </summary>
sealed class SpaceUsage
{
    const int ReplicasAtOnce = 16;

    /// <summary>The size of what precedes the kind in the row keys of a grain and of a collection.</summary>
    const int GrainPrefixBytes = 1, CollectionPrefixBytes = 3;

    readonly Dictionary<(string Purpose, string Kind), Footprint> _uses = [];
    readonly List<uint> _missing = [];
    readonly Lock _lock = new();

    /// <param name="replicas">The node's replicas.</param>
    /// <param name="log">The size of the node's log.</param>
    /// <param name="deadline">Ends the wait for replicas whose groups have no leader.</param>
    public static async Task<SpaceReport> MeasureAsync(IEnumerable<PartitionReplica> replicas, Footprint log, CancellationToken deadline)
    {
        var usage = new SpaceUsage();
        usage.Add("log", "", log);
        // Groups without a leader would otherwise hold up the others until the deadline.
        await Parallel.ForEachAsync(
            replicas.OrderBy(replica => replica.Group.Status.Leader.IsNone),
            new ParallelOptions { MaxDegreeOfParallelism = ReplicasAtOnce },
            (replica, _) => usage.AddAsync(replica, deadline)).ConfigureAwait(false);
        var uses = usage._uses.OrderByDescending(use => use.Value.Memory + use.Value.Disk).Select(use =>
            new SpaceUse { Purpose = use.Key.Purpose, Kind = use.Key.Kind, MemoryBytes = use.Value.Memory, DiskBytes = use.Value.Disk });
        return new SpaceReport { Uses = { uses }, MissingPartitions = { usage._missing.Order() } };
    }

    async ValueTask AddAsync(PartitionReplica replica, CancellationToken deadline)
    {
        var (captured, _) = await replica.ReadAsync(machine => new CapturedReplica(machine), deadline).ConfigureAwait(false);
        if (captured is null)
        {
            lock (_lock) _missing.Add(replica.Partition.Id);
            return;
        }

        using (captured)
        {
            var (keys, tables) = (captured.Keys?.Estimate([], null).Disk ?? 0, captured.Tables.Estimate([], null).Disk);
            Add("keys", "", new(captured.KeysBytes, keys));
            Add("tables", "", new(captured.TablesBytes, tables));
            Add("idempotency records", "", new(captured.RecordsBytes, 0));
            Add("sessions", "", new(captured.SessionsBytes, 0));
            var files = keys + tables + AddGrains(captured.Grains).Disk;
            Add("snapshots", "", new(0, Math.Max(0, replica.Group.Status.SnapshotBytes - files)));
        }
    }

    /// <summary>Adds the rows that <see cref="GrainRows"/> lists, and returns their total size.</summary>
    Footprint AddGrains(IRowView rows)
    {
        var total = AddByKind("state", rows, ([GrainRows.Grains], GrainRows.AllGrains.To), GrainPrefixBytes)
            + AddByKind("collections", rows, CollectionKeys.All, CollectionPrefixBytes)
            + Add("reminders", "", Estimate(GrainRows.TicksFrom(0)))
            + Add("messages", "", Estimate(GrainRows.AllMessages) + Estimate(([GrainRows.DeadLetters], [GrainRows.DeadLetters + 1])));
        foreach (var index in IndexRows.ReadIndexes(rows).Select(stored => stored.Definition))
        {
            var (entries, pending) = (IndexRows.EntryKey(index.Id, []), IndexRows.PendingKey(index.Id, ""));
            total += Add("indexes", index.Kind, Estimate((entries, After(entries))) + Estimate((pending, After(pending))));
        }

        return total;

        Footprint Estimate((byte[] From, byte[] To) range) => rows.Estimate(range.From, range.To);
    }

    /// <summary>Seeks from one kind to the next. Collections are ordered by the length of the grain's key first, so a kind can recur.</summary>
    Footprint AddByKind(string purpose, IRowView rows, (byte[] From, byte[] To) range, int prefixBytes)
    {
        var (from, total) = (range.From, default(Footprint));
        while (rows.Read(from, range.To).FirstOrDefault().Key is { } key)
        {
            var slash = Array.IndexOf(key, (byte)'/', prefixBytes);
            var prefix = key[..(slash + 1)];
            from = After(prefix);
            total += Add(purpose, Encoding.UTF8.GetString(key.AsSpan(prefixBytes..slash)), rows.Estimate(prefix, from));
        }

        return total;
    }

    Footprint Add(string purpose, string kind, Footprint size)
    {
        if (size == default) return size;
        var key = (kind.StartsWith(WorkflowKinds.KindOf(""), StringComparison.Ordinal) ? "workflows" : purpose, kind);
        lock (_lock) _uses[key] = _uses.GetValueOrDefault(key) + size;
        return size;
    }

    /// <summary>Returns the first key above all keys with a prefix. No prefix consists only of 0xff.</summary>
    static byte[] After(byte[] prefix)
    {
        var last = Array.FindLastIndex(prefix, part => part != byte.MaxValue);
        return [.. prefix[..last], (byte)(prefix[last] + 1)];
    }

    /// <summary>A replica's state at one moment. Capturing it is cheap, so the estimates do not hold up the replica.</summary>
    sealed class CapturedReplica(PartitionStateMachine machine) : IDisposable
    {
        public IRowView Grains { get; } = machine.Part<GrainStatePart>().CaptureRows();

        public IRowView Tables { get; } = ((IPartitionPart)machine.Part<TablePart>()).Rows!.Capture();

        public IRowView? Keys { get; } = machine.Store.Rows?.Capture();

        public long KeysBytes { get; } = machine.Store.Bytes + machine.Leases.Bytes + machine.Leased.Bytes;

        public long TablesBytes { get; } = machine.Part<TablePart>().Bytes;

        public long RecordsBytes { get; } = machine.Answered.Bytes + machine.Nested.Bytes;

        public long SessionsBytes { get; } = machine.Sessions.ReplyBytes;

        public void Dispose()
        {
            Grains.Dispose();
            Tables.Dispose();
            Keys?.Dispose();
        }
    }
}
