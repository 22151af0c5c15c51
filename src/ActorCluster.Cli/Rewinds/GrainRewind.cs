using ActorCluster.Calls.Transfer;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Cli.Rewinds;

/// <summary>Returns grains to their state in a backup, as an import in which each write is conditional on the version that was examined.</summary>
sealed class GrainRewind(ActorClusterClient client, BackupPoint point, RewindRequest request, RewindReport report, CancellationToken ct)
{
    /// <summary>The grains that are looked up together, so that they share the reads of the archive's blocks.</summary>
    const int GrainsPerLookup = 10_000;

    readonly TransferCalls _calls = client.Transfer.CallsFor(request.Kind);
    readonly WorkflowWaits _waits = new(client.Grains, request, ct);
    readonly List<(TransferGrain Grain, RewindOutcome Outcome)> _window = [];
    int _windowBytes;
    long _selected;
    uint _commandId;

    public async Task RunAsync(RewindSelection selection)
    {
        _selected = selection.Count;
        _commandId = (uint)_calls.NewId();
        _calls.RewindsToMs = (ulong)point.Time.ToUnixTimeMilliseconds();
        foreach (var batch in selection.Read().Chunk(GrainsPerLookup))
        {
            var open = batch.DistinctBy(grain => grain.Identity).ToDictionary(grain => grain.Identity, StringComparer.Ordinal);
            await foreach (var earlier in point.ReadGrainsAsync(request.Kind, [.. open.Keys], ct))
                if (open.Remove(earlier.State.Identity, out var live)) await AddAsync(live, earlier);
            foreach (var live in open.Values) await AddAsync(live, earlier: null);
            await FlushAsync();
        }

        if (report.LeftAlone > 0 && _calls.RewindNote.Length > 0) await AuditIncompleteAsync(selection.Read().First().Identity);
    }

    /// <summary>The cluster audits only writes, so the totals accompany one whose condition cannot hold.</summary>
    async Task AuditIncompleteAsync(string identity)
    {
        _calls.RewindOutcome = $"incomplete: {report.Totals}";
        var unwritable = new TransferGrain { Identity = identity, IfVersion = long.MaxValue, Rewind = new() { Deletes = true } };
        await _calls.ImportAsync([unwritable], replaces: false, writes: !request.IsDryRun, ct);
    }

    async Task AddAsync(FoundGrain live, ArchivedGrain? earlier)
    {
        var outcome = await _waits.CheckAsync(await DecideAsync(live, earlier?.State), earlier?.State);
        var grain = ImportOf(live, earlier?.State);
        var pieces = earlier is null ? AsyncEnumerable.Empty<TransferCollection>() : ArchivedCollections.ReadAsync(earlier, ct);
        if (request.IsDryRun && (outcome.Writes || outcome.Status == RewindStatus.Conflict))
        {
            var differences = await new GrainComparison(_calls, ct).CompareAsync(grain, earlier?.State.Reminders ?? [], pieces);
            outcome = outcome with { Differences = differences };
        }

        if (!outcome.Writes)
        {
            report.Add(outcome);
            return;
        }

        await using var rest = pieces.GetAsyncEnumerator(ct);
        while (await rest.MoveNextAsync())
        {
            grain.Collections.Add(rest.Current);
            if (TransferSizes.Of(grain) <= TransferLimits.BatchBytes) continue;
            Report(outcome, await ImportLargeAsync(grain, rest));
            return;
        }

        _window.Add((grain, outcome));
        _windowBytes += TransferSizes.Of(grain);
        if (_windowBytes >= TransferLimits.WindowBytes) await FlushAsync();
    }

    async ValueTask<RewindOutcome> DecideAsync(FoundGrain live, GrainState? earlier)
    {
        var outcome = RewindRules.Decide(request, live, earlier);
        if (outcome.Writes && point.IsErased(request.Kind, live.Identity))
            return outcome with { Status = RewindStatus.Conflict, Reason = "it was erased and created again" };
        if (outcome.Status != RewindStatus.Unchanged || earlier is null || RewindRules.EarlierRewind(request, live) is not { } rewind) return outcome;
        var current = await _calls.ReadAsync(new ExportPart { Identity = live.Identity }, ct);
        return RewindRules.DecideReminders(request, rewind, current.Grains.SingleOrDefault() ?? new(), earlier);
    }

    TransferGrain ImportOf(FoundGrain live, GrainState? earlier)
    {
        var rewind = new Rewind { Deletes = earlier is null, KeepsReminders = earlier is not null && !request.RestoresReminders };
        rewind.LastChange = live.Changes.FirstOrDefault()?.Version ?? 0;
        var grain = new TransferGrain { Identity = live.Identity, IfVersion = live.Version, Rewind = rewind };
        if (earlier is null) return grain;
        grain.StateBytes = earlier.State;
        grain.StateVersion = earlier.StateVersion;
        grain.Changes.Add(RewindRules.ChangesOf(earlier.Changes, earlier.Version));
        if (request.RestoresReminders) grain.Reminders.Add(earlier.Reminders);
        return grain;
    }

    async Task<ImportVerdict> ImportLargeAsync(TransferGrain first, IAsyncEnumerator<TransferCollection> rest)
    {
        NoteOnce([first.Identity]);
        var part = 0u;
        var import = new LargeGrainImport(_calls, NextPartAsync, new() { DryRun = request.IsDryRun }, ct);
        return (await import.RunAsync(PartOf(first))).Verdict;

        async ValueTask<GrainLine?> NextPartAsync() => await rest.MoveNextAsync() ? PartOf(new() { Collections = { rest.Current } }) : null;

        GrainLine PartOf(TransferGrain grain) => new(++part, grain, part, HasMore: true);
    }

    async Task FlushAsync()
    {
        if (_window.Count == 0) return;
        NoteOnce(_window.Select(next => next.Grain.Identity));
        var verdicts = await _calls.ImportAsync(_window.ConvertAll(next => next.Grain), replaces: false, writes: !request.IsDryRun, ct);
        foreach (var (next, verdict) in _window.Zip(verdicts)) Report(next.Outcome, verdict);
        _window.Clear();
        _windowBytes = 0;
    }

    /// <summary>All batches have the same note, so a rewind of any size is one entry of the audit log.</summary>
    void NoteOnce(IEnumerable<string> identities)
    {
        if (_calls.RewindNote.Length == 0) _calls.RewindNote = RewindNote.Of(_commandId, request, identities, _selected);
    }

    void Report(RewindOutcome planned, ImportVerdict verdict) => report.Add(verdict.Status switch
    {
        ImportStatus.Created or ImportStatus.Replaced => verdict.Message.Length > 0 ? planned with { Reason = verdict.Message } : planned,
        ImportStatus.Changed => planned with { Status = RewindStatus.Conflict, Reason = "it was written during the rewind" },
        _ => planned with { Status = RewindStatus.Rejected, Reason = verdict.Message },
    });
}
