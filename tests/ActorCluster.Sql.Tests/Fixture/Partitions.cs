using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>Changes the first partition of a cluster, and waits until that has ended.</summary>
static class Partitions
{
    public static Task SplitAsync(ActorClusterClient client) => ChangeAsync(client, new ChangePartition { SplitAt = 0 }, added: 1);

    public static Task MergeAsync(ActorClusterClient client) => ChangeAsync(client, new ChangePartition { MergeNext = true }, added: -1);

    static async Task ChangeAsync(ActorClusterClient client, ChangePartition change, int added)
    {
        int? wanted = null;
        var lastError = "";
        await UntilAsync(TryAsync, () => lastError);

        async Task<bool> TryAsync()
        {
            try
            {
                var partitions = (await client.Admin.PartitionsAsync(Soon)).Partitions_;
                if (partitions.Any(info => info.UnderWay.Length > 0)) return false;
                wanted ??= partitions.Count + added;
                if ((partitions.Count - wanted) * added >= 0) return true;
                change.Partition = partitions[0].Partition.Id;
                await client.Admin.ChangePartitionAsync(change, Soon);
            }
            catch (RequestFailedException e)
            {
                // The cluster rejects a change while it elects a leader, or finishes an earlier change.
                lastError = e.Message;
            }

            return false;
        }
    }
}
