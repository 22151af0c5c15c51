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

    public Task CancelAsync(CancellationToken ct = default) => SendAsync(new CancelWorkflow(), ct);

    public Task TerminateAsync(string reason = "", CancellationToken ct = default) => SendAsync(new TerminateWorkflow { Reason = reason }, ct);

    public Task ResumeAsync(CancellationToken ct = default) => SendAsync(new ResumeWorkflow(), ct);

    public Task RestartAsync(string step, CancellationToken ct = default) => SendAsync(new RestartWorkflow { Step = step }, ct);

    public Task RestartAsync(int operation, CancellationToken ct = default) => SendAsync(new RestartWorkflow { Operation = operation }, ct);

    public async Task<WorkflowInfo> GetInfoAsync(CancellationToken ct = default) => new(name, id, (await DescribeAsync(wait: false, ct)).State);

    /// <summary>It ends where the first page's state does, so a busy instance cannot keep it reading.</summary>
    public async Task<WorkflowHistory> GetHistoryAsync(CancellationToken ct = default)
    {
        var history = await ReadAsync(after: 0);
        while (history.Entries.Count < history.State.Entries)
        {
            var page = await ReadAsync(history.Entries.Count);
            var isReplaced = page.State.RunId != history.State.RunId || !page.State.Restarts.Equals(history.State.Restarts);
            if (isReplaced || page.Entries.Count == 0) history = await ReadAsync(after: 0);
            else history.Entries.Add(page.Entries.Where(entry => entry.Position <= history.State.Entries));
        }

        return new WorkflowHistory(history);

        Task<History> ReadAsync(int after) => grains.CallAsync(WorkflowMethods.Of<ReadHistory, History>(), _kind, id, new() { After = after }, ct);
    }

    Task IWorkflowHandle<TWorkflow>.Start(string input, CancellationToken ct) =>
        grains.CallAsync(WorkflowMethods.Start(WorkflowType.Of(typeof(TWorkflow)).Version), _kind, id, new StartWorkflow { Input = input }, ct);

    async Task<TResult> IWorkflowHandle<TWorkflow>.AwaitResult<TResult>(CancellationToken ct)
    {
        for (var poll = 1; ; poll++)
        {
            var found = await PollAsync(ct);
            var status = found.State.Status;
            if (status == Status.Completed) return Payload.Read<TResult>(found.End);
            if (status == Status.Running || (status == Status.NotStarted && poll < PollsForStart)) continue;
            throw new WorkflowResultException(new WorkflowInfo(name, id, found.State), found.End?.Error);
        }
    }

    async Task<Description> PollAsync(CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await DescribeAsync(wait: true, ct);
            }
            catch (RequestFailedException e) when (e.IsTransient && attempt < FailedPolls)
            {
                ct.ThrowIfCancellationRequested();
            }
        }
    }

    Task<Description> DescribeAsync(bool wait, CancellationToken ct) =>
        grains.CallAsync(WorkflowMethods.Of<DescribeWorkflow, Description>(), _kind, id, new DescribeWorkflow { Wait = wait }, ct);

    Task<Empty> SendAsync<TRequest>(TRequest request, CancellationToken ct) where TRequest : class, IMessage<TRequest>, new() =>
        grains.CallAsync(WorkflowMethods.Of<TRequest, Empty>(), _kind, id, request, ct);
}
