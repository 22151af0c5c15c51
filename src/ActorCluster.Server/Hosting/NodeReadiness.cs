namespace ActorCluster.Hosting;

/// <summary>Waits for the first elections of a node that has started.</summary>
static class NodeReadiness
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns true when every partition has a leader, or false if the node stops before that.</summary>
    public static async Task<bool> WaitAsync(ClusterNode node, TimeProvider time, CancellationToken ct)
    {
        await node.Joined.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (node.Joined.IsCompletedSuccessfully && !node.IsStopping)
        {
            if (node.IsApplication || FindLeaderless(node) is not { } waiting) return true;

            // The second check finds a leader that was elected before the subscription. The poll notices a stop, and a leader on another node.
            var heard = node.Keyspace.HearAsync(waiting);
            if (FindLeaderless(node) != waiting) continue;
            await heard.WaitAsync(PollInterval, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }

        return false;
    }

    static uint? FindLeaderless(ClusterNode node) => node.Partitions().Partitions_.LastOrDefault(info => info.Leader == 0)?.Partition.Id;
}
