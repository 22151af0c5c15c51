using System.CommandLine;
using System.CommandLine.Parsing;
using ActorCluster.Calls;
using ActorCluster.Calls.Queries;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Web.Workflows;

namespace ActorCluster.Cli.Rewinds;

/// <summary><c>actorctl grain restore</c> rewinds selected grains of the live cluster.</summary>
sealed class GrainRestoreCommand
{
    readonly ActorCtl _ctl;
    readonly BackupPlaces _places;
    readonly Argument<string> _kind = new("kind") { Description = "kind of the grains" };
    readonly Argument<string[]> _identities = new("identity") { Description = "identities of the grains", Arity = ArgumentArity.ZeroOrMore };
    readonly Option<string> _at = new("--at") { Description = PointInTime.Description, HelpName = "TIME", Required = true };
    readonly Option<string?> _from = new("--from") { Description = "the backup; by default, the cluster's BackupTo", HelpName = "PLACE" };
    readonly Option<string?> _prefix = new("--prefix") { Description = "select the identities that start with this text", HelpName = "TEXT" };
    readonly Option<string?> _filter = new("--filter") { Description = "select by conditions on the current state", HelpName = "FILTER" };
    readonly Option<bool> _all = new("--all") { Description = "select every grain of the kind" };
    readonly Option<bool> _deleted = new("--deleted") { Description = "also restore the grains that were deleted since, by any version" };
    readonly Option<bool> _reminders = new("--reminders") { Description = "also restore reminders, as for workflows; overdue ones fire again" };
    readonly Option<bool> _dryRun = new("--dry-run") { Description = "show the differences, but write nothing" };
    readonly Option<bool> _yes = new("--yes") { Description = "use another cluster's backup without confirmation" };
    readonly Option<bool> _allowWaiting = new("--allow-waiting")
    {
        Description = "also rewind workflows that then wait for a signal or a child that they have already consumed",
    };

    readonly Option<string[]> _changedBy = new("--changed-by")
    {
        Description = "select the grains that this application version changed since, unless another one changed them too; repeatable",
        HelpName = "VERSION",
    };

    public GrainRestoreCommand(ActorCtl ctl)
    {
        (_ctl, _places) = (ctl, new BackupPlaces(ctl));
        Root = ctl.Command(
            "restore", "rewinds selected grains to their state at a time, while the cluster runs", RunAsync,
            _kind, _identities, _at, _changedBy, _prefix, _filter, _all, _deleted, _reminders, _allowWaiting, _from, _places.Key, _dryRun, _yes);
        Root.Validators.Add(CheckSelection);
    }

    public Command Root { get; }

    /// <summary>An empty value selects nothing, so that an unset shell variable cannot rewind a whole kind.</summary>
    void CheckSelection(CommandResult result)
    {
        var selectsMany = HasValue(_prefix) || HasValue(_filter) || IsSet(_all);
        if (HasValue(_identities) && selectsMany) result.AddError("identities cannot be combined with --prefix, --filter or --all");
        else if (!HasValue(_identities) && !HasValue(_changedBy) && !selectsMany)
            result.AddError("select grains by their identities, or with --changed-by, --prefix, --filter or --all");
        else if (HasValue(_filter) && IsSet(_deleted)) result.AddError("--filter cannot select deleted grains, which have no state");

        bool IsSet(Option<bool> flag) => result.GetValue(flag);

        bool HasValue(Symbol symbol) => result.GetResult(symbol.Name)?.Tokens.Any(token => !string.IsNullOrWhiteSpace(token.Value)) == true;
    }

    /// <summary>These built-in kinds are in the middle of exchanges with other grains, which a rewind would not undo.</summary>
    static string? WhyUnsafe(string kind) => kind switch
    {
        TopicShards.Kind or TopicShards.CatalogKind =>
            "keyed topics would lose events and reuse their positions. To deliver events again, run actorctl topics rewind.",
        "topic" => "its topics would lose events and subscribers, and reuse their positions. Rewind the subscribers' kinds instead.",
        "workflows-limit" => "the steps that wait for a limit would wait forever. Rewind the workflows instead, and their limits follow.",
        _ => null,
    };

