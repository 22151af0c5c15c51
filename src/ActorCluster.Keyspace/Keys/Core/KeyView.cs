using ActorCluster.Keyspace.Rows;

namespace ActorCluster.Keyspace;

/// <summary>A point-in-time view of a partition's keys and values. Safe to read on any thread.</summary>
sealed class KeyView
{
    readonly OrderedStore<KvEntry>.View? _entries;
    readonly IRowReader? _rows;

    internal KeyView(OrderedStore<KvEntry>.View entries) => _entries = entries;

    internal KeyView(IRowReader rows) => _rows = rows;

    /// <summary>Returns all entries in ascending key order.</summary>
    public IEnumerable<KeyValuePair<string, KvEntry>> Entries() => _entries?.Entries() ?? Read(KeyRows.All, backwards: false);

    /// <summary>Returns the entries at or above a key, in ascending order.</summary>
    public IEnumerable<KeyValuePair<string, KvEntry>> From(string key) => _entries?.From(key) ?? Read(KeyRows.From(key), backwards: false);

    /// <summary>Returns the entries below a key, in descending order.</summary>
    public IEnumerable<KeyValuePair<string, KvEntry>> Below(string key) => _entries?.Below(key) ?? Read(KeyRows.Below(key), backwards: true);

    /// <summary>Returns all entries in descending key order.</summary>
    public IEnumerable<KeyValuePair<string, KvEntry>> Downwards() => _entries?.Downwards() ?? Read(KeyRows.All, backwards: true);

    /// <summary>Returns the entry of a key, or null if it is not stored.</summary>
    internal KvEntry? Find(string key)
    {
        if (_entries is { } entries) return entries.TryGet(key, out var entry) ? entry : null;
        return _rows!.TryGet(KeyRows.Of(key), out var row) ? KeyRows.EntryOf(row) : null;
    }

    /// <summary>Returns the entry of a key that is known to be stored.</summary>
    internal KeyValuePair<string, KvEntry> At(string key) => From(key).First();

    IEnumerable<KeyValuePair<string, KvEntry>> Read((byte[] From, byte[] To) range, bool backwards) =>
        _rows!.Read(range.From, range.To, backwards).Select(row => KeyValuePair.Create(KeyRows.KeyOf(row.Key), KeyRows.EntryOf(row.Value)));
}
