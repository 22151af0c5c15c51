using System.Diagnostics.CodeAnalysis;
using ActorCluster.Keyspace.Rows;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>A stored value.</summary>
/// <param name="Value">The bytes.</param>
/// <param name="Version">The version of the entry that stored them.</param>
/// <param name="ContentType">The content type that the writer specified, or empty.</param>
/// <param name="ExpiresMs">The expiry time by the partition's clock, or 0 if the key does not expire.</param>
readonly record struct KvEntry(ByteString Value, ulong Version, string ContentType = "", ulong ExpiresMs = 0);

/// <summary>The keys and values of one partition, ordered by key. They are stored in memory, or as rows that may be on disk.</summary>
sealed class KvStore
{
    /// <summary>
    /// The approximate size of an entry, excluding its key and value: the string and ByteString headers, the array and its tree slot.
    /// </summary>
    public const int OverheadBytes = 128;

    /// <summary>The approximate size of a deadline.</summary>
    const int DeadlineBytes = 32;

    readonly OrderedStore<KvEntry> _entries = new();
    readonly OrderedStore<Deadline, bool, DeadlineOrder> _deadlines = new();

    /// <summary>The deadlines if the keys are in a row store.</summary>
    readonly FirstRows? _deadlineRows;
    long _bytes;

    /// <summary>The earliest deadline, or null if there is none.</summary>
    Deadline? _first;

    public KvStore()
    {
    }

    /// <param name="rows">The row store that holds existing and new keys, or null to keep them in memory.</param>
    public KvStore(IRowStore? rows)
    {
        Rows = rows;
        if (rows is null) return;
        _deadlineRows = new FirstRows(rows, KeyRows.AllDeadlines.From, KeyRows.AllDeadlines.To);
        SetFirst(FindFirst());
    }

    /// <summary>Gets the row store that holds the keys, or null if they are kept in this store's own memory.</summary>
    public IRowStore? Rows { get; }

    /// <summary>Gets the number of keys. With a row store, this scans all of them.</summary>
    public int Count => Rows is null ? _entries.Count : Capture().Entries().Count();

    /// <summary>Gets the estimated memory size of the entries, in bytes.</summary>
    public long Bytes => Rows?.Bytes ?? _bytes;

    /// <summary>Gets the time at which the next key expires by the partition's clock, or 0 if none does.</summary>
    public ulong NextDeadlineMs { get; private set; }

    /// <summary>Gets or sets the callback that receives each key that is written or deleted.</summary>
    internal Action<string>? Changed { get; set; }

    public bool TryGet(string key, out KvEntry entry)
    {
        if (Rows is null) return _entries.TryGet(key, out entry);
        var isThere = Rows.TryGet(KeyRows.Of(key), out var row);
        entry = isThere ? KeyRows.EntryOf(row!) : default;
        return isThere;
    }

    public void Put(string key, KvEntry entry) =>
        Put(key, entry, NextDeadlineMs > 0 && TryGet(key, out var previous) ? previous.ExpiresMs : 0);

    /// <summary>Stores a value for a caller that has already read the key, and passes its deadline, or 0 if it has none or does not exist.</summary>
    internal void Put(string key, KvEntry entry, ulong previousExpiresMs)
    {
        if (Rows is null)
        {
            var existed = _entries.Set(key, entry, out var previous);
            _bytes += existed ? Cost(key, entry) - Cost(key, previous) : Cost(key, entry);
        }
        else
        {
            Rows.Set(KeyRows.Of(key), KeyRows.ValueOf(entry));
        }

        Follow(key, previousExpiresMs, entry.ExpiresMs);
    }

    /// <summary>Deletes a key if it exists.</summary>
    /// <returns>Whether the key existed.</returns>
    public bool Delete(string key, [MaybeNullWhen(false)] out KvEntry previous)
    {
        if (Rows is null)
        {
            if (!_entries.Remove(key, out previous)) return false;
            _bytes -= Cost(key, previous);
        }
        else
        {
            if (!TryGet(key, out previous)) return false;
            Rows.Remove(KeyRows.Of(key));
        }

        Follow(key, previous.ExpiresMs, 0);
        return true;
    }