    async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var request = RequestOf(parsed);
        if (WhyUnsafe(request.Kind) is { } reason) throw new BackupException($"The kind '{request.Kind}' cannot be rewound, because {reason}");
        request = request with { IsWorkflow = await IsWorkflowAsync(client, request.Kind, ct) };
        var members = await client.Admin.MembersAsync(ct);
        RestoreTarget.CheckLevel(members, ProtocolLevels.Oldest);
        var from = parsed.GetValue(_from) ?? members.Backup?.Place
            ?? throw new BackupException("The cluster has no continuous backup (BackupTo). Specify a backup with --from.");
        var point = await BackupPoint.OpenAsync(_places.Open(from, parsed), request.At, ct);
        await _ctl.Errors.WriteLineAsync($"The last point of the backup up to that time is {PointInTime.Format(point.Time)}.");
        var restorableMs = from == members.Backup?.Place ? members.Backup.RestorableMs : 0;
        await CheckGapAsync(request, point, request.At - await point.CurrentUntilAsync(restorableMs, ct));

        if (point.Manifest.ClusterId != members.ClusterId) request = request with { OtherCluster = point.Manifest.ClusterId };
        if (!await OtherCluster.ConfirmAsync(_ctl, request, members.ClusterId, parsed.GetValue(_yes), ct)) return ActorCtl.Failed;

        await using var pin = await point.PinAsync(TimeProvider.System, ct);
        if (pin?.Problem is { } why) await _ctl.Errors.WriteLineAsync(Printable.Of($"Retention may delete this point meanwhile: {why}"));

        using var selection = new RewindSelection(client, request, ct);
        await selection.ExamineAsync(point);
        var completesRewind = request.RestoresReminders && selection.Writers.Contains(ChangeNames.Rewind);
        if (!await CheckVersionsAsync(request, selection.Writers) && !request.RestoresDeleted && !completesRewind) return ActorCtl.Failed;
        await _ctl.Errors.WriteLineAsync($"{selection.Count} grain(s) are selected.");
        var report = new RewindReport(_ctl, request, _ctl.IsJson(parsed));
        await new GrainRewind(client, point, request, report, ct).RunAsync(selection);
        return report.Complete(point.Time);
    }

    /// <summary>With <c>--changed-by</c>, another version's change within the gap is a conflict, so no gap is too long.</summary>
    async Task CheckGapAsync(RewindRequest request, BackupPoint point, TimeSpan gap)
    {
        if (gap < TimeSpan.FromSeconds(1)) return;
        var loss = $"The backup lacks the last {(long)gap.TotalSeconds} s before that time. A rewound grain also loses its changes of those seconds.";
        if (gap > BackupPoint.LongestGap && request.ChangedBy.Count == 0)
            throw new BackupException($"{loss} To accept that, use --at {PointInTime.Format(point.Time)}");
        await _ctl.Errors.WriteLineAsync(loss);
    }

    /// <summary>Reports the versions that may be mistyped, and returns false if that applies to all of them.</summary>
    async Task<bool> CheckVersionsAsync(RewindRequest request, IReadOnlySet<string> writers)
    {
        var unseen = request.ChangedBy.Where(version => !writers.Contains(version)).ToList();
        if (unseen.Count == 0) return true;
        foreach (var version in unseen)
            await _ctl.Errors.WriteLineAsync(Printable.Of($"The selected grains have no change by version '{version}' since that time."));
        if (writers.Count > 0) await _ctl.Errors.WriteLineAsync(Printable.Of($"They have changes by {string.Join(", ", writers)}."));
        return unseen.Count < request.ChangedBy.Count;
    }

    /// <summary>Only a kind that is named like a workflow needs the report of the deployment.</summary>
    static async Task<bool> IsWorkflowAsync(ActorClusterClient client, string kind, CancellationToken ct) =>
        kind.StartsWith(WorkflowKinds.KindOf(""), StringComparison.Ordinal)
        && WorkflowKinds.NamesIn(await client.Admin.DeploymentAsync(ct: ct)).Any(name => WorkflowKinds.KindOf(name) == kind);

    RewindRequest RequestOf(ParseResult parsed) =>
        new(parsed.GetRequiredValue(_kind), PointInTime.Parse(parsed.GetRequiredValue(_at), TimeProvider.System.GetUtcNow()))
        {
            Identities = parsed.GetValue(_identities) ?? [],
            Prefix = parsed.GetValue(_prefix) ?? "",
            Filter = parsed.GetValue(_filter) ?? "",
            ChangedBy = parsed.GetValue(_changedBy) ?? [],
            RestoresReminders = parsed.GetValue(_reminders),
            RestoresDeleted = parsed.GetValue(_deleted),
            AllowsWaiting = parsed.GetValue(_allowWaiting),
            IsDryRun = parsed.GetValue(_dryRun),
        };
}
