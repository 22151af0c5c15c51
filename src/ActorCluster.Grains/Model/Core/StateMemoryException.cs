using ActorCluster.Protocol;

namespace ActorCluster.Grains.Model;

/// <summary>Names the grain of a batch whose state met a <see cref="MemoryShortage"/>, because that state may never fit.</summary>
sealed class StateMemoryException(string kind, string identity, Exception shortage)
    : Exception($"The node has no memory to read the state of {kind}/{Printable.Of(identity)}.", shortage)
{
    public string Identity => identity;
}
