using ActorCluster.Grains.Actors;
using ActorCluster.Protocol.Deployments;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>Compares the timeouts that both a grain's leader and its application node apply, so that setting one of them is not enough.</summary>
static class SharedTimeouts
{
    public static StorageTimeouts Of(GrainOptions options) =>
        new() { RequestMs = (long)options.RequestTimeout.TotalMilliseconds, BackgroundMs = (long)options.BackgroundTimeout.TotalMilliseconds };

    /// <summary>Describes the timeouts of a storage node that differ from this node's, or returns null if none does.</summary>
    public static string? Compare(GrainOptions options, StorageTimeouts storage, string storageName)
    {
        var own = Of(options);
        var differences = new List<string>();
        Check(nameof(options.RequestTimeout), own.RequestMs, storage.RequestMs);
        Check(nameof(options.BackgroundTimeout), own.BackgroundMs, storage.BackgroundMs);
        return differences.Count > 0 ? $"{string.Join("; ", differences)}; give application nodes and storage nodes the same values" : null;

        void Check(string setting, long ownMs, long storageMs)
        {
            if (ownMs == storageMs) return;
            differences.Add($"{setting} is {TimeSpan.FromMilliseconds(ownMs)} here, but {TimeSpan.FromMilliseconds(storageMs)} on {storageName}");
        }
    }
}
