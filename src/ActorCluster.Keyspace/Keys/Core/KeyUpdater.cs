using System.Globalization;
using ActorCluster.Keyspace.Leases;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>
/// Applies log entries to a partition's keys. Deterministic. A key whose deadline the partition's clock has reached counts as absent even while it is
/// still stored, because one entry removes only a bounded number of keys.
/// </summary>
sealed class KeyUpdater(KvStore store, ulong clockMs, IKeyObserver? observer)
{
    public KvStore Store => store;

    /// <summary>The keys that belong to leases.</summary>
    public LeasedKeys Leased { get; init; } = new();

    /// <summary>The partition's hash range. Keys outside it were moved by a split and must have no effect until they are removed.</summary>
    public HashRange Range { get; set; } = HashRange.All;

    /// <summary>The highest clock value in any applied entry.</summary>
    public ulong ClockMs { get; private set; } = clockMs;

    /// <summary>Advances the clock to an entry's value and removes expired keys.</summary>
    public void Pass(ulong clockMs, ulong index, ulong term)
    {
        if (clockMs == 0) return;
        ClockMs = Math.Max(ClockMs, clockMs);
        observer?.Heard(term, ClockMs);
        for (var left = PartitionStateMachine.MaxExpired; left > 0 && store.TryGetDue(ClockMs, out var key);)
        {
            store.DeleteKnown(key, store.NextDeadlineMs);
            if (!Range.Contains(key)) continue;
            Removed(key, index, expired: true);
            left--;
        }
    }

    /// <summary>Applies a command on a key.</summary>
    public CommandReply Apply(PartitionCommand command, ulong index)
    {
        var (key, condition) = command.OpCase switch
        {
            PartitionCommand.OpOneofCase.Put => (command.Put.Key, command.Put.Condition),
            PartitionCommand.OpOneofCase.Delete => (command.Delete.Key, command.Delete.Condition),
            PartitionCommand.OpOneofCase.Add => (command.Add.Key, command.Add.Condition),
            _ => (command.Extend.Key, command.Extend.Condition),
        };
        var exists = store.TryGet(key, out var entry);
        if (exists && IsOver(entry))
        {
            store.DeleteKnown(key, entry.ExpiresMs);
            Removed(key, index, expired: true);
            exists = false;
        }

        if (command.LeaseHasEnded) return new CommandReply { Failure = LeaseTable.Ended(command.Put.Lease) };
        if (KvConditions.Check(condition, key, exists ? entry : null) is { } refused) return refused;
        switch (command.OpCase)
        {
            case PartitionCommand.OpOneofCase.Put:
                var put = command.Put;
                if (put.Lease.Length == 0) Leased.Free(key);
                else if (Leased.Full(key) is { } full) return new CommandReply { Failure = full };
                else Leased.Bind(key, put.Lease);
                Write(key, new KvEntry(put.Value, index, put.ContentType, DeadlineOf(put.TtlMs)), exists ? entry.ExpiresMs : 0);
                return new CommandReply { Version = index };
            case PartitionCommand.OpOneofCase.Delete:
                if (!exists) return new CommandReply { Version = index };
                store.DeleteKnown(key, entry.ExpiresMs);
                Removed(key, index, expired: false);
                return new CommandReply { Version = index, Found = true };
            case PartitionCommand.OpOneofCase.Add:
                return Add(command.Add, exists ? entry : new KvEntry(ByteString.Empty, 0), index);
            default:
                if (!exists) return new CommandReply();
                Leased.Free(key);
                store.Put(key, entry with { ExpiresMs = DeadlineOf(command.Extend.TtlMs) }, entry.ExpiresMs);
                return new CommandReply { Version = entry.Version, Found = true };
        }
    }

    /// <summary>Imports a key from another cluster, preserving its remaining TTL.</summary>
    public void Import(KvItem item, ulong index)
    {
        Leased.Free(item.Key);
        var entry = new KvEntry(item.Value, index, item.ContentType, DeadlineOf(item.ExpiresMs));
        store.Put(item.Key, entry);
        observer?.Written(item.Key, entry);
    }

    /// <summary>Attaches an imported key to the lease that it had in the source cluster.</summary>
    public void Import(LeasedKey pair)
    {
        if (store.TryGet(pair.Key, out _)) Leased.Bind(pair.Key, pair.Lease);
    }

    /// <summary>Removes a bounded number of the keys of ended leases.</summary>
    /// <returns>Whether more keys may remain.</returns>
    public bool Drop(LeaseList ended, ulong index)
    {
        var keys = ended.Ids.SelectMany(Leased.Capture().KeysOf).Take(PartitionStateMachine.MaxExpired).ToArray();
        foreach (var key in keys)
        {
            store.Delete(key, out _);
            Removed(key, index, expired: true);
        }

        return keys.Length == PartitionStateMachine.MaxExpired;
    }

    /// <summary>Removes a bounded number of keys, and returns whether more may remain.</summary>
    public bool Erase(int atMost, ulong index)
    {
        // The keys that a split has moved away differ between replicas, so they must not count.
        var keys = store.Capture().Entries().Select(entry => entry.Key).Where(key => Range.Contains(key)).Take(atMost).ToArray();
        foreach (var key in keys)
        {
            store.Delete(key, out _);
            Removed(key, index, expired: false);
        }

        return keys.Length == atMost;
    }

    /// <summary>Returns whether a stored key has expired.</summary>
    public bool IsOver(in KvEntry entry) => entry.ExpiresMs > 0 && entry.ExpiresMs <= ClockMs;

    CommandReply Add(KvAdd add, in KvEntry entry, ulong index)
    {
        var number = 0L;
        if (entry.Version > 0 && !long.TryParse(entry.Value.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number))
            return Refused(ErrorCode.NotANumber, $"the value of key \"{add.Key}\" is not an integer from {long.MinValue} to {long.MaxValue}");
        var sum = (Int128)number + add.Amount;
        if (sum < long.MinValue || sum > long.MaxValue)
            return Refused(
                ErrorCode.NumberTooLarge,
                $"adding {add.Amount} to the value {number} of key \"{add.Key}\" would overflow the range from {long.MinValue} to {long.MaxValue}");
        var text = ByteString.CopyFromUtf8(sum.ToString(CultureInfo.InvariantCulture));
        if (add.HasTtlMs) Leased.Free(add.Key);
        Write(add.Key, new KvEntry(text, index, entry.ContentType, add.HasTtlMs ? DeadlineOf(add.TtlMs) : entry.ExpiresMs), entry.ExpiresMs);
        return new CommandReply { Version = index, Number = (long)sum };

        static CommandReply Refused(ErrorCode code, string message) => new() { Failure = Failures.NotExecuted(code, message) };
    }

    void Write(string key, in KvEntry entry, ulong previousExpiresMs)
    {
        store.Put(key, entry, previousExpiresMs);
        observer?.Written(key, entry);
    }

    void Removed(string key, ulong index, bool expired)
    {
        Leased.Free(key);
        observer?.Removed(key, index, expired);
    }

    ulong DeadlineOf(ulong ttlMs) => ttlMs == 0 ? 0 : ClockMs + ttlMs;
}
