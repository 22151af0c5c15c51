using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>Describes the data that a point needs.</summary>
static class PointExtensions
{
    public static IEnumerable<ArchiveLayer> Layers(this ArchivePoint point) => point.Chains.SelectMany(chain => chain.Layers);

    public static ulong Bytes(this ArchivePoint point) => (ulong)point.Layers().Sum(layer => layer.Length);
}
