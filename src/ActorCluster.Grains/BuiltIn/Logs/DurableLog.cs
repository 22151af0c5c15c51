using Google.Protobuf;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>What a log retains.</summary>
/// <param name="Time">How long an entry is retained.</param>
/// <param name="Bytes">The size beyond which the oldest entries are removed earlier.</param>
/// <param name="TrimmedBytesPerTurn">The most that one turn removes. It must exceed what a turn can append.</param>
readonly record struct LogRetention(TimeSpan Time, long Bytes, int TrimmedBytesPerTurn);

/// <summary>
/// The append-only log of a topic, a shard or a SignalR hub. It is a durable list that is trimmed by time and size, and stores nothing about its
/// readers. An offset counts from the oldest retained entry. Invariant: the grain has the reminder "trim" while the log has entries.
/// </summary>
/// <param name="grain">The grain that owns the log.</param>
/// <param name="reminder">The message of the reminder, whose handler must call <see cref="OnReminder"/>.</param>
abstract class DurableLog<TEntry>(ReplicatedGrain grain, IMessage reminder)
{
    const long MaxReminderMs = 60_000;

    readonly DurableList<TEntry> _entries = new(grain, "entries");

    public int Count => _entries.Count;

    /// <summary>Gets or sets the size of all entries, which the grain keeps in its state.</summary>
    protected abstract long Bytes { get; set; }

    protected abstract LogRetention Retention { get; }

    TimeSpan ReminderPeriod => TimeSpan.FromMilliseconds(Math.Min(MaxReminderMs, Retention.Time.TotalMilliseconds / 2));

    /// <summary>Gets an entry, or replaces it with one of the same size.</summary>
    public TEntry this[int offset]
    {
        get => _entries[offset];
        protected set => _entries[offset] = value;
    }

    public IEnumerable<TEntry> From(int offset) => _entries.Range(offset, int.MaxValue);

    /// <summary>Appends an entry, and returns its size.</summary>
    public int Append(TEntry entry)
    {
        var size = SizeOf(entry);
        _entries.Add(entry);
        Bytes += size;
        if (Count == 1) Remind(ReminderPeriod);
        return size;
    }

    /// <summary>Returns the offset of the first entry that meets a condition, or the count. All later entries must meet it too.</summary>
    public int Find(Func<TEntry, bool> condition)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            if (condition(_entries[middle])) high = middle;
            else low = middle + 1;
        }

        return low;
    }

    /// <summary>Returns the first entries that fit into a size, and at least one if there is any.</summary>
    public List<TEntry> Page(IEnumerable<TEntry> entries, int maxBytes)
    {
        var bytes = 0;
        return [.. entries.TakeWhile((entry, index) => (bytes += SizeOf(entry)) <= maxBytes || index == 0)];
    }

    /// <summary>Removes entries if the log exceeds its retained size.</summary>
    public void Trim()
    {
        if (Bytes > Retention.Bytes) RemoveOldest();
    }

    /// <summary>Removes all entries without calling <see cref="OnRemoved"/>.</summary>
    public void Clear()
    {
        _entries.Clear();
        Bytes = 0;
    }

    public void OnReminder()
    {
        if (Count == 0) return;
        Remind(ReminderPeriod);
        RemoveOldest();
    }

    /// <summary>Makes the reminder fire immediately, to continue work that does not fit into this turn.</summary>
    public void RemindNow() => Remind(TimeSpan.Zero);

    protected abstract int SizeOf(TEntry entry);

    protected abstract long TimeMsOf(TEntry entry);

    protected abstract void OnRemoved(TEntry entry);

    /// <summary>Returns how many of the oldest entries may be removed.</summary>
    protected virtual long CountRemovable() => Count;

    void RemoveOldest()
    {
        var retention = Retention;
        var expiredMs = grain.Now.ToUnixTimeMilliseconds() - (long)retention.Time.TotalMilliseconds;
        var lowestBytes = Bytes - retention.TrimmedBytesPerTurn;
        for (var removable = CountRemovable(); removable > 0; removable--)
        {
            var oldest = _entries[0];
            if (Bytes <= retention.Bytes && TimeMsOf(oldest) > expiredMs) return;
            if (Bytes <= lowestBytes)
            {
                RemindNow();
                return;
            }

            _entries.RemoveAt(0);
            Bytes -= SizeOf(oldest);
            OnRemoved(oldest);
        }
    }

    void Remind(TimeSpan after)
    {
        using var turn = grain.LockWork();
        turn.Effects.Remind("trim", grain.Now + after, reminder);
    }
}
