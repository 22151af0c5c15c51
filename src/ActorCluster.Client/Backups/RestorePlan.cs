using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Client.Backups;

/// <summary>A restore that has yet to write. <see cref="PrepareAsync"/> must complete before <see cref="RunAsync"/>.</summary>
sealed class RestorePlan(
    BackupPoint point, RestoreTarget target, RestoreOptions options, PartitionCaller caller, Func<string, uint> rootOf, AccessClient access,
    AdminClient admin)
    : IAsyncDisposable
{
    readonly Restore _restore = new(point.Manifest, rootOf);
    readonly HashSet<ulong> _tables = [];
    ArchivePin? _pin;

    public BackupPoint Point => point;

    public RestoreTarget Target { get; private set; } = target;

    /// <summary>Gets for how long before the requested time the backup may lack writes.</summary>
    public TimeSpan Lacking { get; init; }

    /// <inheritdoc cref="ArchivePin.Problem"/>
    public string? Unprotected => _pin?.Problem;

    public long Keys { get; private set; }

    public long Items { get; private set; }

    /// <inheritdoc cref="Restore.CountMessages"/>
    public (long All, long WithNewIds) Messages { get; private set; }

    /// <summary>Gets the number of grains in the backup, by kind.</summary>
    public SortedDictionary<string, long> Grains { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets the backup's tokens that were not created, because the cluster has their names or their secrets.</summary>
    public List<string> ExistingTokens { get; } = [];

    /// <summary>Reads the whole backup, verifies its checksums and counts its contents.</summary>
    /// <exception cref="BackupException">The backup is corrupt, or the restore would not give what was requested.</exception>
    public async Task PrepareAsync(IProgress<BackupProgress>? progress, CancellationToken ct)
    {
        if (Lacking > BackupPoint.LongestGap)
            throw new BackupException($"the backup may lack the last {(long)Lacking.TotalSeconds} s before that time; "
                + $"to accept that, restore its point at {BackupPoint.Format(point.Time)}");
        if (options.Tokens && point.Tokens is null)
            throw new BackupException("the backup has no tokens; only a continuous one with BackupTokens has");
        _pin = await point.PinAsync(caller.Time, ct);
        await point.ForEachPieceAsync((part, piece) =>
        {
            _restore.Note(part.Partition, piece, Count, Count);
            Keys += piece.Items.Count;
        }, progress, ct);
        Target = await Target.RefreshAsync(caller, ct);
        Messages = _restore.CountMessages();

        // The receivers that the backup lacks would keep the effects of the first delivery, and a message that is still pending would be doubled.
        if (Messages.All > 0 && !options.Redeliver && Target.WhyMessagesRepeat(point.Manifest.ClusterId) is { } reason)
            throw new BackupException($"{reason}, so the backup's {Messages.All} pending message(s) could take effect twice; "
                + "add --replace to delete all data first, or --redeliver to accept that");
    }

    public async Task<BackupManifest> RunAsync(IProgress<BackupProgress>? progress, CancellationToken ct)
    {
        var import = new PieceImport(caller, Target.FirstStep);
        var erasure = Target.Replaces ? new Erasure { DroppedTables = { Target.State.Tables.Except(_tables).Order() } } : null;
        await _restore.BeginAsync(import, erasure, ct);
        await RestoreSplits.RunAsync(admin, point.Manifest.Parts, caller.Time, ct);
        await new RestoreRounds(point, _restore, import, progress).RunAsync(Target.Lanes, ct);
        foreach (var token in options.Tokens ? point.Tokens!.Tokens : [])
            if (!await access.TryRestoreAsync(token, ct)) ExistingTokens.Add(token.Name);

        // Every grain has its state now, so messages and reminders may run.
        await import.SendLastAsync(Restore.Deliveries(Target.Holds), ct);
        return new BackupManifest(point.Manifest) { MessagesWithNewIds = (ulong)Messages.WithNewIds };
    }

    public ValueTask DisposeAsync() => _pin?.DisposeAsync() ?? ValueTask.CompletedTask;

    void Count(TableRows tables)
    {
        Items += tables.Rows.Count(row => row.Key is [Restore.ItemRow, ..]);
        _tables.UnionWith(tables.Rows.Select(row => TableRowIds.TableOf(row.Key.Span, row.Value)).OfType<ulong>());
    }

    void Count(GrainStates states)
    {
        foreach (var grain in states.Grains) Grains[grain.Kind] = Grains.GetValueOrDefault(grain.Kind) + 1;
    }
}
