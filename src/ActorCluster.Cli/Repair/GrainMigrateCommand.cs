using System.CommandLine;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;
using static System.FormattableString;

namespace ActorCluster.Cli.Repair;

/// <summary><c>actorctl grain migrate</c> stores the states of a kind in the application's version, or in an earlier one.</summary>
sealed class GrainMigrateCommand
{
    const int Concurrency = 16;

    static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(10);

    readonly ActorCtl _ctl;
    readonly TimeProvider _time;
    readonly Argument<string> _kind = new("kind") { Description = "kind of the grains" };
    readonly Option<string?> _after = new("--after") { Description = "continue at the position that an earlier run printed", HelpName = "TOKEN" };
    readonly Option<uint?> _to = new("--to")
    {
        Description = "store the kind in this earlier state version from now on, to prepare a rollback",
        HelpName = "VERSION",
    };

    readonly Option<int> _rate = new("--rate")
    {
        Description = "maximum number of grains to migrate per second",
        HelpName = "COUNT",
        DefaultValueFactory = _ => 200,
    };

    public GrainMigrateCommand(ActorCtl ctl, TimeProvider time)
    {
        (_ctl, _time) = (ctl, time);
        _rate.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var text }] && !(int.TryParse(text, provider: null, out var rate) && rate > 0))
                result.AddError("--rate must be at least 1");
        });
        Root = ctl.Command("migrate", "stores the migrated state of each grain that has another state version", RunAsync, _kind, _to, _rate, _after);
    }

    public Command Root { get; }

    async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var (kind, rate, after) = (parsed.GetRequiredValue(_kind), parsed.GetValue(_rate), parsed.GetValue(_after));
        var (listed, migrated, failed, reported) = (0L, 0L, 0L, _time.GetTimestamp());
        var (to, isResumed) = (parsed.GetValue(_to), after is not null);

        // No turn stores a later version after this, so one pass over the grains is enough.
        await client.Repair.KeepVersionAsync(kind, to, ct);

        // The first reply has the application's state version. From then on, a grain that has it needs no request.
        uint? current = null;
        try
        {
            do
            {
                var page = await client.ListGrains(kind).ReadPageAsync(grain => grain, GrainQuery.MaxPageSize, after, ct);
                var others = page.Items.Where(grain => to is null ? current is null || grain.StateVersion < current : grain.StateVersion > to);
                foreach (var batch in others.Chunk(Math.Min(rate, Concurrency)))
                {
                    var pause = Task.Delay(TimeSpan.FromSeconds((double)batch.Length / rate), _time, ct);
                    foreach (var (identity, result, error) in await Task.WhenAll(batch.Select(grain => MigrateAsync(grain.Identity))))
                    {
                        current = result?.StateVersion ?? current;
                        if (result is { WasMigrated: true }) migrated++;
                        if (error is null) continue;
                        failed++;
                        await _ctl.Errors.WriteLineAsync(Printable.Of($"{kind}/{identity}: {error}"));
                    }

                    await pause;
                }

                (after, listed) = (page.Next, listed + page.Items.Count);
                if (after is null || _time.GetElapsedTime(reported) < ProgressInterval) continue;
                await _ctl.Errors.WriteLineAsync(Invariant($"Migrated {migrated:N0} of {listed:N0} grains so far, up to --after {after}"));
                reported = _time.GetTimestamp();
            }
            while (after is not null);
        }
        catch (Exception e) when (e is RequestFailedException or OperationCanceledException && after is not null)
        {
            await _ctl.Errors.WriteLineAsync($"Continue with --after {after}");
            throw;
        }

        var isRollbackSafe = failed == 0 && !isResumed;
        var verdict = to is null ? ""
            : isRollbackSafe ? Invariant($" No state has a version above {to}, and none will get one, so the states are safe for the rollback.")
            : " Do not roll back until a run without --after has succeeded.";
        object json = to is null ? new { grains = listed, migrated, failed } : new { grains = listed, migrated, failed, isRollbackSafe };
        await _ctl.Output.WriteLineAsync(_ctl.IsJson(parsed)
            ? JsonText.Of(json, indented: false)
            : Invariant($"Migrated {migrated:N0} of {listed:N0} grains.{(failed == 0 ? "" : $" {failed:N0} cannot be migrated.")}{verdict}"));
        return failed == 0 ? ActorCtl.Done : ActorCtl.Failed;

        async Task<(string Identity, Protocol.Grains.RepairResult? Result, string? Error)> MigrateAsync(string identity)
        {
            try
            {
                var result = await client.Repair.MigrateAsync(kind, identity, ct);
                return (identity, result, result.StateVersion > to ? "another command has since moved the kind to a later version" : null);
            }
            catch (RequestFailedException e) when (e.Error == ErrorCode.InvalidArgument)
            {
                // One unreadable state must not keep the others from being migrated.
                return (identity, null, e.Message);
            }
        }
    }
}
