using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Workflows;

/// <summary>Validates and executes the requests that change an instance. None of them runs workflow code, so they work whatever it does.</summary>
sealed class InstanceRequests(WorkflowGrain grain)
{
    const int HashBytes = 16;

    InstanceState State => grain.State;

    /// <summary>Checks the name and the value of a signal, a query or an update.</summary>
    public static SignalWorkflow Checked(SignalWorkflow? request, string what)
    {
        if (request is null) throw Rejections.Invalid(what, "it is missing");
        Rejections.Valid("name", () => WorkflowLimits.CheckedName(request.Name));
        Rejections.Valid("value", () => WorkflowLimits.CheckedValue(SignalTypes.JsonOf(request), what));
        var isNull = !request.IsSerialized && Rejections.Valid("value", () => JsonElement.Parse(request.Value)).ValueKind == JsonValueKind.Null;
        return isNull ? throw Rejections.Invalid("value", $"the {what} cannot be null") : request;
    }

    public Empty Start(StartWorkflow start, WorkflowType type, bool isSerialized) => Start(start, new StartWithOptions(), type, isSerialized);

    public Empty Start(StartWithOptions start, WorkflowType type, bool isSerialized)
    {
        if (start.BusinessKey.Length > 0) Rejections.Valid("business key", () => WorkflowLimits.CheckedName(start.BusinessKey, "key"));
        return Start(new StartWorkflow { Input = start.Input }, start, type, isSerialized);
    }

    public void Signal(SignalWorkflow signal) => Buffer(Checked(signal, "signal"), key: "");

    public void Signal(SignalWithKey keyed) =>
        Buffer(Checked(keyed.Signal, "signal"), Rejections.Valid("key", () => WorkflowLimits.CheckedName(keyed.Key, "key")));

    public void RemoveSignal(RemoveSignal remove)
    {
        var found = grain.Inbox.All().FirstOrDefault(signal => signal.Number == remove.Number)
            ?? throw grain.NotFound($"has no buffered signal with the number {remove.Number}");
        grain.Inbox.Remove(found);
        if (State is { Status: Status.NotStarted, Signals: 0 }) grain.DeleteState();
        if (State.Status == Status.NotStarted) return;
        grain.Journal.Append(new Entry { Type = EntryType.SignalRemoved, Kind = OperationKind.Signal, Name = found.Name, Key = found.Signal.Key });
    }

    public void Update(UpdateWorkflow request)
    {
        Rejections.Valid("id", () => WorkflowLimits.CheckedName(request.Id, "ID"));
        Checked(request.Update, "update");
        grain.Updates.Submit(request);
    }

    public void Cancel()
    {
        if (State.Status == Status.NotStarted) throw grain.NotFound();
        if (State.HasEnded) return;
        if (State.CancelPosition > 0 && !grain.Journal.At(State.CancelPosition).StaysCanceled) grain.Lifecycle.ReportIgnoredCancellation();
        if (State.IsCancelRequested) return;
        State.IsCancelRequested = true;
        grain.Wake();
    }

    public void Terminate(TerminateWorkflow terminate)
    {
        if (State is { Status: Status.NotStarted, Signals: 0 }) throw grain.NotFound();
        if (State.HasEnded) return;
        var error = WorkflowError.Of(terminate.Reason.Length > 0 ? terminate.Reason : "It was terminated.");
        if (error.Message.Length < terminate.Reason.Length)
            throw Rejections.Invalid("reason", $"the limit is {WorkflowError.MaxMessageLength} characters");
        grain.UseStorageReserve();
        grain.Lifecycle.End(new Entry { Type = EntryType.Ended, Status = Status.Terminated, Error = error });
        grain.NotifyRunner();
    }

    public void Resume()
    {
        if (State.Status == Status.NotStarted) throw grain.NotFound();
        if (State.HasEnded) throw grain.Conflict($"has ended as {State.Status}; restart it from a step instead");
        if (State.Status == Status.Paused) grain.Lifecycle.Resume();
        else grain.Wake();
    }

