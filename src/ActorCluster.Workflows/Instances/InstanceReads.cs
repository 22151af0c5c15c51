using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Workflows;

/// <summary>Serves the read-only requests to an instance.</summary>
sealed class InstanceReads(WorkflowGrain grain)
{
    const int PageItems = 100;

    /// <summary>Each of these waits takes about half a second.</summary>
    const int WaitsForSignals = 10;

    InstanceState State => grain.State;

    bool HasStopped => State.HasEnded || State.Status == Status.Paused;

    public async Task<IMessage> DescribeAsync(DescribeWorkflow describe)
    {
        if (describe.Wait && !HasStopped)
        {
            // The flag saves parsing the state after every commit.
            await grain.WaitForRunnerAsync(() => grain.MayHaveStopped && HasStopped);
            if (State.HasEnded) grain.DeactivateOnIdle();
        }

        return Shown(new Description { State = State.WithoutJournal(), End = State.HasEnded ? grain.Journal.At(State.EndPosition) : null });
    }

    public IMessage ReadHistory(ReadHistory read)
    {
        if (read.After < 0) throw Rejections.Invalid("after", $"{read.After}; expected at least 0");
        var entries = grain.Journal.PageAfter(read.After);
        foreach (var entry in entries)
        {
            entry.IsDiscarded = State.Discards(entry);
            entry.Context.Clear();
        }

        return Shown(new History { Workflow = grain.Name, Id = grain.Identity, State = State.WithoutJournal(), Entries = { entries } });
    }

    public async Task<IMessage> ReadUpdateAsync(ReadUpdate read)
    {
        Rejections.Valid("id", () => WorkflowLimits.CheckedName(read.Id, "ID"));
        if (read.Wait) await grain.WaitForRunnerAsync(() => !grain.Updates.Read(read.Id).IsInProgress);
        return Shown(grain.Updates.Read(read.Id));
    }

    /// <summary>A query gets a replay of its own, so it sees only what has committed, and cannot disturb the runner.</summary>
    public async Task<IMessage> QueryAsync(QueryWorkflow request, CancellationToken ct)
    {
        var query = InstanceRequests.Checked(request.Query, "query");
        if (State.Status == Status.NotStarted) throw grain.NotFound();
        var code = grain.Code ?? throw grain.Conflict($"has version {State.Version}, which its node lacks; deploy that version, or retry later");
        await WaitForEarlierSignalsAsync();
        if (State.Status == Status.Paused) throw grain.Conflict($"is paused, so it cannot serve a query: {Shown(State.Reason)}");
        using var slot = await grain.Host.Queries.AcquireAsync(grain.Name, ct);
        var scope = new ExecutionScope(grain, code);
        try
        {
            var execution = new Execution(code.Type, scope.CreateWorkflow, grain.Identity, State.Clone(), NullLogger.Instance)
            {
                MaxBlockingTime = grain.Host.Options.MaxBlockingTime,
                IsStrict = grain.Host.IsStrict,
            };
            foreach (var entry in grain.Journal.All()) execution.Apply(entry);
            if (execution.Fault is { } fault) throw grain.Conflict($"cannot be replayed for a query: {Shown(fault)}");
            return new QueryResult { Value = Rejections.Valid("query", () => execution.Query(query)) };
        }
        finally
        {
            await scope.ReleaseAsync();
        }
    }

    public IMessage Inspect(InspectWorkflow request)
    {
        var open = new SortedDictionary<int, OpenOperation>();
        var names = new SortedSet<string>(grain.Versions.SelectMany(code => SignalTypes.AwaitedBy(code.Type.Class)), StringComparer.Ordinal);
        foreach (var entry in grain.Journal.All().Where(entry => !State.Discards(entry)))
        {
            if (entry.Kind == OperationKind.Signal) names.Add(entry.Name);
            if (entry.Type == EntryType.Scheduled) open[entry.Operation] = new OpenOperation { Scheduled = new Entry(entry) { Value = "" } };
            else if (entry.IsOutcome) open.Remove(entry.Operation);
            else if (open.TryGetValue(entry.Operation, out var operation))
                operation.Last = entry.Type is EntryType.AttemptFailed or EntryType.PermitRequested ? entry : null;
        }

        if (State.HasEnded) open.Clear();
        var waiting = PageOf(open.Values.Select(WithCheckpoint));
        var later = grain.Inbox.All().Where(signal => signal.Number > request.AfterSignal).OrderBy(signal => signal.Number).ToList();
        var signals = PageOf(later.Select(signal => signal.ToMessage()));
        return Shown(new Inspection
        {
            State = State.WithoutJournal(),
            Waiting = { waiting },
            WaitingCount = open.Count,
            Signals = { signals },
            HasMoreSignals = signals.Count < later.Count,
            SignalNames = { names },
        });
    }

    static IMessage Shown(IMessage reply) => WorkflowGrain.IsForReader ? ReaderViews.Of(reply) : reply;

    static string Shown(string error) => WorkflowGrain.IsForReader ? ReaderViews.Hidden : error;

    static List<T> PageOf<T>(IEnumerable<T> items) where T : IMessage
    {
        var page = new List<T>();
        var bytes = 0;
        foreach (var item in items.Take(PageItems).TakeWhile(_ => bytes < WorkflowLimits.BatchBytes))
        {
            page.Add(item);
            bytes += item.CalculateSize();
        }

        return page;
    }

    OpenOperation WithCheckpoint(OpenOperation operation) => new(operation) { Checkpoint = grain.Checkpoints.Of(operation.Scheduled.Position) };

    async Task WaitForEarlierSignalsAsync()
    {
        var sent = State.LastSignal;
        for (var wait = 0; wait < WaitsForSignals; wait++)
        {
            if (await grain.WaitForRunnerAsync(() => State.OfferedSignal >= sent || State.RunnerEpoch.Length == 0)) return;
        }

        throw grain.Conflict("has not yet seen the signals that precede the query, because its node is busy; retry later");
    }
}
