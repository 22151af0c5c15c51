using System.Collections.Concurrent;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>What other threads may know about the guests of this node. Only <see cref="Guests"/> changes it.</summary>
sealed class GuestIndex
{
    volatile int _count;

    /// <summary>Gets or sets the number of guests.</summary>
    public int Count { get => _count; set => _count = value; }

    /// <summary>Gets the actors of the in-memory grains that a later leader has adopted, by the ID that this leader uses.</summary>
    public ConcurrentDictionary<string, PID> Adopted { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets the in-memory grains that have a leader.</summary>
    public ConcurrentDictionary<(string Kind, string Identity), DirectGuest> Direct { get; } = new();
}
