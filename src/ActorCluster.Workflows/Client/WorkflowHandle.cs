using ActorCluster.Protocol;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Workflows;

/// <summary>Calls the grain of an instance. Its awaits keep their context, because the caller may be a grain.</summary>
sealed class WorkflowHandle<TWorkflow>(IGrainCaller grains, string name, string id) : IWorkflowHandle<TWorkflow> where TWorkflow : Workflow
{
    /// <summary>A start that a grain has sent may still be on its way, but a wrong ID must not be awaited forever.</summary>
    const int PollsForStart = 20;

    /// <summary>Each failed poll has already been retried until its deadline.</summary>
    const int FailedPolls = 12;

    readonly string _kind = WorkflowType.KindOf(name);

    public string Name => name;

    public string Id => id;

    public Task SignalAsync(object signal, CancellationToken ct = default) => SendAsync(SignalTypes.Write(signal), ct);

    public Task SignalKeyAsync(string key, object signal, CancellationToken ct = default) =>
        SendAsync(new SignalWithKey { Signal = SignalTypes.Write(signal), Key = WorkflowLimits.CheckedName(key, nameof(key)) }, ct);

    public Task RemoveSignalAsync(long number, CancellationToken ct = default) => SendAsync(new RemoveSignal { Number = number }, ct);

    public async Task<TResult> QueryAsync<TResult>(IWorkflowQuery<TResult> query, CancellationToken ct = default)
    {
        var reply = await CallAsync<QueryWorkflow, QueryResult>(new QueryWorkflow { Query = SignalTypes.Write(query, "query") }, ct);
        return (TResult)Payload.Of(typeof(TResult)).Read(reply.Value)!;
    }

    public async Task<TResult> UpdateAsync<TResult>(IWorkflowUpdate<TResult> update, string? id = null, CancellationToken ct = default)
    {
        var updateId = WorkflowLimits.CheckedName(id ?? Guid.NewGuid().ToString("N"), nameof(id));
        await SendAsync(new UpdateWorkflow { Id = updateId, Update = SignalTypes.Write(update, "update") }, ct);
        while (true)
        {
            var state = await PollAsync<ReadUpdate, UpdateState>(new ReadUpdate { Id = updateId, Wait = true }, ct);
            if (state.Status == UpdateStatus.Completed) return (TResult)Payload.Of(typeof(TResult)).Read(state.Value)!;
            if (!state.IsInProgress) throw new WorkflowUpdateException(updateId, state);
        }
    }

    public Task RetryAsync(CancellationToken ct = default) => SendAsync(new RetryWorkflow(), ct);

    public async Task<WorkflowInspection> InspectAsync(CancellationToken ct = default)
    {
        var found = await CallAsync<InspectWorkflow, Inspection>(new InspectWorkflow(), ct);
        for (var page = found; page.HasMoreSignals && found.Signals[^1].Number < found.State.LastSignal;)
        {
            page = await CallAsync<InspectWorkflow, Inspection>(new InspectWorkflow { AfterSignal = found.Signals[^1].Number }, ct);
            found.Signals.Add(page.Signals);
        }

        return new WorkflowInspection(new WorkflowInfo(name, id, found.State), found);
    }

    public Task CancelAsync(CancellationToken ct = default) => SendAsync(new CancelWorkflow(), ct);

    public Task TerminateAsync(string reason = "", CancellationToken ct = default) => SendAsync(new TerminateWorkflow { Reason = reason }, ct);

    public Task ResumeAsync(CancellationToken ct = default) => SendAsync(new ResumeWorkflow(), ct);

    public Task RestartAsync(string step, CancellationToken ct = default) => SendAsync(new RestartWorkflow { Step = step }, ct);

    public Task RestartAsync(int operation, CancellationToken ct = default) => SendAsync(new RestartWorkflow { Operation = operation }, ct);

    public async Task<WorkflowInfo> GetInfoAsync(CancellationToken ct = default) =>
        new(name, id, (await CallAsync<DescribeWorkflow, Description>(new DescribeWorkflow(), ct)).State);

    /// <summary>It ends where the first page's state does, so a busy instance cannot keep it reading.</summary>
    public async Task<WorkflowHistory> GetHistoryAsync(CancellationToken ct = default)
    {
        var history = await ReadAsync(after: 0);
        while (history.Entries.Count < history.State.Entries)
        {
            var page = await ReadAsync(history.Entries.Count);
            var isReplaced = page.State.RunId != history.State.RunId || !page.State.Restarts.Equals(history.State.Restarts)
                || !page.State.Retries.Equals(history.State.Retries);
            if (isReplaced || page.Entries.Count == 0) history = await ReadAsync(after: 0);
            else history.Entries.Add(page.Entries.Where(entry => entry.Position <= history.State.Entries));
        }

        return new WorkflowHistory(history);

        Task<History> ReadAsync(int after) => CallAsync<ReadHistory, History>(new ReadHistory { After = after }, ct);
    }

    public Task StartCoreAsync<TInput>(TInput input, StartOptions? options = null, CancellationToken ct = default)
    {
        var json = Payload.Write(input, "input");
        var version = WorkflowType.Of(typeof(TWorkflow)).Version;
        if (options is null) return grains.CallAsync(WorkflowMethods.Start(version), _kind, id, new StartWorkflow { Input = json }, ct);
        var start = new StartWithOptions { Input = json, BusinessKey = options.BusinessKey ?? "", ReusesId = options.ReusesId };
        return grains.CallAsync(WorkflowMethods.StartWithOptions(version), _kind, id, start, ct);
    }

    public async Task<TResult> GetResultCoreAsync<TResult>(CancellationToken ct = default)
    {
        for (var poll = 1; ; poll++)
        {
            var found = await PollAsync<DescribeWorkflow, Description>(new DescribeWorkflow { Wait = true }, ct);
            var status = found.State.Status;
            if (status == Status.Completed) return Payload.Read<TResult>(found.End);
            if (status == Status.Running || (status == Status.NotStarted && poll < PollsForStart)) continue;
            throw new WorkflowResultException(new WorkflowInfo(name, id, found.State), found.End?.Error);
        }
    }

    async Task<TReply> PollAsync<TRequest, TReply>(TRequest request, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TReply : class, IMessage<TReply>, new()
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await CallAsync<TRequest, TReply>(request, ct);
            }
            catch (RequestFailedException e) when (e.IsTransient && attempt < FailedPolls)
            {
                ct.ThrowIfCancellationRequested();
            }
        }
    }

    Task<TReply> CallAsync<TRequest, TReply>(TRequest request, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TReply : class, IMessage<TReply>, new() =>
        grains.CallAsync(WorkflowMethods.Of<TRequest, TReply>(), _kind, id, request, ct);

    Task<Empty> SendAsync<TRequest>(TRequest request, CancellationToken ct) where TRequest : class, IMessage<TRequest>, new() =>
        CallAsync<TRequest, Empty>(request, ct);
}
