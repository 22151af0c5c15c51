using System.Collections.Concurrent;
using System.Net;

namespace ActorCluster.Links.Access;

/// <summary>Remembers the recent callers of an open node that had no valid token, and that closing it would lock out. Thread-safe.</summary>
sealed class AnonymousCallers(TimeProvider time)
{
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(5);

    const int MaxAddresses = 64;

    readonly ConcurrentDictionary<IPAddress, long> _seenAt = new();

    public void Add(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        if (_seenAt.ContainsKey(address) || _seenAt.Count < MaxAddresses) _seenAt[address] = time.GetTimestamp();
    }

    /// <summary>Returns the addresses in order, and forgets those that have stopped calling.</summary>
    public IReadOnlyList<string> Recent()
    {
        foreach (var seen in _seenAt)
            if (time.GetElapsedTime(seen.Value) > Memory) _seenAt.TryRemove(seen);
        return [.. _seenAt.Keys.Select(address => address.ToString()).Order(StringComparer.Ordinal)];
    }
}
