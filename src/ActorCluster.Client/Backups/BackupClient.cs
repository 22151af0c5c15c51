using System.IO.Compression;
using System.Security.Cryptography;
using ActorCluster.Calls;
using ActorCluster.Client.Routing;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Takes consistent online backups of all data in a cluster, and restores them into another cluster of any size. Writes pause for a few milliseconds
/// while the backup checkpoint is taken.
/// </summary>
public sealed class BackupClient
{
    /// <summary>The name of the manifest file. It is written last, so a backup without it is incomplete.</summary>
    public const string ManifestName = "backup.json";

    /// <summary>The number of partitions that are copied concurrently.</summary>
    const int AtOnce = 4;

    readonly PartitionCaller _caller;
    readonly NodeLinks _links;
    readonly ClientLeaders _leaders;
    readonly AdminClient _admin;
    readonly AccessClient _access;

    internal BackupClient(PartitionCaller caller, NodeLinks links, ClientLeaders leaders, AdminClient admin, AccessClient access) =>
        (_caller, _links, _leaders, _admin, _access) = (caller, links, leaders, admin, access);

    /// <summary>Takes a backup, and reads it back to verify it.</summary>
    /// <exception cref="BackupException">The location holds a backup already or has not stored this one, or a node was lost meanwhile.</exception>
    /// <exception cref="NotExecutedException">A partition has no leader, or a restore is unfinished or required.</exception>
    public async Task<BackupManifest> TakeAsync(IBackupPlace place, IProgress<BackupProgress>? progress = null, CancellationToken ct = default)
    {
        if (await place.ExistsAsync(ManifestName, ct) || await place.ExistsAsync(Archive.OwnerName, ct))
            throw new BackupException($"{place} already contains a backup");
        var members = await _admin.MembersAsync(ct);
        var cut = await BackupCheckpoint.TakeAsync(_caller, _links, static () => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)) | 1, ct);
        await using var keeping = cut.Keep(_caller.Time);
        try
        {
            var manifest = new BackupManifest
            {
                Format = ManifestFile.Format,
                Capability = cut.Capability,
                ClusterId = members.ClusterId,
                TakenMs = (ulong)_caller.Time.GetUtcNow().ToUnixTimeMilliseconds(),
                Version = ManifestFile.ProgramVersion,
            };
            var report = new ProgressCounter(progress, cut.Partitions.Count);
            var parts = new BackupPart[cut.Partitions.Count];
            await Parallel.ForAsync(
                0, parts.Length, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = ct }, async (i, token) =>
            {
                parts[i] = await CopyAsync(cut, cut.Partitions[i], place, report, token);
                report.Finish(parts[i].Partition);
            });
            manifest.Parts.Add(parts);
            await using (var file = await place.CreateAsync(ManifestName, ct)) await file.WriteAsync(ManifestFile.Encode(manifest), ct);
        }
        finally
        {
            await cut.ForgetAsync();
        }

        // Only reading shows that the location has stored what it has accepted.
        return await VerifyAsync(place, progress: null, ct);
    }

    /// <summary>Reads a whole backup, with all points of a continuous one, and verifies its checksums.</summary>
    /// <exception cref="BackupException">The backup is incomplete or corrupt.</exception>
    public static async Task<BackupManifest> VerifyAsync(
        IBackupPlace place, IProgress<BackupProgress>? progress = null, CancellationToken ct = default)
    {
        if (await Archive.FindAsync(place, ct) is { } archive && (await ArchiveReport.VerifyAsync(archive, progress, ct)).Problems is [_, ..] found)
            throw new BackupException(string.Join("; ", found));
        var point = await BackupPoint.OpenAsync(place, at: null, ct);
        if (!point.IsContinuous) await point.ForEachPieceAsync(static (_, _) => { }, progress, ct);
        return point.Manifest;
    }

    /// <summary>
    /// Restores a backup into this cluster, which should be a new one, because existing data with the same keys is overwritten. All checksums are
    /// verified before the first write. A continuous backup is restored to its newest point. The cluster rejects calls until the restore
    /// has ended. Repeating an interrupted restore resumes it.
    /// </summary>
    /// <exception cref="BackupException">The backup is incomplete or corrupt.</exception>
    /// <exception cref="ClusterRequestException">
    /// The cluster did not accept part of the backup. It rejects calls until the restore is resumed or abandoned.
    /// </exception>
    public Task<BackupManifest> RestoreAsync(IBackupPlace place, IProgress<BackupProgress>? progress = null, CancellationToken ct = default) =>
        RestoreWithOptionsAsync(place, new RestoreOptions(), progress, ct);

    /// <summary>Works like <see cref="RestoreAsync"/>, but restores the last point of a continuous backup at or before a time.</summary>
    /// <returns>The description of that point.</returns>
    /// <exception cref="BackupException">The backup has no such point, or the point is corrupt.</exception>
    /// <exception cref="ClusterRequestException">The cluster did not accept part of the backup.</exception>
    public Task<BackupManifest> RestoreAtAsync(
        IBackupPlace place, DateTimeOffset time, IProgress<BackupProgress>? progress = null, CancellationToken ct = default) =>
        RestoreWithOptionsAsync(place, new RestoreOptions { At = time }, progress, ct);

    /// <summary>Works like <see cref="RestoreAsync"/>, with the given options.</summary>
    /// <returns>The description of the restored point.</returns>
    /// <exception cref="BackupException">The backup has no such point, the point is corrupt, or the result would mix it with another one.</exception>
    /// <exception cref="ClusterRequestException">The cluster did not accept part of the backup.</exception>
    public async Task<BackupManifest> RestoreWithOptionsAsync(
        IBackupPlace place, RestoreOptions options, IProgress<BackupProgress>? progress = null, CancellationToken ct = default)
    {
        await using var plan = await PlanRestoreAsync(place, options, progress: null, ct);
        return await plan.RunAsync(progress, ct);
    }

    /// <summary>Starts the reminders, timers, messages, events and workflows that <see cref="RestoreOptions.Hold"/> has held.</summary>
    /// <returns>False if the cluster has never been restored.</returns>
    /// <exception cref="BackupException">A restore is unfinished.</exception>
    /// <exception cref="ClusterRequestException">A partition is unavailable.</exception>
    public async Task<bool> ReleaseAsync(CancellationToken ct = default) =>
        await (await ReadRestoresAsync(ct)).ReleaseAsync(_caller, ct);

    /// <summary>Lets a new cluster accept calls without a restore, although it has found another cluster's backup.</summary>
    /// <returns>False if the cluster has data or has been restored, so that it does not wait for this decision.</returns>
    /// <exception cref="ClusterRequestException">A partition is unavailable.</exception>
    public async Task<bool> StartEmptyAsync(CancellationToken ct = default) =>
        await (await ReadRestoresAsync(ct)).StartEmptyAsync(_caller, ct);

    /// <summary>
    /// Ends an unfinished restore, so that the cluster accepts calls again. This is a last resort: the data remains partly restored, and a grain's
    /// collections can be incomplete or disagree with its state. The nodes warn until another restore or <c>actorctl backup accept</c>.
    /// </summary>
    /// <returns>False if no restore was unfinished.</returns>
    /// <exception cref="ClusterRequestException">A partition is unavailable.</exception>
    public async Task<bool> AbandonRestoreAsync(CancellationToken ct = default) =>
        await (await ReadRestoresAsync(ct)).AbandonAsync(_caller, ct);

    /// <inheritdoc cref="RestoreState.AcceptAsync"/>
    internal async Task<bool> AcceptAbandonedAsync(CancellationToken ct) =>
        await (await ReadRestoresAsync(ct)).AcceptAsync(_caller, ct);

    /// <summary>Inspects the cluster and verifies the backup, without writing.</summary>
    internal async Task<RestorePlan> PlanRestoreAsync(
        IBackupPlace place, RestoreOptions? options, IProgress<BackupProgress>? progress, CancellationToken ct)
    {
        options ??= new RestoreOptions();

        // The status comes first, because it must not cover a point that is written after this one was chosen.
        var members = await MembersAsync(ct);
        var point = await BackupPoint.OpenAsync(place, options.At, ct);
        var target = RestoreTarget.Of(members, await RestoreState.ReadAsync(_caller, ct), point.Manifest, options, _caller);
        var isOwnArchive = members.ClusterId == point.Manifest.ClusterId && members.Backup?.Place == place.ToString();
        var lacking = options.At - await point.CurrentUntilAsync(isOwnArchive ? members.Backup!.RestorableMs : 0, ct);
        var plan = new RestorePlan(point, target, options, _caller, _leaders.RootOf, _access, _admin) { Lacking = lacking ?? TimeSpan.Zero };
        try
        {
            await plan.PrepareAsync(progress, ct);
            return plan;
        }
        catch (Exception)
        {
            await plan.DisposeAsync();
            throw;
        }
    }

    async Task<RestoreState> ReadRestoresAsync(CancellationToken ct)
    {
        await MembersAsync(ct);
        return await RestoreState.ReadAsync(_caller, ct);
    }

    /// <summary>Waits while a node that has just started responds, because it knows no capability level and would pass for an old cluster.</summary>
    /// <exception cref="BackupException">The cluster is too old.</exception>
    async Task<Protocol.Admin.Members> MembersAsync(CancellationToken ct)
    {
        for (var began = _caller.Time.GetTimestamp(); ; await Task.Delay(PieceImport.Pause, _caller.Time, ct))
        {
            var isLate = _caller.Time.GetElapsedTime(began) > PieceImport.RetryTimeout;
            try
            {
                var members = await _admin.MembersAsync(ct);
                if (members is not { Formed: true, View: > 0 })
                    throw new NotExecutedException(ErrorCode.NotAMember, $"{members.AnsweredBy} has not joined a cluster; retry when it has");
                RestoreTarget.CheckLevel(members, ProtocolLevels.Oldest);
                return members;
            }
            catch (RequestFailedException e) when (!isLate && e.Error is ErrorCode.NotAMember or ErrorCode.DeadlineExceeded)
            {
                ct.ThrowIfCancellationRequested();
            }
        }
    }

    static async Task<BackupPart> CopyAsync(
        BackupCheckpoint cut, PartitionRange partition, IBackupPlace place, ProgressCounter report, CancellationToken ct)
    {
        var part = new BackupPart
        {
            Partition = partition.Partition,
            FirstHash = partition.FirstHash,
            LastHash = partition.LastHash,
            File = $"partition-{partition.Partition:D5}.gz",
        };
        part.Sha256 = await BackupFile.WriteAsync(place, part.File, CompressAsync, ct);
        return part;

        async Task<string> CompressAsync(Stream stream)
        {
            using var sum = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            await using var file = new GZipStream(stream, CompressionLevel.Fastest, leaveOpen: true);
            await foreach (var piece in cut.ReadAsync(partition.Partition, ct))
            {
                sum.AppendData(piece.Span);
                await file.WriteAsync(piece, ct);
                part.Bytes += (ulong)piece.Length;
                report.Add(partition.Partition, piece.Length);
            }

            return Convert.ToHexStringLower(sum.GetHashAndReset());
        }
    }
}