    /// <summary>Deletes a key that exists and whose deadline the caller knows. Unlike <see cref="Delete"/>, it does not read a row.</summary>
    internal void DeleteKnown(string key, ulong expiresMs)
    {
        if (Rows is null)
        {
            Delete(key, out _);
            return;
        }

        Rows.Remove(KeyRows.Of(key));
        Follow(key, expiresMs, 0);
    }

    /// <summary>Gets the next key to expire, if the clock has reached its deadline.</summary>
    public bool TryGetDue(ulong clockMs, [MaybeNullWhen(false)] out string key)
    {
        key = null;
        if (NextDeadlineMs == 0 || NextDeadlineMs > clockMs) return false;
        key = _first!.Value.Key;
        return true;
    }

    /// <summary>The key at which <see cref="Tidy"/> resumes.</summary>
    string _tidied = "";

    /// <summary>Removes a batch of the keys that now belong to another partition.</summary>
    /// <returns>Whether more keys may remain.</returns>
    public bool Tidy(HashRange kept, int atMost)
    {
        var (entries, hasMore) = CleanupBatch.Take(Look().From(_tidied), atMost, entry => entry.Value.Value.Length);
        foreach (var (key, _) in entries)
            if (!kept.Contains(key)) Delete(key, out _);
        _tidied = hasMore ? entries[^1].Key + '\0' : "";
        return _tidied.Length > 0;
    }

    /// <summary>Restarts the cleanup from the first key, because the set of keys to remove has changed.</summary>
    public void TidyFromStart() => _tidied = "";

    /// <summary>Captures the current entries. It costs nothing until the next write.</summary>
    public KeyView Capture() => Rows is null ? new KeyView(_entries.Capture()) : new KeyView(Rows.Capture());

    /// <summary>Returns a view of the current entries that is valid only until the next write.</summary>
    KeyView Look() => Rows is null ? new KeyView(_entries.Look()) : new KeyView(Rows);

    void Follow(string key, ulong before, ulong after)
    {
        Changed?.Invoke(key);
        if (before == after) return;
        if (before > 0)
        {
            if (_deadlineRows is null) _deadlines.Remove(new Deadline(before, key), out _);
            else _deadlineRows.Remove(KeyRows.Deadline(before, key));
        }

        if (after > 0)
        {
            if (_deadlineRows is null) _deadlines.Set(new Deadline(after, key), true, out _);
            else _deadlineRows.Set(KeyRows.Deadline(after, key), ByteString.Empty);
        }

        var (gone, added) = (new Deadline(before, key), new Deadline(after, key));
        if (after > 0 && (_first is not { } first || DeadlineOrder.Compare(added, first) < 0)) SetFirst(added);
        else if (gone == _first) SetFirst(FindFirst());
    }

    void SetFirst(Deadline? first) => (_first, NextDeadlineMs) = (first, first?.Ms ?? 0);

    Deadline? FindFirst()
    {
        if (_deadlineRows is null) return _deadlines.Count == 0 ? null : _deadlines.Look().Entries().First().Key;
        foreach (var row in _deadlineRows.Take(1))
        {
            var (ms, key) = KeyRows.DeadlineOf(row.Key);
            return new Deadline(ms, key);
        }

        return null;
    }

    internal static long Cost(string key, KvEntry entry) =>
        OverheadBytes + (2L * key.Length) + entry.Value.Length + (2L * entry.ContentType.Length) + (entry.ExpiresMs > 0 ? DeadlineBytes : 0);

    readonly record struct Deadline(ulong Ms, string Key);

    readonly struct DeadlineOrder : IKeyOrder<Deadline>
    {
        public static int Compare(Deadline a, Deadline b) => a.Ms != b.Ms ? a.Ms.CompareTo(b.Ms) : string.CompareOrdinal(a.Key, b.Key);
    }
}
