using ActorCluster.Grains.Model;

namespace ActorCluster.Grains.Hosting;

/// <summary>Chooses the activations that make room. It frees a tenth of a limit at a time, so that each sort serves many new activations.</summary>
static class EvictionPolicy
{
    /// <summary>The call that caused an activation may still be on its way for this long.</summary>
    const long MinIdleMs = 20;

    /// <summary>Returns how much of a resource to free, which is nothing below its limit.</summary>
    public static long Excess(long used, long limit) => used < limit ? 0 : used - limit + Math.Max(1, limit / 10);

    /// <summary>Returns the least recently used activations. One that was asked before and has stayed is busy, so it goes last.</summary>
    public static List<Activation> Choose(IEnumerable<Activation> candidates, long count, long bytes, long nowMs)
    {
        var chosen = new List<Activation>();
        var idle = candidates.Where(activation => activation.State == ActivationState.Active && nowMs - activation.LastUsedMs >= MinIdleMs);
        foreach (var activation in idle.OrderBy(activation => Math.Max(activation.LastUsedMs, activation.AskedToEndMs)))
        {
            if (count <= 0 && bytes <= 0) break;

            // The proxy of a grain on another node takes memory, but is no activation of this node.
            var isCounted = activation.PlacedOn is null;
            var helps = (count > 0 && isCounted) || (bytes > 0 && activation.Bytes > 0);
            if (!helps) continue;
            chosen.Add(activation);
            if (isCounted) count--;
            bytes -= activation.Bytes;
        }

        return chosen;
    }
}
