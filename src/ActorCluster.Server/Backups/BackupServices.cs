using ActorCluster.Calls;
using ActorCluster.Client.Backups;
using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using Microsoft.Extensions.Logging;

namespace ActorCluster;

/// <summary>What the continuous backup of a node works with.</summary>
sealed record BackupServices(
    ActorClusterOptions Options,
    MembershipHost Member,
    KeyspaceState State,
    PartitionCaller Caller,
    Archive Archive,
    ArchiveRegistry Registry,
    BackupMonitor Monitor,
    Func<IEnumerable<string>> Versions,
    Func<IEnumerable<KindSchema>, List<KindSchema>> SchemasAfter,
    ILogger Logger)
{
    /// <summary>Returns the message of any failure before a stop. No failure of a backup may stop the node, and locations throw many types.</summary>
    public async Task<string?> TryAsync(Func<CancellationToken, Task> step, CancellationToken stop)
    {
        try
        {
            await step(stop);
            return null;
        }
        catch (Exception e)
        {
            if (stop.IsCancellationRequested) return null;
            return e is OperationCanceledException ? $"{Archive.Place} does not respond" : Printable.Of(e.Message);
        }
    }
}
