using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Adds points to a cluster's archive. It has one caller at a time, except for the members that its verifier uses. Invariant: a point is written only
/// after all its data, and only if its number is free, so a writer that was replaced cannot fork or damage the archive.
/// </summary>
/// <param name="archive">The archive.</param>
/// <param name="caller">Calls the cluster's partitions.</param>
/// <param name="clusterId">The cluster that must own the archive.</param>
/// <param name="retention">The age at which a base is renewed.</param>
sealed class ArchiveWriter(Archive archive, PartitionCaller caller, string clusterId, TimeSpan retention)
{
    readonly ChainWriter _chains = new(archive.Place, caller.Time);

    /// <summary>The damage that no point has replaced yet.</summary>
    readonly ConcurrentDictionary<ArchiveLayer, string> _damaged = new();

    /// <summary>The content of the newest point, if it was readable. If that changes, the location was damaged or replaced.</summary>
    volatile ArchivePoint? _lastFile;

    volatile string? _lostFiles;
    volatile bool _isVerified;
    ArchivePoint? _last;
    bool _isAtPoint;

    /// <summary>The files of the loaded point that are encrypted with another key than the current one.</summary>
    HashSet<string> _outdated = [];

    /// <summary>Whether the write of the next point has failed in a way that leaves its outcome unknown.</summary>
    bool _mayHaveWritten;

    (ulong ElapsedMs, long Timestamp) _origin;

