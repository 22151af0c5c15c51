using ActorCluster.Client.Backups;
using ActorCluster.Protocol;

namespace ActorCluster.Cli;

/// <summary>States what a restore will overwrite, and gets the operator's confirmation.</summary>
static class RestoreConfirmation
{
    /// <returns>Whether the restore may write.</returns>
    public static async Task<bool> ConfirmAsync(ActorCtl ctl, RestorePlan plan, bool isConfirmed, CancellationToken ct)
    {
        if (plan.Target.Resumes) await ctl.Errors.WriteLineAsync($"Resuming the interrupted restore to {PointInTime.Format(plan.Point.Time)}.");
        if (plan.Lacking >= TimeSpan.FromSeconds(1))
            await ctl.Errors.WriteLineAsync($"The backup may lack the last {(long)plan.Lacking.TotalSeconds} s before that time.");
        if (plan.Unprotected is { } why) await ctl.Errors.WriteLineAsync(Printable.Of($"Retention may delete this point meanwhile: {why}"));
        if (plan.Messages.All > 0) await ctl.Errors.WriteLineAsync(DescribeMessages(plan.Messages.All, plan.Messages.WithNewIds));
        if (!plan.Target.HasData || plan.Target.HasOnlyLeftovers) return true;
        foreach (var line in Describe(plan)) await ctl.Errors.WriteLineAsync(line);
        if (isConfirmed) return true;
        if (!ctl.CanPrompt)
        {
            // Existing scripts restore manual backups without a flag.
            if (plan is { Point.IsContinuous: false, Target.Replaces: false } or { Target.Resumes: true }) return true;
            await ctl.Errors.WriteLineAsync("Nothing was restored. Add --yes to overwrite this data.");
            return false;
        }

        await ctl.Errors.WriteAsync("Type 'yes' to continue: ");
        // A read from the console blocks and ignores cancellation.
        var reply = await Task.Run(ctl.Input!.ReadLine, ct).WaitAsync(ct);
        if (string.Equals(reply?.Trim(), "yes", StringComparison.OrdinalIgnoreCase)) return true;
        await ctl.Errors.WriteLineAsync("Nothing was restored.");
        return false;
    }

    /// <returns>Whether the restore may be abandoned.</returns>
    public static async Task<bool> ConfirmAbandonAsync(ActorCtl ctl, bool isConfirmed)
    {
        if (isConfirmed) return true;
        await ctl.Errors.WriteLineAsync("An abandoned restore leaves inconsistent data: collections can be incomplete or disagree with their grain.");
        await ctl.Errors.WriteLineAsync("Resume the restore, or restore another point with --replace. If neither is possible, add --yes.");
        return false;
    }

    static string DescribeMessages(long all, long withNewIds) =>
        $"{all} pending message(s) will be delivered. {withNewIds} of them get a new Turn.Id and new values of Turn.NewGuid, so an external system "
        + "cannot recognize their retries. In transactions and in the grains that a handler calls, Turn.NewGuid differs for all of them.";

    static IEnumerable<string> Describe(RestorePlan plan)
    {
        var target = plan.Target;
        var source = target.ClusterId == plan.Point.Manifest.ClusterId ? ", from which the backup was taken," : "";
        yield return $"Cluster {target.ClusterId}{source} {(target.FirstStep is null ? "may have" : "has")} data. "
            + $"The restore {(target.Replaces ? "deletes all of it, and writes" : "overwrites")} the following with their state of "
            + $"{PointInTime.Format(plan.Point.Time)}:";
        yield return $"  {plan.Keys} key(s)";
        yield return $"  {plan.Items} table item(s)";
        foreach (var (kind, count) in plan.Grains) yield return $"  {count} grain(s) of kind '{Printable.Of(kind)}'";
        yield return "Their later changes are lost, and messages that were pending then are delivered.";
        if (!target.Replaces) yield return "All other data stays, including the messages that are pending now. --replace deletes it.";
        if (target.FirstStep is not null) yield return "The cluster rejects all calls until the restore has ended.";
        if (target is { Resumes: false, State: { IsFinished: false, Latest: var other } })
            yield return $"Another restore was interrupted. To resume it instead, use its backup with --at {BackupPoint.Format(other.TakenMs)}";
    }
}
