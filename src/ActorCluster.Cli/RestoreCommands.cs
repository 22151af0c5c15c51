using System.CommandLine;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;

namespace ActorCluster.Cli;

/// <summary>The subcommands of <c>actorctl backup</c> that change a cluster.</summary>
sealed class RestoreCommands(ActorCtl ctl, BackupPlaces places, Argument<string> place, Option<string> at)
{
    readonly Option<bool> _yes = new("--yes") { Description = "change the cluster's data without confirmation" };
    readonly Option<bool> _replace = new("--replace") { Description = "delete all data of the cluster first, so that it equals the backup" };
    readonly Option<bool> _hold = new("--hold") { Description = "hold reminders, timers, messages, events and workflows until 'backup release'" };
    readonly Option<bool> _redeliver = new("--redeliver") { Description = "deliver pending messages that may have taken effect here already" };
    readonly Option<bool> _tokens = new("--tokens") { Description = "also create the tokens of a continuous backup with BackupTokens" };

    public Command[] Create(ClusterCommand command) =>
    [
        command(
            "restore",
            "restores a backup into a new cluster of any size, or resumes a restore; existing data with the same keys is overwritten",
            RestoreAsync, place, at, places.Key, _replace, _redeliver, _hold, _tokens, _yes),
        command("release", "starts the reminders, timers, messages, events and workflows that a restore has held", ReleaseAsync),
        command("start-empty", "lets a new cluster that waits for a backup or a restore accept calls without restored data", StartEmptyAsync, _yes),
        command("abandon", "ends a restore that cannot be resumed; the cluster then accepts calls with inconsistent data", AbandonAsync, _yes),
        command("accept", "ends the warning about an abandoned restore, after you have checked or repaired its data", AcceptAsync),
    ];

    async Task<int> RestoreAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var options = new RestoreOptions
        {
            At = parsed.GetValue(at) is { } text ? PointInTime.Parse(text, TimeProvider.System.GetUtcNow()) : null,
            Replace = parsed.GetValue(_replace),
            Redeliver = parsed.GetValue(_redeliver),
            Hold = parsed.GetValue(_hold),
            Tokens = parsed.GetValue(_tokens),
        };
        var (backup, output) = (places.Open(parsed.GetRequiredValue(place), parsed), new BackupOutput(ctl, parsed));
        await using var plan = await output.WithProgressAsync(progress => client.Backups.PlanRestoreAsync(backup, options, progress, ct));
        if (!await RestoreConfirmation.ConfirmAsync(ctl, plan, parsed.GetValue(_yes), ct)) return ActorCtl.Failed;
        try
        {
            await output.ShowAsync("was restored", progress => plan.RunAsync(progress, ct));
        }
        catch (Exception e) when (e is not RequestFailedException { Error: ErrorCode.Conflict })
        {
            // After a conflict, the cluster belongs to another restore, which this advice would overwrite.
            await ctl.Errors.WriteLineAsync("The restore is incomplete, and the cluster rejects calls until it is resumed.");
            await ctl.Errors.WriteLineAsync($"To resume, run it again with --at {PointInTime.Format(plan.Point.Time)}");
            throw;
        }

        foreach (var name in plan.ExistingTokens) await ctl.Errors.WriteLineAsync($"The cluster keeps its own token '{Printable.Of(name)}'.");
        if (plan.Target.Holds) await ctl.Errors.WriteLineAsync("Deliveries are held. To start them, run: actorctl backup release");
        return ActorCtl.Done;
    }

    async Task<int> ReleaseAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var released = await client.Backups.ReleaseAsync(ct);
        var text = released ? "No deliveries are held anymore." : "The cluster has never been restored, so no deliveries are held.";
        return await new BackupOutput(ctl, parsed).ShowAsync(new { released }, text);
    }

    async Task<int> StartEmptyAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        if (!parsed.GetValue(_yes))
        {
            await ctl.Errors.WriteLineAsync("Callers will find none of the other cluster's data. If that is intended, add --yes.");
            return ActorCtl.Failed;
        }

        var started = await client.Backups.StartEmptyAsync(ct);
        var text = started ? "The cluster accepts calls without restored data." : "Nothing has changed: the cluster has data, or has been restored.";
        return await new BackupOutput(ctl, parsed).ShowAsync(new { started }, text);
    }

    async Task<int> AbandonAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        if (!await RestoreConfirmation.ConfirmAbandonAsync(ctl, parsed.GetValue(_yes))) return ActorCtl.Failed;
        var abandoned = await client.Backups.AbandonRestoreAsync(ct);
        var text = abandoned ? "The restore was abandoned. Only a complete restore makes the data consistent." : "No restore is unfinished.";
        return await new BackupOutput(ctl, parsed).ShowAsync(new { abandoned }, text);
    }

    async Task<int> AcceptAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var accepted = await client.Backups.AcceptAbandonedAsync(ct);
        var text = accepted ? "The nodes no longer warn about the abandoned restore." : "The last restore was not abandoned.";
        return await new BackupOutput(ctl, parsed).ShowAsync(new { accepted }, text);
    }
}
