namespace ActorCluster;

/// <summary>Ends an application node whose memory has leaked. It would otherwise fail the calls of all grains, which another node can run.</summary>
static class FullHeap
{
    /// <summary>The heap cannot use all of its limit, because of its own bookkeeping and fragmentation.</summary>
    const double FullShare = 0.75;

    /// <summary>Returns if a collection frees enough memory, because the failed handler's garbage or one large request was the cause.</summary>
    public static void EndProcessIfFull()
    {
        var live = GC.GetTotalMemory(forceFullCollection: true);

        // A graceful stop would need memory, and the storage nodes must count the loss against the calls in flight.
        if (live > FullShare * GC.GetGCMemoryInfo().TotalAvailableMemoryBytes)
            Environment.FailFast("A grain has run out of memory, and the heap of this application node is still full after a collection.");
    }
}