    public void Retry()
    {
        if (State.Status == Status.NotStarted) throw grain.NotFound();
        if (State.Status != Status.Failed) throw grain.Conflict($"has the status {State.Status}; only a failed instance can be retried");
        if (State.Retries.Count == WorkflowLimits.Restarts) throw grain.Conflict($"has reached the limit of {WorkflowLimits.Restarts} retries");
        if (grain.Lifecycle.FindCanceledChild() is { } child)
            throw grain.Conflict($"has canceled the {child.Describe()} when it failed; restart it from operation {child.Operation} or earlier");
        grain.Lifecycle.Retry();
    }

    public void Restart(RestartWorkflow restart)
    {
        if (State.Status == Status.NotStarted) throw grain.NotFound();
        if (State.Status == Status.Running) throw grain.Conflict("is running; terminate it before you restart it");
        if (State.Restarts.Count == WorkflowLimits.Restarts) throw grain.Conflict($"has reached the limit of {WorkflowLimits.Restarts} restarts");
        var isByName = restart.Operation == 0;
        if (isByName == (restart.Step.Length == 0)) throw Rejections.Invalid("restart", "specify either a step or an operation");
        var selected = grain.Journal.All()
            .Where(entry => entry.Type == EntryType.Scheduled && !State.Discards(entry))
            .LastOrDefault(entry => isByName ? entry.Name == restart.Step : entry.Operation == restart.Operation);
        grain.Lifecycle.Restart(selected ?? throw grain.Conflict($"has no operation with that {(isByName ? "name" : "number")}; see its history"));
    }

    Empty Start(StartWorkflow start, StartWithOptions options, WorkflowType type, bool isSerialized)
    {
        var input = Rejections.Valid("input", () => WorkflowLimits.CheckedValue(start.Input, "input"));
        if (!isSerialized) input = Rejections.Valid("input", () => type.Input.Normalize(input, "input"));
        var hash = HashOf(input, options.BusinessKey);
        if (options.ReusesId && State.HasEnded) grain.Lifecycle.Reset();
        if (hash == State.InputHash || IsReordered(input, options.BusinessKey, type.Input.Declared)) return new Empty();
        if (State.Status != Status.NotStarted) throw grain.Conflict("already exists with another input or business key; choose another ID");

        State.InputHash = hash;
        State.InputIdentity = InputIdentity.Of(type.Input.Declared, input, options.BusinessKey, hash);
        State.StartedMs = grain.NowMs;
        State.BusinessKey = options.BusinessKey;
        State.HasExpired = false;
        if (start.Ticket is { } ticket) State.Parent = new Parent(InternalRequests.CallingInstance()) { Ticket = ticket };
        var traceParent = State.Parent is null ? Activity.Current?.Id : start.TraceParent;
        var started = new Entry { Type = EntryType.Started, Value = input, TraceParent = traceParent ?? "" };
        started.StaysCanceled = type.StaysCanceled ?? true;
        foreach (var (key, value) in RequestContext.Entries) started.Context.Add(new Pair { Key = key, Value = value });
        grain.Lifecycle.BeginRun(started, type.Version);
        return new Empty();
    }

    static ByteString HashOf(string input, string businessKey) =>
        ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(businessKey.Length == 0 ? input : $"{businessKey}\n{input}")), 0, HashBytes);

    bool IsReordered(string input, string businessKey, System.Type type)
    {
        var identity = State.InputHash.IsEmpty ? 0 : InputIdentity.Of(type, input, businessKey, State.InputHash);
        if (identity == 0) return false;
        if (identity == State.InputIdentity) return true;

        // Release 0.5.0 and earlier have stored no identity, but the journal has the input until the instance continues as new.
        var first = grain.Journal.At(1).Value;
        return HashOf(first, businessKey) == State.InputHash && identity == InputIdentity.Of(type, first, businessKey, State.InputHash);
    }

    void Buffer(SignalWorkflow signal, string key)
    {
        if (State.HasEnded) throw grain.Conflict($"has ended as {State.Status}, so it cannot receive a signal");
        if (State.IsOnlyRemembered)
            throw grain.NotFound("has ended, and its retention has expired or it was purged; start it again before you signal it");
        grain.Inbox.Add(new SignalWorkflow(signal) { TimeMs = grain.NowMs, Key = key });
        if (State.Status == Status.NotStarted) grain.ScheduleForgetting();
        else grain.Wake();
    }
}
