using ActorCluster.Protocol.Space;

namespace ActorCluster.Keyspace.Space;

/// <summary>Compares which data two nodes serve from disk.</summary>
static class DataPlaces
{
    public static bool AreAlike(NodeSpace a, NodeSpace b) => !KeepsMoreOnDisk(a, b) && !KeepsMoreOnDisk(b, a);

    /// <summary>Returns whether a node keeps any data on disk that another one keeps in memory.</summary>
    public static bool KeepsMoreOnDisk(NodeSpace node, NodeSpace other) =>
        (node.GrainsOnDisk && !other.GrainsOnDisk) || (node.KeysOnDisk && !other.KeysOnDisk) || (node.TablesOnDisk && !other.TablesOnDisk);
}
