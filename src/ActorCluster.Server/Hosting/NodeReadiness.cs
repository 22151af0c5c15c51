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
            if (node.IsApplication || node.Partitions().Partitions_.All(partition => partition.Leader != 0)) return true;
            await Task.Delay(PollInterval, time, ct).ConfigureAwait(false);
        }

        return false;
    }
}
