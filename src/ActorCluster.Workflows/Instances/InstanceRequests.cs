using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActorCluster.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Workflows;

/// <summary>Validates and executes the requests to an instance. None of them runs workflow code, so they work whatever that code does.</summary>
sealed class InstanceRequests(WorkflowGrain grain)
{
    const int HashBytes = 16;

    InstanceState State => grain.State;

    public Empty Start(StartWorkflow start, WorkflowType type, bool isSerialized)
    {
        var input = Valid("input", () => WorkflowLimits.CheckedValue(start.Input, "input"));
        if (!isSerialized) input = Valid("input", () => type.Input.Normalize(input, "input"));
        var hash = ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(input)), 0, HashBytes);
        if (hash == State.InputHash) return new Empty();
        if (State.Status != Status.NotStarted) throw Rejection("already exists with another input; choose another ID");

        State.InputHash = hash;
        State.StartedMs = grain.NowMs;
        if (start.Ticket is { } ticket) State.Parent = new Parent(CallingInstance()) { Ticket = ticket };
        var traceParent = State.Parent is null ? Activity.Current?.Id : start.TraceParent;
        var started = new Entry { Type = EntryType.Started, Value = input, TraceParent = traceParent ?? "" };
        foreach (var (key, value) in RequestContext.Entries) started.Context.Add(new Pair { Key = key, Value = value });
        grain.Lifecycle.BeginRun(started, type.Version);
        return new Empty();
    }

    public void Signal(SignalWorkflow signal)
    {
        Valid("name", () => WorkflowLimits.CheckedName(signal.Name));
        Valid("value", () => WorkflowLimits.CheckedValue(SignalTypes.JsonOf(signal), "signal"));
        if (!signal.IsSerialized && Valid("value", () => JsonElement.Parse(signal.Value)).ValueKind == JsonValueKind.Null)
            throw new GrainRefusedException("invalid value: a signal cannot be null");
        if (State.HasEnded) throw Rejection($"has ended as {State.Status}, so it cannot receive a signal");
        grain.Inbox.Add(new SignalWorkflow(signal) { TimeMs = grain.NowMs });
        grain.Wake();
    }

    public void Cancel()
    {
        if (State.Status == Status.NotStarted) throw NotFound();
        if (State.HasEnded || State.IsCancelRequested) return;
        State.IsCancelRequested = true;
        grain.Wake();
    }

    public void Terminate(TerminateWorkflow terminate)
    {
        if (State is { Status: Status.NotStarted, Signals: 0 }) throw NotFound();
        if (State.HasEnded) return;
        var error = WorkflowError.Of(terminate.Reason.Length > 0 ? terminate.Reason : "It was terminated.");
        if (error.Message.Length < terminate.Reason.Length)
            throw new GrainRefusedException($"invalid reason: the limit is {WorkflowError.MaxMessageLength} characters");
        grain.Lifecycle.End(new Entry { Type = EntryType.Ended, Status = Status.Terminated, Error = error });
        grain.NotifyRunner();
    }

    public void Resume()
    {
        if (State.Status == Status.NotStarted) throw NotFound();
        if (State.HasEnded) throw Rejection($"has ended as {State.Status}; restart it from a step instead");
        if (State.Status == Status.Paused) grain.Lifecycle.Resume();
        else grain.Wake();
    }

    public void Restart(RestartWorkflow restart)
    {
        if (State.Status == Status.NotStarted) throw NotFound();
        if (State.Status == Status.Running) throw Rejection("is running; terminate it before you restart it");
        if (State.Restarts.Count == WorkflowLimits.Restarts) throw Rejection($"has reached the limit of {WorkflowLimits.Restarts} restarts");
        var isByName = restart.Operation == 0;
        if (isByName == (restart.Step.Length == 0)) throw new GrainRefusedException("specify either a step or an operation");
        for (var position = State.Entries; position > 0; position--)
        {
            var entry = grain.Journal.At(position);
            var isSelected = isByName ? entry.Name == restart.Step : entry.Operation == restart.Operation;
            if (entry.Type != EntryType.Scheduled || !isSelected || State.Discards(entry)) continue;
            grain.Lifecycle.Restart(entry);
            return;
        }

        throw Rejection($"has no operation with that {(isByName ? "name" : "number")}; see its history");
    }

    public void Settle(SettleOperation settle)
    {
        CallingInstance();
        if (grain.Journal.TrySettle(settle.Ticket, settle.Outcome)) grain.Wake();
        else if (settle.Outcome.Kind == OperationKind.Call) throw Rejection("no longer waits for this call"); // This aborts its transaction.
        else ForgetIfExpired();
    }

    public void Stop(StopOperations range)
    {
        CallingInstance();
        grain.Journal.Stop(range);
        ForgetIfExpired();
    }

    public IMessage ReadHistory(ReadHistory read)
    {
        if (read.After < 0) throw new GrainRefusedException($"invalid after: {read.After}; expected at least 0");
        var entries = grain.Journal.PageAfter(read.After);
        foreach (var entry in entries)
        {
            entry.IsDiscarded = State.Discards(entry);
            entry.Context.Clear();
        }

        return new History { Workflow = grain.Name, Id = grain.Identity, State = State.WithoutJournal(), Entries = { entries } };
    }

    static Parent CallingInstance() => Turn.Current?.Caller is { } caller && WorkflowType.NameOf(caller.Kind) is { } workflow
        ? new Parent { Workflow = workflow, Id = caller.Identity }
        : throw new GrainRefusedException("only a workflow can send this request");

    static T Valid<T>(string field, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e)
        {
            throw new GrainRefusedException($"invalid {field}: {WorkflowError.Of(e.Message).Message}");
        }
    }

    /// <summary>A late message would otherwise store an empty instance.</summary>
    void ForgetIfExpired()
    {
        if (State is { Status: Status.NotStarted, Signals: 0 }) grain.DeleteState();
    }

    GrainRefusedException NotFound() => Rejection("has not started, or its retention has expired");

    GrainRefusedException Rejection(string problem) => new($"workflow {grain.Name}/{grain.Identity} {problem}");
}
