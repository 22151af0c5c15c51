using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Keyspace;

/// <summary>
/// Remembers which keys a replica has changed since the state that the archive has. Every replica keeps one, so that a new leader continues with an
/// increment. It is not replicated. Invariant: it has every key that an entry after <c>_since</c> has changed, and possibly more.
/// </summary>
/// <param name="maxBytes">Returns the memory budget. A journal that exceeds it starts over, and the partition then needs a new base.</param>
sealed class ChangeJournal(Func<long> maxBytes)
{
    /// <summary>The approximate size of a key, excluding its content: its object and its slot in a set that is half full.</summary>
    const int OverheadBytes = 72;

    readonly Queue<Period> _closed = new();
    HashSet<ChangedKey> _keys = [];
    long _closedBytes;
    long _maxBytes = maxBytes();
    ulong _since;
    ulong _index;
    ulong _archived;
    ulong _released;

    public long Bytes { get; private set; }

    /// <summary>Gets or sets whether changes are ignored, because they only remove data that is no longer part of the state.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Notes that the archive has the state at an index. Any thread may call it, and the next entry releases the memory.</summary>
    public void MarkArchived(ulong index) => Volatile.Write(ref _archived, index);

    public void BeginEntry(ulong index)
    {
        if (Volatile.Read(ref _archived) is var archived && archived != _released) Release(archived);
        _index = index;
    }

    /// <summary>Forgets all changes up to an index.</summary>
    public void Restart(ulong index)
    {
        _closed.Clear();
        (_keys, Bytes, _closedBytes, _since, _index) = ([], 0, 0, index, index);
    }

    public void Add(ArchiveSection section, byte[] key) => Add(new ChangedKey(section, key), key.Length);

    public void Add(ArchiveSection section, string key) => Add(new ChangedKey(section, key), 2 * key.Length);

    /// <summary>Returns the keys that have changed after an index, for any thread to read, or null if they are not known. Keys may repeat.</summary>
    public IEnumerable<ChangedKey>? Since(ulong? index)
    {
        ClosePeriod();
        return index >= _since && index <= _index ? _closed.Where(p => p.LastIndex > index).ToArray().SelectMany(period => period.Keys) : null;
    }

    void Add(ChangedKey key, int bytes)
    {
        if (IsPaused || key.Section == ArchiveSection.None || !_keys.Add(key)) return;
        Bytes += OverheadBytes + bytes;
        if (Bytes > _maxBytes) Restart(_index);
    }

    void ClosePeriod()
    {
        if (_keys.Count == 0) return;
        _closed.Enqueue(new Period(_keys, _index, Bytes - _closedBytes));
        (_keys, _closedBytes) = ([], Bytes);
    }

    void Release(ulong archived)
    {
        (_released, _maxBytes) = (archived, maxBytes());
        ClosePeriod();
        while (_closed.TryPeek(out var oldest) && oldest.LastIndex <= archived)
        {
            _closed.Dequeue();
            _since = oldest.LastIndex;
            _closedBytes = Bytes -= oldest.Bytes;
        }
    }

    sealed record Period(HashSet<ChangedKey> Keys, ulong LastIndex, long Bytes);
}

/// <summary>A key that has changed. It is the string or the byte array that the store was given, so tracking it copies nothing.</summary>
readonly record struct ChangedKey(ArchiveSection Section, object Key)
{
    public bool Equals(ChangedKey other) =>
        Section == other.Section && (Key is byte[] row ? row.AsSpan().SequenceEqual((byte[])other.Key) : Key.Equals(other.Key));

    public override int GetHashCode() => Key is byte[] row ? (int)StableHash.Of(row) : StringComparer.Ordinal.GetHashCode((string)Key);
}
