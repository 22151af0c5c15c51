using ActorCluster.Protocol;

namespace ActorCluster.Links;

/// <summary>
/// The latest stamps that a caller has received in response to its pings. Reads and pings take their numbers from one rising sequence.
/// Invariant: a ping is sent only after all reads up to its number were made, so its stamp is newer than each of them.
/// </summary>
sealed class HeardStamps
{
    /// <summary>Nodes that have left stay listed, so the list starts again at this size.</summary>
    const int MaxNodes = 4096;

    readonly Dictionary<ulong, (string Address, ulong Ping, SupportStamp Stamp)> _nodes = [];

    /// <summary>Gets a number that changes when the address of a node becomes known.</summary>
    public int Version { get; private set; }

    public void Hear(string address, ulong ping, SupportStamp stamp)
    {
        if (_nodes.Count == MaxNodes) _nodes.Clear();
        var earlier = _nodes.GetValueOrDefault(stamp.Node);
        if (ping <= earlier.Ping) return;
        if (address != earlier.Address) Version++;
        _nodes[stamp.Node] = (address, ping, stamp);
    }

    /// <summary>Returns whether a condition holds for a read, or null if that depends on nodes that have responded only to earlier pings.</summary>
    public bool? Holds(ReadCondition condition, ulong read)
    {
        var (matching, awaited) = (0, 0);
        for (var i = 0; i < condition.Stamps.Count; i++)
        {
            if (!_nodes.TryGetValue(condition.Stamps[i].Node, out var node)) continue;
            if (node.Ping < read) awaited++;
            else if (node.Stamp.Equals(condition.Stamps[i])) matching++;
        }

        if (matching >= condition.Needed) return true;
        return matching + awaited >= condition.Needed ? null : false;
    }

    /// <summary>Returns the addresses of the nodes that a condition names, as far as they have responded before.</summary>
    public string[] AddressesOf(ReadCondition condition) =>
        [.. condition.Stamps.Select(stamp => _nodes.GetValueOrDefault(stamp.Node).Address).OfType<string>()];

    /// <summary>Forgets the nodes that have not responded for a read in time, so that later reads do not wait for them.</summary>
    public void ForgetSilent(ReadCondition condition, ulong read)
    {
        foreach (var stamp in condition.Stamps)
            if (_nodes.GetValueOrDefault(stamp.Node).Ping < read) _nodes.Remove(stamp.Node);
    }
}
