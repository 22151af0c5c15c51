using ActorCluster.Client;
using ActorCluster.Protocol.Admin;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>
/// Simulates an operator who continuously splits, merges and moves partitions and transfers their leadership, regardless of other activity.
/// </summary>
sealed class PartitionChanges(ActorClusterClient client, int mostPartitions, int seed)
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    readonly Random _random = new(seed);

    /// <summary>The number of accepted changes of each kind.</summary>
    public Dictionary<ChangePartition.ChangeOneofCase, int> Decided { get; } = [];

    public int Refused { get; private set; }

    public async Task GoOnAsync(TimeSpan pause, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await TryAsync();
            await Task.Delay(pause, CancellationToken.None);
        }
    }

    /// <summary>Requests one change. It is dropped if the cluster rejects it because another change is in progress or a node is missing.</summary>
    async Task TryAsync()
    {
        using var patience = new CancellationTokenSource(Patience);
        try
        {
            var change = Draw(await client.Admin.PartitionsAsync(patience.Token));

            // That command also waits for its transfer, which the next change is meant to overlap.
            if (change.HasLeadOn) patience.CancelAfter(TimeSpan.FromMilliseconds(500));
            await client.Admin.ChangePartitionAsync(change, patience.Token);
            Decided[change.ChangeCase] = Decided.GetValueOrDefault(change.ChangeCase) + 1;
        }
        catch (Exception e) when (e is ClusterRequestException or OperationCanceledException)
        {
            Refused++;
        }
    }

    ChangePartition Draw(Partitions map)
    {
        var one = map.Partitions_[_random.Next(map.Partitions_.Count)];
        var all = map.Partitions_.SelectMany(p => p.ReplicaNames).Distinct(StringComparer.Ordinal).ToArray();
        var others = all.Except(one.ReplicaNames, StringComparer.Ordinal).ToArray();
        var change = new ChangePartition { Partition = one.Partition.Id };
        switch (_random.Next(4))
        {
            case 0 when map.Partitions_.Count < mostPartitions:
                change.SplitAt = 0;
                break;
            case 1 when others.Length > 0:
                (change.MoveTo, change.MoveFrom) = (others[_random.Next(others.Length)], one.ReplicaNames[_random.Next(one.ReplicaNames.Count)]);
                break;
            case 2:
                change.LeadOn = one.ReplicaNames[_random.Next(one.ReplicaNames.Count)];
                break;
            default:
                change.MergeNext = true;
                break;
        }

        return change;
    }
}
