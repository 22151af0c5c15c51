using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Web.Workflows;
using ActorCluster.Workflows.Wire;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Cli.Workflows;

/// <summary>Calls the grain of one instance. Reading an instance that does not exist throws <see cref="KeyNotFoundException"/>.</summary>
sealed class WorkflowInstance(GrainClient grains, string name, string id)
{
    static readonly JsonFormatter WithDefaults = new(JsonFormatter.Settings.Default.WithFormatDefaultValues(true));
    static readonly TimeSpan RetryWait = TimeSpan.FromSeconds(5);
    static readonly TimeSpan RetryPoll = TimeSpan.FromMilliseconds(50);

    readonly string _kind = WorkflowKinds.KindOf(name);

    public Task SendAsync(IMessage request, string? idempotencyKey, CancellationToken ct) =>
        (idempotencyKey is null ? grains : grains.Once(idempotencyKey)).CallAsync<Empty>(_kind, id, request, ct);

    public async Task<WorkflowView> DescribeAsync(CancellationToken ct)
    {
        var description = await grains.CallAsync<Description>(_kind, id, new DescribeWorkflow(), ct);
        return WorkflowView.Of(id, WithDefaults.Format(description)) is { Exists: true } view ? view : throw Missing();
    }

    /// <summary>Reads the history as of its first page. It starts over if the instance continues as new or is run again meanwhile.</summary>
    public async Task<History> ReadHistoryAsync(CancellationToken ct)
    {
        var history = await ReadAsync(after: 0);
        while (history.Entries.Count < history.State.Entries)
        {
            var page = await ReadAsync(history.Entries.Count);
            var continues = page.Entries.Count > 0 && page.State.RunId == history.State.RunId
                && page.State.Restarts.Equals(history.State.Restarts) && page.State.Retries.Equals(history.State.Retries);
            if (continues) history.Entries.Add(page.Entries.Where(entry => entry.Position <= history.State.Entries));
            else history = await ReadAsync(after: 0);
        }

        return history.Entries.Count > 0 ? history : throw Missing();

        Task<History> ReadAsync(int after) => grains.CallAsync<History>(_kind, id, new ReadHistory { After = after }, ct);
    }

    /// <summary>Reads what the instance waits for, and all pages of its signals.</summary>
    public async Task<Inspection> InspectAsync(CancellationToken ct)
    {
        var inspection = await InspectPageAsync(afterSignal: 0, ct);
        while (inspection.HasMoreSignals)
        {
            var page = await InspectPageAsync(inspection.Signals[^1].Number, ct);
            inspection.Signals.Add(page.Signals);
            inspection.HasMoreSignals = page.HasMoreSignals;
        }

        return inspection.State is { Status: Status.NotStarted, Signals: 0 } ? throw Missing() : inspection;
    }

    public async Task<InstanceState> ExistingStateAsync(CancellationToken ct) =>
        await StateAsync(ct) is var state and not { Status: Status.NotStarted, Signals: 0 } ? state : throw Missing();

    /// <summary>Deletes the instance if it still has the end that the caller has read, and returns whether it did.</summary>
    public async Task<bool> PurgeAsync(string runId, int endPosition, CancellationToken ct) =>
        (await grains.CallAsync<PurgeResult>(_kind, id, new PurgeWorkflow { RunId = runId, EndPosition = endPosition }, ct)).IsPurged;

    /// <summary>Returns why a signal may never be consumed, or null.</summary>
    public async Task<string?> WarningForSignalAsync(string signal, CancellationToken ct)
    {
        if (await StateAsync(ct) is { Status: Status.NotStarted })
            return $"workflow {name}/{id} has not started, so the signal waits for its start. Check the ID.";
        try
        {
            var known = (await InspectPageAsync(afterSignal: long.MaxValue, ct)).SignalNames;
            if (known.Contains(signal, StringComparer.OrdinalIgnoreCase)) return null;
            return $"workflow {name}/{id} is not known to wait for '{signal}', so the signal may stay buffered. "
                + $"Known signals: {string.Join(", ", known.DefaultIfEmpty("none"))}.";
        }
        catch (RequestFailedException e) when (!e.IsTransient)
        {
            // The signal has been sent, so a rejected inspection must not fail the command.
            return null;
        }
    }

    public async Task<string> QueryAsync(SignalWorkflow query, CancellationToken ct) =>
        (await grains.CallAsync<QueryResult>(_kind, id, new QueryWorkflow { Query = query }, ct)).Value;

    public async Task<UpdateView> ReadUpdateAsync(string updateId, bool wait, CancellationToken ct) => UpdateView.Of(
        updateId, WithDefaults.Format(await grains.CallAsync<UpdateState>(_kind, id, new ReadUpdate { Id = updateId, Wait = wait }, ct)));

    /// <summary>Waits until an update has an outcome, the instance is paused or the time is up, and returns the last known state.</summary>
    public async Task<UpdateView> AwaitUpdateAsync(UpdateView update, TimeSpan timeout, CancellationToken ct)
    {
        var started = TimeProvider.System.GetTimestamp();
        try
        {
            while (update is { IsOpen: true, IsPaused: false } && TimeProvider.System.GetElapsedTime(started) < timeout)
                update = await ReadUpdateAsync(update.Id, wait: true, ct);
            return update;
        }
        catch (RequestFailedException e) when (e.IsTransient)
        {
            // The error of the read would claim that the update was not executed.
            return update;
        }
    }

    /// <summary>Retries the instance, and waits briefly until its history has replayed. Returns why it is not running again, or null.</summary>
    public async Task<string?> RetryAsync(CancellationToken ct)
    {
        await SendAsync(new RetryWorkflow(), idempotencyKey: null, ct);
        var started = TimeProvider.System.GetTimestamp();
        try
        {
            InstanceState state;
            while ((state = await StateAsync(ct)) is { Status: Status.Running, Retries: [.., { IsVerified: false }] })
            {
                if (TimeProvider.System.GetElapsedTime(started) > RetryWait) return Unconfirmed("its history has not replayed yet");
                await Task.Delay(RetryPoll, TimeProvider.System, ct);
            }

            return state.Status is Status.Failed or Status.Paused ? $"The instance is {state.Status} after the retry: {state.Reason}" : null;
        }
        catch (RequestFailedException e)
        {
            return Unconfirmed($"its status cannot be read ({e.Message})");
        }

        static string Unconfirmed(string why) => $"The instance has accepted the retry, but {why}. Check it with actorctl workflow show.";
    }

    async Task<InstanceState> StateAsync(CancellationToken ct) => (await grains.CallAsync<Description>(_kind, id, new DescribeWorkflow(), ct)).State;

    Task<Inspection> InspectPageAsync(long afterSignal, CancellationToken ct) =>
        grains.CallAsync<Inspection>(_kind, id, new InspectWorkflow { AfterSignal = afterSignal }, ct);

    KeyNotFoundException Missing() => new($"Workflow {name}/{id} {WorkflowKinds.Missing}.");
}
