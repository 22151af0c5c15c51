using System.Security.Cryptography;
using ActorCluster.Grains;
using Google.Protobuf;

namespace ActorCluster.Workflows;

/// <summary>The updates that wait for the code, and the outcomes of the latest ones. They outlast <c>ContinueAsNew</c>. Only turns use it.</summary>
/// <param name="grain">The instance.</param>
/// <param name="requests">The updates that the code has not seen, by numbers that they share with signals.</param>
/// <param name="states">The state of each update, by its ID.</param>
/// <param name="finished">The IDs that have an outcome, from the oldest.</param>
sealed class UpdateStore(
    WorkflowGrain grain,
    DurableDictionary<long, UpdateWorkflow> requests,
    DurableDictionary<string, UpdateState> states,
    DurableQueue<string> finished)
{
    const int HashBytes = 16;

    public static Error Unfinished => WorkflowError.Of("The run has ended before the update's handler. What the handler has done is not undone.");

    static Error Suspended => WorkflowError.Of(
        $"{Unfinished.Message} A retry or a restart of the instance can continue the handler, so send the update again only with the same ID.");

    static Error Discarded => WorkflowError.Of("A restart has discarded the update. To apply it again, send it with a new ID.");

    public Pending? Oldest => State.PendingUpdates == 0 ? null : requests.Select(row => new Pending(row.Key, row.Value.Clone())).First();

    InstanceState State => grain.State;

    public void Submit(UpdateWorkflow request)
    {
        var hash = ByteString.CopyFrom(SHA256.HashData(request.ToByteArray()), 0, HashBytes);
        if (states.TryGetValue(request.Id, out var known))
        {
            if (known.Hash != hash) throw grain.Conflict("already has another update with that ID");
            return;
        }

        if (State.Status == Status.NotStarted) throw grain.NotFound();
        if (State.Status != Status.Running) throw grain.Conflict($"has the status {State.Status}, so it cannot receive an update");
        if (State.PendingUpdates == WorkflowLimits.PendingUpdates)
            throw grain.Conflict($"has {State.PendingUpdates} updates that wait for its code, which is the limit; retry later");
        State.PendingUpdates++;
        requests.Add(++State.LastSignal, new UpdateWorkflow(request) { Update = { TimeMs = grain.NowMs } });
        states.Add(request.Id, new UpdateState { Status = UpdateStatus.Pending, Hash = hash });
        grain.Wake();
    }

    public UpdateState Read(string id)
    {
        if (!states.TryGetValue(id, out var stored)) return new UpdateState();
        if (stored.Status == UpdateStatus.Running && State.HasEnded) return new UpdateState { Status = UpdateStatus.Failed, Error = Suspended };
        return new UpdateState(stored) { Hash = ByteString.Empty, IsPaused = State.Status == Status.Paused };
    }

    /// <summary>Takes an update from the queue, because the code has accepted it or because of a reason to reject it.</summary>
    public void Remove(Pending update, Error? rejection)
    {
        requests.Remove(update.Number);
        State.PendingUpdates--;
        if (rejection is null) states[update.Request.Id].Status = UpdateStatus.Running;
        else Finish(update.Request.Id, new UpdateState { Status = UpdateStatus.Rejected, Error = rejection.Clone() });
    }

    public void RejectPending()
    {
        while (Oldest is { } update) Remove(update, WorkflowError.Of("The workflow has ended before it saw the update."));
    }

    /// <summary>After a restart, a handler can end a second time, but its caller has the first outcome.</summary>
    public void Record(Entry outcome)
    {
        if (!states.TryGetValue(outcome.Key, out var known) || known.Status != UpdateStatus.Running) return;
        var status = outcome.Type == EntryType.OperationCompleted ? UpdateStatus.Completed : UpdateStatus.Failed;
        Finish(outcome.Key, new UpdateState { Status = status, Value = outcome.Value, Error = outcome.Error?.Clone() });
    }

    /// <summary>Fails the updates that a restart from a position discards. Their callers would wait forever, or get an outdated success.</summary>
    public void FailFrom(int position)
    {
        var discarded = grain.Journal.All().Skip(position - 1).Where(entry => entry is { Type: EntryType.Scheduled, Kind: OperationKind.Update });
        foreach (var id in discarded.Select(update => update.Key).ToList())
        {
            if (!states.TryGetValue(id, out var known)) continue;
            var failed = new UpdateState { Status = UpdateStatus.Failed, Error = Discarded, Hash = known.Hash };
            if (known.Status == UpdateStatus.Running) Finish(id, failed);
            if (known.Status != UpdateStatus.Completed) continue;
            State.UpdateBytes += failed.CalculateSize() - known.CalculateSize();
            states[id] = failed;
        }
    }

    public void Clear()
    {
        requests.Clear();
        states.Clear();
        finished.Clear();
    }

    void Finish(string id, UpdateState outcome)
    {
        outcome.Hash = states[id].Hash;
        states[id] = outcome;
        finished.Enqueue(id);
        State.UpdateBytes += outcome.CalculateSize();
        while (finished.Count > WorkflowLimits.KeptUpdates || State.UpdateBytes > WorkflowLimits.KeptUpdateBytes)
        {
            var oldest = finished.Dequeue();
            State.UpdateBytes -= states[oldest].CalculateSize();
            states.Remove(oldest);
        }
    }

    public sealed record Pending(long Number, UpdateWorkflow Request);
}
