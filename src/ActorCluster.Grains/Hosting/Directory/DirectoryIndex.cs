using System.Collections.Concurrent;
using ActorCluster.Grains.Model;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// The active replicated grains of the partitions that this node leads. <see cref="GrainDirectory"/> maintains it, so that requests reach an
/// activation without a lookup and without a lock. An entry may name an activation that has just ended, which then rejects the call.
/// </summary>
sealed class DirectoryIndex
{
    /// <summary>The activations by kind and identity. Only hosted kinds have an entry.</summary>
    readonly ConcurrentDictionary<string, ConcurrentDictionary<string, Activation>> _kinds = new(StringComparer.Ordinal);

    /// <summary>The plain virtual actors, which are only listed. Calls do not pass through their leader.</summary>
    readonly ConcurrentDictionary<Activation, bool> _plain = new();

    /// <summary>
    /// Gets the activations on other nodes, by ID. Only those in this map may commit. Each one is removed before the next activation of its grain
    /// begins.
    /// </summary>
    public ConcurrentDictionary<string, PlacedActivation> Placed { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns a grain's activation, unless it has none or that activation began before the given term.</summary>
    public Activation? Find(string kind, string identity, ulong term) =>
        Find(kind, identity) is { } activation && activation.Epoch.Term >= term ? activation : null;

    /// <summary>Returns the entry of an activation among <see cref="Placed"/>, or null.</summary>
    public LocalListing? FindListing(string id) => Placed.TryGetValue(id, out var placed) ? new(placed.Log.Replica, placed.Activation.Epoch) : null;

    public void Add(Activation activation)
    {
        if (activation.IsPlain) _plain[activation] = true;
        else OfKind(activation.Kind)[activation.Identity] = activation;
    }

    public void Remove(Activation activation)
    {
        if (activation.IsPlain) _plain.TryRemove(activation, out _);
        else _kinds.GetValueOrDefault(activation.Kind)?.TryRemove(new(activation.Identity, activation));
    }

    /// <summary>Removes an activation that has rejected a call, so that the next call asks the host.</summary>
    public void Remove(string kind, string identity, PID pid)
    {
        if (Find(kind, identity) is { } activation && pid.Equals(activation.Pid)) Remove(activation);
    }

    public Activation? Find(string kind, string identity) =>
        _kinds.TryGetValue(kind, out var active) && active.TryGetValue(identity, out var activation) ? activation : null;

    public IEnumerable<string> IdentitiesOf(string kind) => _kinds.GetValueOrDefault(kind)?.Select(active => active.Key)
        ?? _plain.Select(plain => plain.Key).Where(plain => plain.Kind == kind).Select(plain => plain.Identity);

    ConcurrentDictionary<string, Activation> OfKind(string kind) => _kinds.GetOrAdd(kind, static _ => new(StringComparer.Ordinal));
}
