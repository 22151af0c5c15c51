using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Web.Workflows;
using ActorCluster.Workflows.Wire;

namespace ActorCluster.Cli.Workflows;

/// <summary>The commands that send a signal, a query or an update to a workflow's code.</summary>
sealed class WorkflowMessageCommands(ActorCtl ctl, WorkflowArguments shared, JsonInput json)
{
    readonly Argument<string> _signal = new("signal") { Description = "name of the signal's type, without its namespace" };
    readonly Argument<string> _query = new("query") { Description = "name of the query's type, without its namespace" };
    readonly Argument<string> _update = new("update") { Description = "name of the update's type, without its namespace" };
    readonly Argument<string> _submitted = new("update-id") { Description = "ID of the update" };
    readonly Option<string?> _key = WorkflowArguments.NonEmpty("--key", "KEY", "correlation key; only a wait with this key receives the signal");
    readonly Option<string?> _updateId = WorkflowArguments.NonEmpty("--update-id", "ID", "an update with this ID runs once (default: a new ID)");

    public Command Signal => json.AddTo(Command("signal", "sends a signal to an instance", SignalAsync, _signal, _key, shared.IdempotencyKey));

    public Command Query => json.AddTo(Command("query", "runs a query, and prints its result", QueryAsync, _query), isOptional: true);

    public Command Update => json.AddTo(
        Command("update", "submits an update, and waits up to --timeout for its result", UpdateAsync, _update, _updateId), isOptional: true);

    public Command UpdateResult =>
        Command("update-result", "waits up to --timeout for the result of an earlier update", ReadUpdateAsync, _submitted);

    async Task<int> SignalAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var instance = shared.InstanceOf(client, parsed);
        var signal = await MessageAsync(_signal, parsed, ct);
        var warning = await instance.WarningForSignalAsync(signal.Name, ct);
        await instance.SendAsync(
            parsed.GetValue(_key) is { } key ? new SignalWithKey { Signal = signal, Key = key } : signal, parsed.GetValue(shared.IdempotencyKey), ct);
        if (warning is not null) await ctl.Errors.WriteLineAsync(Printable.Of($"Warning: {warning}"));
        return ctl.Say(parsed, "Sent the signal.");
    }

    async Task<int> QueryAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var result = await shared.InstanceOf(client, parsed).QueryAsync(await MessageAsync(_query, parsed, ct), ct);
        await ctl.Output.WriteLineAsync(Printable.Of(WorkflowText.Readable(result)));
        return ActorCtl.Done;
    }

    async Task<int> UpdateAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var instance = shared.InstanceOf(client, parsed);
        var update = new UpdateWorkflow { Id = parsed.GetValue(_updateId) ?? UpdateView.NewId(), Update = await MessageAsync(_update, parsed, ct) };
        // This comes first, so that the user has the ID however the command ends.
        if (parsed.GetValue(_updateId) is null) await ctl.Errors.WriteLineAsync($"Update ID: {update.Id}");
        await instance.SendAsync(update, idempotencyKey: null, ct);
        return Print(parsed, await instance.AwaitUpdateAsync(new(update.Id, UpdateProgress.Pending), ctl.TimeoutOf(parsed), ct));
    }

    async Task<int> ReadUpdateAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var instance = shared.InstanceOf(client, parsed);
        var update = await instance.ReadUpdateAsync(parsed.GetRequiredValue(_submitted), wait: false, ct);
        return Print(parsed, await instance.AwaitUpdateAsync(update, ctl.TimeoutOf(parsed), ct));
    }

    int Print(ParseResult parsed, UpdateView update)
    {
        if (ctl.IsJson(parsed)) ctl.Output.WriteLine(Printable.Of(JsonSerializer.Serialize(update, WorkflowView.Json)));
        else if (update.Result is { } result) ctl.Output.WriteLine(Printable.Of(WorkflowText.Readable(result)));
        if (update.Status == UpdateProgress.Completed) return ActorCtl.Done;

        var cause = update.IsPaused ? ", because the instance is paused" : "";
        var open = $"The update '{update.Id}' was submitted and has no outcome yet{cause}. Read it later with actorctl workflow update-result.";
        ctl.Errors.WriteLine(Printable.Of(update.Problem ?? open));
        return ActorCtl.Failed;
    }

    async Task<SignalWorkflow> MessageAsync(Argument<string> type, ParseResult parsed, CancellationToken ct) =>
        new() { Name = parsed.GetRequiredValue(type), Value = await json.ReadAsync(parsed, ct) };

    Command Command(
        string name, string description, Func<ActorClusterClient, ParseResult, CancellationToken, Task<int>> run, params Symbol[] parts) =>
        ctl.Command(name, description, run, [shared.Name, shared.Id, .. parts]);
}
