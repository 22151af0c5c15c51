using ActorCluster.Keyspace.Rows;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>
/// Keeps the views from which large grains are being exported, so that a grain can keep changing between two parts. This class is thread-safe.
/// </summary>
/// <remarks>A retried request may still read a view that has been released, so views are left to the garbage collector.</remarks>
sealed class PinnedViews(TimeProvider time)
{
    /// <summary>The maximum number of views. Each keeps replaced rows alive.</summary>
    const int Capacity = 16;

    static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(1);

    readonly Lock _gate = new();
    readonly OrderedDictionary<(string Grain, ulong Version), (IRowView Rows, ITimer Expiry)> _views = [];

    public IRowView? Find(string grain, ulong version)
    {
        lock (_gate) return _views.GetValueOrDefault((grain, version)).Rows;
    }

    /// <summary>Keeps a view until it has not been pinned again for a minute, or until newer ones displace it.</summary>
    public void Pin(string grain, ulong version, IRowView rows)
    {
        lock (_gate)
        {
            Release((grain, version));
            if (_views.Count == Capacity) Release(_views.GetAt(0).Key);
            _views.Add((grain, version), (rows, time.CreateTimer(_ => Release((grain, version)), null, IdleTime, Timeout.InfiniteTimeSpan)));
        }
    }

    void Release((string Grain, ulong Version) key)
    {
        lock (_gate)
            if (_views.Remove(key, out var view)) view.Expiry.Dispose();
    }
}
