using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Web.Workflows;
using ActorCluster.Workflows.Wire;
using Google.Protobuf;

namespace ActorCluster.Cli.Workflows;

/// <summary><c>actorctl workflow</c> inspects and controls the instances of durable workflows.</summary>
sealed class WorkflowCommands
{
    /// <summary>Writes protobuf's own JSON mapping, which <c>WorkflowHistory.Parse</c> reads.</summary>
    static readonly JsonFormatter Export = new(JsonFormatter.Settings.Default.WithIndentation());

    readonly ActorCtl _ctl;
    readonly WorkflowArguments _shared = new();
    readonly JsonInput _json;
    readonly Argument<long> _number = new("number") { Description = "number of the signal, as \"actorctl workflow inspect\" shows it" };
    readonly Option<string?> _businessKey = WorkflowArguments.NonEmpty("--business-key", "KEY", "key by which lists can find the instance");
    readonly Option<bool> _reuseId = new("--reuse-id") { Description = "replace an instance with this ID that has ended" };
    readonly Option<string?> _reason = new("--reason") { Description = "reason, which the history records", HelpName = "TEXT" };
    readonly Option<string?> _step = new("--step") { Description = "begin at the last operation with this name", HelpName = "NAME" };
    readonly Option<int> _operation = new("--operation") { Description = "begin at the operation with this # in the history", HelpName = "NUMBER" };

    public WorkflowCommands(ActorCtl ctl)
    {
        _ctl = ctl;
        _json = new JsonInput(ctl);
        var (name, id, key) = (_shared.Name, _shared.Id, _shared.IdempotencyKey);
        var messages = new WorkflowMessageCommands(ctl, _shared, _json);
        var restart = Change(
            "restart", "runs a paused or ended instance again from an operation", "Restarted the instance.",
            parsed => new RestartWorkflow { Step = parsed.GetValue(_step) ?? "", Operation = parsed.GetValue(_operation) }, _step, _operation, key);
        restart.Validators.Add(result =>
        {
            if ((result.GetResult(_step) is null) == (result.GetResult(_operation) is null)) result.AddError("Specify either --step or --operation.");
        });
        Root = new Command("workflow", "inspects and controls durable workflows")
        {
            new WorkflowListCommand(ctl).Root,
            ctl.Command("show", "shows an instance's status, and its result or error", ShowAsync, name, id),
            ctl.Command("inspect", "shows what an instance waits for, and its buffered signals", InspectAsync, name, id),
            ctl.Command("history", "prints an instance's history; --json exports it for a replay", HistoryAsync, name, id),
            _json.AddTo(Change("start", "starts an instance with an input", "The instance has started.", StartOfAsync, _businessKey, _reuseId, key)),
            messages.Signal,
            Change(
                "remove-signal", "removes a buffered signal", "Removed the signal.",
                parsed => new RemoveSignal { Number = parsed.GetValue(_number) }, _number),
            messages.Query,
            messages.Update,
            messages.UpdateResult,
            Control(BatchAction.Cancel, "Requested the cancellation.", _ => new CancelWorkflow())
                .Build("cancels instances, whose code can then compensate"),
            Control(BatchAction.Terminate, "The instance has ended.", parsed => new TerminateWorkflow { Reason = parsed.GetValue(_reason) ?? "" })
                .Build("ends instances and their children without running their code", _reason),
            Control(BatchAction.Resume, "Resumed the instance.", _ => new ResumeWorkflow()).Build("resumes paused instances"),
            new WorkflowControlCommand(ctl, BatchAction.Retry, "Retried the failed operations.", (instance, _, ct) => instance.RetryAsync(ct))
                .Build("runs the failed operations of failed instances again"),
            restart,
            new WorkflowPurgeCommand(ctl).Root,
        };
    }

    public Command Root { get; }

    async Task<int> ShowAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var instance = await _shared.InstanceOf(client, parsed).DescribeAsync(ct);
        return Print(_ctl.IsJson(parsed) ? [JsonSerializer.Serialize(instance, WorkflowView.Json)] : WorkflowText.Of(instance));
    }

    async Task<int> InspectAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var inspection = await _shared.InstanceOf(client, parsed).InspectAsync(ct);
        if (!_ctl.IsJson(parsed)) return Print(WorkflowText.Of(inspection));
        await _ctl.Output.WriteLineAsync(Export.Format(inspection));
        return ActorCtl.Done;
    }

    async Task<int> HistoryAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var history = await _shared.InstanceOf(client, parsed).ReadHistoryAsync(ct);
        if (!_ctl.IsJson(parsed)) return Print(history.Entries.Select(WorkflowText.LineOf));
        await _ctl.Output.WriteLineAsync(Export.Format(history));
        return ActorCtl.Done;
    }

    /// <summary>Without an option, this returns the same request as the client library.</summary>
    async Task<IMessage> StartOfAsync(ParseResult parsed, CancellationToken ct)
    {
        var (input, businessKey, reusesId) = (await _json.ReadAsync(parsed, ct), parsed.GetValue(_businessKey), parsed.GetValue(_reuseId));
        return businessKey is null && !reusesId
            ? new StartWorkflow { Input = input }
            : new StartWithOptions { Input = input, BusinessKey = businessKey ?? "", ReusesId = reusesId };
    }

    WorkflowControlCommand Control(BatchAction action, string done, Func<ParseResult, IMessage> request) =>
        new(_ctl, action, done, async (instance, parsed, ct) =>
        {
            await instance.SendAsync(request(parsed), idempotencyKey: null, ct);
            return null;
        });

    Command Change(string name, string description, string done, Func<ParseResult, IMessage> request, params Symbol[] parts) =>
        Change(name, description, done, (parsed, _) => Task.FromResult(request(parsed)), parts);

    Command Change(string name, string description, string done, Func<ParseResult, CancellationToken, Task<IMessage>> request, params Symbol[] parts)
    {
        return _ctl.Command(name, description, RunAsync, [_shared.Name, _shared.Id, .. parts]);

        async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
        {
            await _shared.InstanceOf(client, parsed).SendAsync(await request(parsed, ct), parsed.GetValue(_shared.IdempotencyKey), ct);
            return _ctl.Say(parsed, done);
        }
    }

    int Print(IEnumerable<string> lines)
    {
        foreach (var line in lines) _ctl.Output.WriteLine(Printable.Of(line));
        return ActorCtl.Done;
    }
}