    /// <summary>Gets how long a round starts further bases. The rest wait for the next round, so that no node keeps a capture for long.</summary>
    public TimeSpan BaseTime { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Gets the time without a point from which the history shows a gap.</summary>
    public TimeSpan ShortestGap { get; init; } = BackupPoint.LongestGap;

    /// <summary>Gets the source of the application versions that the members run.</summary>
    public Func<IEnumerable<string>> Versions { get; init; } = static () => [];

    /// <summary>Gets the source of the schemas to store with each point. It receives those of the previous point.</summary>
    public Func<IEnumerable<KindSchema>, List<KindSchema>> SchemasAfter { get; init; } = static previous => [.. previous];

    /// <summary>Gets the source of the tokens to store with each point.</summary>
    public Func<AccessList?> Tokens { get; init; } = static () => null;

    /// <summary>Gets or sets whether the cluster has begun an archive at this location, so that it must not begin another.</summary>
    public bool MustExist { get; set; }

    /// <inheritdoc cref="ChainWriter.Progress"/>
    public Action? Progress { get => _chains.Progress; set => _chains.Progress = value; }

    /// <summary>Gets the time up to which the archive has got all writes, or 0. It may have been damaged since.</summary>
    public ulong RestorableMs { get; private set; }

    /// <summary>Gets the newest point, or null if it is unknown or unreadable.</summary>
    public ArchivePoint? Newest => _lastFile;

    /// <summary>Gets whether each layer of the newest point has been read back at some time. Release 0.4.0 did not do that.</summary>
    public bool IsVerified => _isVerified;

    /// <summary>Gets why the newest point cannot be restored, or null.</summary>
    public string? Damage => _lostFiles ?? _damaged.Values.Order(StringComparer.Ordinal).FirstOrDefault();

    /// <summary>Gets the archive's monotonic time, or null until the cluster is known to own the archive.</summary>
    public ulong? ElapsedMs => _last is null ? null : _origin.ElapsedMs + (ulong)caller.Time.GetElapsedTime(_origin.Timestamp).TotalMilliseconds;

    public IEnumerable<ArchiveMark> Marks => _chains.Chains.Select(chain => chain.Mark);

    /// <summary>Has the next round replace a damaged layer. Returns false if the newest point no longer needs it.</summary>
    public bool TryReport(LayerDamage damage)
    {
        if (_lastFile?.Layers().Contains(damage.Layer) != true) return false;
        _damaged[damage.Layer] = damage.Problem;
        return true;
    }

    /// <summary>Notes that all layers of the newest point have been read back.</summary>
    public void NoteVerified() => _isVerified = true;

    /// <summary>Adds a point, unless nothing has changed. After a failure, the next call continues with what has been copied.</summary>
    /// <param name="capability">The capability level of the cluster.</param>
    /// <param name="ct">Cancels the round.</param>
    /// <exception cref="BackupException">No point was added. The location may also throw its own exceptions.</exception>
    public async Task WritePointAsync(uint capability, CancellationToken ct)
    {
        // The location comes first, so that no partition pauses or captures anything during an outage.
        await ClaimAsync(ct);
        if (_last is null || !await IsUnchangedAsync(ct) || await HasWrittenAsync(ct)) await LoadAsync(ct);
        var damaged = _damaged.Keys.ToArray();
        foreach (var layer in damaged) _chains.Drop(layer);
        _isAtPoint &= damaged.Length == 0;
        var renewed = _isAtPoint ? ChainRules.DueForBase(_chains.Chains, ElapsedMs!.Value, retention, _outdated) : [];
        var cut = await ArchiveCheckpoint.TakeAsync(
            caller, partition => renewed.Contains(partition) ? null : _chains.Find(partition)?.Mark, _last!, skipsIdle: _isAtPoint && !HasNews(), ct);
        if (cut.Layers is { } layers)
        {
            _isAtPoint = false;
            try
            {
                await _chains.CopyIncrementsAsync(cut, layers, ct);
                await _chains.CopyBasesAsync(cut, layers, ElapsedMs!.Value, BaseTime, ct);
            }
            finally
            {
                _ = layers.ForgetAsync(); // A node that has stopped responding must not delay the point.
            }

            await CommitAsync(cut, capability, await GapBeforeAsync(cut, damaged, ct), ct);
            foreach (var layer in damaged) _damaged.TryRemove(layer, out _);
        }

        (RestorableMs, _lostFiles) = (cut.TakenMs, null);
    }

    /// <summary>Merges increments within the archive until a time has passed. The next point uses the results.</summary>
    public Task CompactAsync(TimeSpan longest, CancellationToken ct) =>
        _last is null ? Task.CompletedTask : _chains.CompactAsync(longest, damage => _damaged[damage.Layer] = damage.Problem, ct);

    async Task ClaimAsync(CancellationToken ct)
    {
        var mustExist = MustExist || RestorableMs > 0;
        if (await archive.ClaimAsync(clusterId, mustExist, ct) is not { } problem) return;
        if (_lastFile is { } known && await archive.TryRepairOwnerAsync(clusterId, known, ct)) return;
        if (mustExist) _lostFiles = problem;
        throw new BackupException(problem);
    }

    async Task<bool> IsUnchangedAsync(CancellationToken ct)
    {
        if (_lastFile is not { } known) return true;
        var (point, damage) = await archive.ReadAsync(known.Number, ct);
        if (known.Equals(point)) return true;
        _lostFiles = damage ?? $"point {known.Number} was replaced";

        // Whatever has changed the point may have changed the files that its predecessor needs.
        _isVerified = false;
        return false;
    }

    /// <summary>Returns whether a point exists although its write has failed, as when the response was lost.</summary>
    async Task<bool> HasWrittenAsync(CancellationToken ct) =>
        _mayHaveWritten && await archive.Place.ExistsAsync(Archive.NameOf(Archive.PointPrefix, _last!.Number + 1), ct);

    /// <summary>Returns whether a point would differ from the last one even if no partition has changed.</summary>
    bool HasNews() => _last!.IsVerified != _isVerified || !Equals(_last.Tokens, Tokens()) || !Versions().SequenceEqual(_last.History?.Running ?? [])
        || !SchemasAfter(_last.Schemas).SequenceEqual(_last.Schemas);

    async Task LoadAsync(CancellationToken ct)
    {
        (_last, _mayHaveWritten) = (null, false);
        var range = await archive.RangeAsync(ct);
        var newest = range is var (first, last) ? await archive.NewestAsync(first, last, ct) : null;
        if (archive.Place is EncryptedArchive encrypted && newest is not null)
            _outdated = await encrypted.FindOldKeysAsync(newest.Layers().Select(layer => layer.File), ct);
        _isAtPoint = newest is not null && newest.Number == range?.Last;
        if (range is not null && !_isAtPoint) _lostFiles ??= $"{Archive.NameOf(Archive.PointPrefix, range.Value.Last)} cannot be read";

        // Without a point to continue, every layer is new, and so is read back.
        _isVerified = !_isAtPoint || (newest!.IsVerified && _lostFiles is null);
        _lastFile = _isAtPoint ? newest : null;
        _chains.Reset(_lastFile);
        _last = newest ?? new ArchivePoint();
        _last.Number = range?.Last ?? 0;
        _chains.NextPoint = _last.Number + 1;
        _origin = (_last.ElapsedMs, caller.Time.GetTimestamp());
        RestorableMs = _last.TakenMs;
    }

    /// <summary>Returns the period before a new point that cannot be restored, or null.</summary>
    async Task<ArchiveGap?> GapBeforeAsync(ArchiveCheckpoint cut, ArchiveLayer[] damaged, CancellationToken ct)
    {
        if (damaged.Min(layer => Archive.NumberOf(Archive.DataPrefix, layer.File)) is { } firstAffected)
            return new ArchiveGap { FromMs = (await archive.ReadAsync(firstAffected, ct)).Point?.TakenMs ?? 0, ToMs = cut.TakenMs, IsDamage = true };
        var isLate = RestorableMs > 0 && RestorableMs + ShortestGap.TotalMilliseconds < cut.TakenMs;
        return isLate ? new ArchiveGap { FromMs = RestorableMs, ToMs = cut.TakenMs } : null;
    }

    async Task CommitAsync(ArchiveCheckpoint cut, uint capability, ArchiveGap? gap, CancellationToken ct)
    {
        List<ErasureRecord> erasures = [.. cut.Parts.SelectMany(part => part.Reply.Erasures)];
        var point = new ArchivePoint
        {
            Number = _last!.Number + 1,
            TakenMs = cut.TakenMs,
            UnchangedUntilMs = RestorableMs,
            ElapsedMs = ElapsedMs!.Value,
            OrderedFrom = cut.TakenMs < _last.TakenMs ? _last.Number + 1 : _last.OrderedFrom,
            Chains = { cut.Parts.Select(part => new ArchiveChain(_chains.Find(part.Range.Partition)) { Version = part.Reply.Version }) },
            Capability = capability,
            IsVerified = _isVerified,
            WrittenBytes = _chains.WrittenBytes,
            Tokens = Tokens(),
            Schemas = { SchemasAfter(_last.Schemas) },
        };
        point.History = ArchiveTimeline.Next(_last.History, point, gap, [.. Versions()], retention);
        await ArchivedErasures.WriteAsync(archive, _last, point, erasures, caller.DrawNumber(), ct);
        _mayHaveWritten = true;
        var isWritten = await archive.TryWriteAsync(point, ct);
        _mayHaveWritten = false;
        if (!isWritten)
        {
            _last = _lastFile = null;
            throw new BackupException($"another node has written point {point.Number} to {archive.Place}");
        }

        _last = _lastFile = point;
        _chains.Reset(point);
        (_chains.NextPoint, _isAtPoint) = (point.Number + 1, true);
        if (!await IsUnchangedAsync(ct)) throw new BackupException($"{archive.Place} does not return what was just written: {_lostFiles}");
    }
}
