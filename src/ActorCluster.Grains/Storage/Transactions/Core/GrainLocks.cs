using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// The prepared turns of a partition's grains. Invariant: a locked grain changes only when its lock is resolved, so its turn can always be written.
/// Locks are few and short-lived, so they are kept in memory, and get rows only when the state is captured.
/// </summary>
sealed class GrainLocks
{
    const byte Prefix = 21;

    /// <summary>For how many further locks a rejection is remembered.</summary>
    const int RememberedLocks = 1_000;

    readonly IRowStore _rows;
    readonly Dictionary<string, GrainLock> _locks;

    /// <summary>The keys of the locks that have rows.</summary>
    readonly HashSet<string> _written;
    volatile bool _hasAny;
    volatile int _locksUntilForgotten;

    public GrainLocks(IRowStore rows)
    {
        (_rows, _locks) = (rows, Read(rows).ToDictionary(locked => locked.Key(), StringComparer.Ordinal));
        _written = new(_locks.Keys, StringComparer.Ordinal);
        _hasAny = _locks.Count > 0;
    }

    public static (byte[] From, byte[] To) AllRows { get; } = ([Prefix], [Prefix + 1]);

    /// <summary>Gets whether any grain is locked. Any thread may read it.</summary>
    public bool HasAny => _hasAny;

    /// <summary>
    /// Gets whether a lock has recently rejected a command, such as a repair, whose retry needs a gap between two locks. This is not replicated, and
    /// any thread may read it.
    /// </summary>
    public bool NeedsGaps => _locksUntilForgotten > 0;

    /// <summary>Gets the locks, in no particular order. They must not be changed.</summary>
    public IEnumerable<GrainLock> All => _locks.Values;

    public GrainLock? Find(string key) => _hasAny ? _locks.GetValueOrDefault(key) : null;

    public GrainLock? Find(string kind, string identity) => _hasAny ? Find(GrainStatePart.KeyOf(kind, identity)) : null;

    /// <summary>Returns a transient failure if a grain is locked, and otherwise null.</summary>
    public Failure? Check(string key)
    {
        if (Find(key) is null) return null;
        _locksUntilForgotten = RememberedLocks;
        return Failures.NotExecuted(ErrorCode.StaleEpoch, $"a transaction has locked {key}");
    }

    public void Add(GrainLock locked)
    {
        _locks.Add(locked.Key(), locked);
        _hasAny = true;
        if (NeedsGaps) _locksUntilForgotten--;
    }

    public void Remove(string key)
    {
        if (_locks.Remove(key) && _written.Count > 0 && _written.Remove(key)) _rows.Remove(RowOf(key));
        _hasAny = _locks.Count > 0;
    }

    public void WriteRows()
    {
        foreach (var (key, locked) in _locks)
            if (_written.Add(key)) _rows.Set(RowOf(key), locked.Serialize());
    }

    /// <summary>Removes the locks that a split has moved away.</summary>
    public void Remove(HashRange gone)
    {
        foreach (var locked in All.Where(locked => gone.Contains(locked.Turn.Identity)).ToArray()) Remove(locked.Key());
    }

    public static IEnumerable<GrainLock> Read(IRowReader rows) =>
        rows.Read(AllRows.From, AllRows.To).Select(row => GrainLock.Parser.ParseFrom(row.Value));

    /// <summary>Returns the snapshot chunks of the locks in a range.</summary>
    public static IEnumerable<ByteString> Chunks(IRowReader rows, HashRange range) =>
        Read(rows).Where(locked => range.Contains(locked.Turn.Identity)).Select(locked => new GrainStates { Locks = { locked } }.ToByteString());

    /// <summary>Returns the row key of a lock from a snapshot or a backup.</summary>
    /// <exception cref="InvalidDataException">The lock is incomplete.</exception>
    public static byte[] RowOf(GrainLock locked) => locked is { Transaction: not null, Turn: not null }
        ? RowOf(locked.Key())
        : throw new InvalidDataException("the lock of a grain has no transaction or no turn");

    static byte[] RowOf(string key)
    {
        var row = GrainRows.Of(key);
        row[0] = Prefix;
        return row;
    }
}
