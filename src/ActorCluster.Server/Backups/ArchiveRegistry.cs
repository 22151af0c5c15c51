using ActorCluster.Calls;
using ActorCluster.Client.Backups;
using ActorCluster.Membership;
using ActorCluster.Protocol.Membership;
using Microsoft.Extensions.Logging;

namespace ActorCluster;

/// <summary>Compares this node's location with what the cluster remembers in its <see cref="ArchivePart"/>.</summary>
sealed partial class ArchiveRegistry(Archive archive, ActorClusterOptions options, MembershipHost member, PartitionCaller caller, ILogger logger)
{
    readonly CoordinatorLeader _leader = new(member.Membership, member.Links, caller.Time);

    /// <summary>The setting identifies the location, because a relative path is another folder on each node.</summary>
    readonly string _place = CloudPlaces.WithoutSecrets(options.BackupTo!).TrimEnd('/', '\\');

    /// <summary>Gets whether the cluster has begun an archive at this node's location.</summary>
    public bool IsKnown => State?.Places.Contains(_place) == true;

    public bool IsClosed => State is { IsClosed: true };

    ArchiveState? State => member.Membership.Current.Archive;

    string? Folder => CloudPlaces.IsCloud(options.BackupTo!) ? null : archive.Place.ToString();

    /// <summary>Claims an unused location and records what it holds. Only the coordinator's leader may call it, before each point.</summary>
    /// <exception cref="BackupException">No point may be written.</exception>
    public async Task UpdateAsync(CancellationToken ct)
    {
        if (State is { LostCluster.Length: > 0 } && await RestoreState.ReadAsync(caller, ct) is { IsFinished: true, Latest.Run: > 0 })
            await CommitAsync(new ArchiveFound { Opens = true }, ct);
        if (!IsKnown) await ClaimAsync(ct);
    }

    /// <summary>Returns why this node does not see the cluster's archive, or null. It would fail as soon as it became the writer.</summary>
    public async Task<string?> CheckAsync(CancellationToken ct) => !IsKnown || await archive.FindOwnerAsync(ct) == member.Membership.ClusterId
        ? null
        : "it does not contain the cluster's archive, so the folder is not shared or not mounted";

    async Task ClaimAsync(CancellationToken ct)
    {
        var clusterId = member.Membership.ClusterId;
        if (State is { IsClosed: true, LostCluster: "" })
        {
            // The mounts come first, because one that appears between the two checks must not make the folder seem unused.
            var doubt = Folder is { } folder ? MountTable.Read().FindDoubt(folder) : null;
            var owner = await archive.FindOwnerAsync(ct);
            if (owner is null && doubt is not null && !await HasStartedEmptyAsync(ct)) throw new BackupException(doubt);
            var other = owner is not null && owner != clusterId ? owner : "";
            await CommitAsync(new ArchiveFound { OtherCluster = other, Opens = other.Length == 0 }, ct);
        }

        if (await archive.ClaimAsync(clusterId, mustExist: false, ct) is { } problem) throw new BackupException(problem);
        await CommitAsync(new ArchiveFound { OwnPlace = _place }, ct);
        WarnIfLocal();
    }

    void WarnIfLocal()
    {
        if (Folder is not { } folder) return;
        var data = options.DataDirectory is { Length: > 0 } and not ActorClusterOptions.InMemory ? Path.GetFullPath(options.DataDirectory) : null;
        if (MountTable.Read().FindLocalVolume(folder, data) is { } volume) LogLocal(options.Name, folder, volume);
    }

    async Task<bool> HasStartedEmptyAsync(CancellationToken ct) =>
        await RestoreState.ReadAsync(caller, ct) is { IsFinished: true, Latest: { Run: > 0, TakenMs: 0 } };

    async Task CommitAsync(ArchiveFound found, CancellationToken ct)
    {
        if ((await _leader.CommitAsync(ArchivePart.PartName, found, ct)).Failure is { } failure)
            throw new BackupException($"the coordinator did not record the location: {failure.Message}");
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Name}: a new backup begins in {Folder}, which is on {Volume}. If another volume belongs there, mount it, and check whether "
            + "it holds the backup of a lost cluster")]
    partial void LogLocal(string name, string folder, string volume);
}
