using ActorCluster.Calls.Queries;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Features.Indexes;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using static ActorCluster.Protocol.Grains.GrainQuerySpec.Types;

namespace ActorCluster.Grains.Features.Queries;

/// <summary>
/// Serves the share of a query that some partitions have, each from a linearizable snapshot of any replica. A snapshot is read outside the replica's
/// actor, so a query delays no write. The link has checked the caller's rights. This class is thread-safe.
/// </summary>
sealed class QueryService(NodeContext node, GrainKinds kinds, KindHosts hosts, DirectoryIndex directory, IGrainLocks locks, IndexService indexes)
{
    const int MaxBatch = 512;

    /// <summary>The number of partitions of one request that are read concurrently. Each can hold one state beyond its share of the bytes.</summary>
    const int ConcurrentPartitions = 4;

    readonly RequestDispatcher _dispatcher = new(node.State, node.Deadlines);

    public void Serve()
    {
        _dispatcher.Register(
            node.Links.Handlers,
            LinkMessage.ContentOneofCase.GrainQueryRequest,
            (_, message) => ExecuteAsync(message.GrainQueryRequest, RequestDispatcher.TimeLeft(message)),
            reply => new LinkMessage { GrainQueryReply = reply },
            reply => reply.Failure,
            forClients: true);
        node.Links.Handlers.Answer(LinkMessage.ContentOneofCase.EvaluateStates, (_, message) => new(EvaluateHereAsync(message.EvaluateStates)));
    }

    Task<LinkMessage> EvaluateHereAsync(EvaluateStates request)
    {
        // A caller on this node must not continue on one of the few threads that run grains. A simulation has no other thread.
        var options = node.Scheduler.Continuations;
        var evaluation = new Task<LinkMessage>(() => new() { GrainQueryReply = StateEvaluator.Evaluate(kinds, request) }, options);
        node.Scheduler.Schedule(() => evaluation.RunSynchronously(TaskScheduler.Default));
        return evaluation;
    }

    static Failure? Check(GrainQueryRequest request) => request switch
    {
        { Query: null } or { Slice: null } => QueryRules.Invalid("query or slice is missing"),
        _ when request.Slice.FirstHash > request.Slice.LastHash => QueryRules.Invalid("first_hash is greater than last_hash"),
        { MaxBytes: 0 or > QueryRules.MaxPageBytes } =>
            QueryRules.Invalid($"max_bytes is {request.MaxBytes}; expected 1 to {QueryRules.MaxPageBytes}"),
        _ => QueryRules.Check(request.Query) ?? QueryRequests.CheckOthers(request),
    };

    async ValueTask<GrainQueryReply> ExecuteAsync(GrainQueryRequest request, TimeSpan timeLeft)
    {
        if (Check(request) is { } invalid) return Fail(invalid);

        // The reply must arrive in time even if one of the other partitions is slow.
        var halfTime = _dispatcher.Deadline(node.Options.RequestTimeout / 2, timeLeft / 2);
        var (reply, plan) = await ReadPartitionAsync(request, _dispatcher.Deadline(node.Options.RequestTimeout, timeLeft));
        if (reply.Failure is not null || request.PageLimit == 0) return reply;
        var allowance = QueryRequests.AllowanceOf(request, static _ => true);
        reply = QueryMerge.Fit([reply], request, allowance);
        return request.OtherPartitions.Count == 0 ? reply : await AddOthersAsync(request, reply, plan, allowance, halfTime);
    }

    /// <summary>Merges the other partitions of a request into the reply of the first one, and leaves out those that fail.</summary>
    async ValueTask<GrainQueryReply> AddOthersAsync(
        GrainQueryRequest request, GrainQueryReply reply, QueryPlan? plan, long allowance, CancellationToken deadline)
    {
        using var snapshots = new PartitionSnapshots(request, plan?.Index, node.Scheduler.Continuations);
        if (plan is not null) await snapshots.CaptureAsync(_dispatcher, deadline);
        var (included, reads) = (new bool[request.OtherPartitions.Count], new List<Task<GrainQueryReply?>>());
        for (var other = 0; other < included.Length && !deadline.IsCancellationRequested; reads.Clear())
        {
            // Whether an unknown kind is stored depends on rows outside the plan's range.
            var probe = plan is not null && reply.KnowsKind ? new RangeProbe(plan, request, reply) : null;
            for (; other < included.Length && reads.Count < ConcurrentPartitions; other++)
            {
                if (snapshots[other] is { } rows && probe?.MayMatch(rows) == false) included[other] = true;
                else reads.Add(ReadOtherAsync(other));
            }

            if (reads.Count > 0) reply = QueryMerge.Fit([reply, .. (await Task.WhenAll(reads)).OfType<GrainQueryReply>()], request, allowance);
        }

        reply.IncludesOthers.AddRange(included);
        return reply;

        async Task<GrainQueryReply?> ReadOtherAsync(int other)
        {
            var part = QueryRequests.ForOther(request, other);
            part.Slice.Index = reply.Index;
            var (read, _) = await (snapshots[other] is { } rows ? ReadRowsAsync(part, rows, deadline) : ReadPartitionAsync(part, deadline));
            included[other] = read.Failure is null;
            return included[other] ? read : null;
        }
    }

    /// <returns>The reply, and its plan if it lists or counts stored grains.</returns>
    async ValueTask<(GrainQueryReply Reply, QueryPlan? Plan)> ReadPartitionAsync(GrainQueryRequest request, CancellationToken deadline)
    {
        // Only the leader knows the activations.
        var admission = _dispatcher.Admit(RequestTarget.OfId(request.Partition), anyReplica: !ActiveGrainPage.IsRequested(request.Query));
        if (admission.IsRejected) return (Fail(admission.Failure), null);
        var hashes = new HashRange(request.Slice.FirstHash, request.Slice.LastHash);
        // The partition's own log decides what it owns, because every map may be behind a split.
        var (rows, failure) = await locks.ReadCommittedAsync(
            admission.Replica, request.Query.Kind, hashes.Last,
            machine => machine.Place.Range.Contains(hashes.First) ? machine.Part<GrainStatePart>().CaptureRows() : null, deadline);
        using (rows)
        {
            if (rows is not null) return await ReadRowsAsync(request, rows, deadline);
        }

        failure ??= Failures.NotExecuted(ErrorCode.WrongPartition, $"partition {request.Partition} does not own the hashes {hashes}");
        return (Fail(failure), null);
    }

    async ValueTask<(GrainQueryReply Reply, QueryPlan? Plan)> ReadRowsAsync(GrainQueryRequest request, IRowView rows, CancellationToken deadline)
    {
        var (kind, hashes) = (request.Query.Kind, new HashRange(request.Slice.FirstHash, request.Slice.LastHash));
        var listsActive = ActiveGrainPage.IsRequested(request.Query);
        GrainQueryReply reply;
        QueryPlan? plan = null;
        if (listsActive) reply = ActiveGrainPage.Of(request, directory.IdentitiesOf(kind), rows);
        else if (request.Query.Operation == Operation.Indexes) reply = new() { Indexes = { indexes.StatusOf(rows, hashes, kind) } };
        else (reply, plan) = await RunBestPlanAsync(request, rows, hashes, deadline);
        var all = QueryPlan.RowsOf(kind, "");
        reply.KnowsKind = hosts.IsKnown(kind) || (listsActive && hosts.IsPlain(kind)) || rows.HasAny(all.From, all.To);
        return (reply, plan);
    }

    /// <summary>Runs the first plan whose index is complete. If there is none, the failure says why the best index cannot be used.</summary>
    async ValueTask<(GrainQueryReply, QueryPlan?)> RunBestPlanAsync(
        GrainQueryRequest request, IRowReader rows, HashRange hashes, CancellationToken deadline)
    {
        List<QueryPlan> plans;
        ChangeFilter? changes;
        try
        {
            var query = request.Query.Clone();
            changes = ChangeFilter.TakeFrom(query);
            plans = QueryPlan.AllOf(query, indexes.DefinitionsOf(rows, request.Query.Kind));
        }
        catch (FormatException e)
        {
            return (Fail(QueryRules.Invalid(e.Message)), null);
        }

        Failure? first = null;
        foreach (var plan in plans.Where(plan => !request.Slice.HasIndex || plan.Id == request.Slice.Index))
        {
            var (index, failure) = plan.Index is null ? default : await indexes.OpenAsync(rows, hashes, plan.Index, deadline);
            first ??= failure;
            if (failure is not null) continue;
            using var candidates = new CandidateReader(rows, request, plan, index) { Changes = changes };
            return (await CollectAsync(request, plan, candidates, deadline), plan);
        }

        first ??= Failures.NotExecuted(ErrorCode.Conflict, "the index that this query was reading has changed; start the query again");
        return (Fail(first), null);
    }

    async ValueTask<GrainQueryReply> CollectAsync(GrainQueryRequest request, QueryPlan plan, CandidateReader candidates, CancellationToken deadline)
    {
        var (query, reply) = (request.Query, new GrainQueryReply { Index = plan.Id });
        var isCount = query.Operation == Operation.Count;
        var (size, bytes, isFull) = (isCount ? MaxBatch : (int)query.Limit, 0L, false);
        if (isCount && !candidates.NeedsStates) reply.Count = candidates.Count();
        do
        {
            IReadOnlyList<FoundGrain> matches = candidates.Read(size, request.MaxBytes);
            // A filter is evaluated even without candidates, so that a misspelled property is an error whatever the data is.
            if (plan.Residual.Count > 0 || (candidates.NeedsStates && matches.Count > 0))
            {
                var evaluated = await EvaluateAsync(query, plan, matches, deadline);
                if (evaluated.Failure is not null) return evaluated;
                matches = evaluated.Grains;
            }

            (reply.Examined, reply.StoppedAt, size) = (candidates.Examined, candidates.StoppedAt, Math.Min(4 * size, MaxBatch));
            if (isCount) reply.Count += (ulong)matches.Count;
            else Add(matches);
        }
        while (!isFull && candidates.CanRead);
        return reply;

        void Add(IReadOnlyList<FoundGrain> matches)
        {
            var taken = 0;
            for (; taken < matches.Count && !isFull; taken++)
            {
                reply.Grains.Add(matches[taken]);
                bytes += matches[taken].CalculateSize();
                isFull = reply.Grains.Count == query.Limit || bytes >= request.MaxBytes;
            }

            if (taken < matches.Count) reply.StoppedAt = reply.Grains[^1].Position;
        }
    }

    async ValueTask<GrainQueryReply> EvaluateAsync(GrainQuerySpec query, QueryPlan plan, IReadOnlyList<FoundGrain> batch, CancellationToken deadline)
    {
        var request = new EvaluateStates
        {
            Query = new()
            {
                Kind = query.Kind,
                Conditions = { plan.Residual },
                StateForm = query.StateForm,
                EnumNames = query.EnumNames,
                ForReader = query.ForReader,
                MessageType = query.MessageType,
                ClassName = query.ClassName,
                ClassFullName = query.ClassFullName,
                ClassMembers = { query.ClassMembers },
            },
            Grains = { batch },
        };
        var newest = batch.Select(grain => grain.StateVersion).DefaultIfEmpty().Max();
        var message = new LinkMessage { EvaluateStates = request };
        var timeout = node.Options.RequestTimeout;
        var (response, failure) = await hosts.AskAsync(query.Kind, message, timeout, patience: timeout, deadline, newest);
        if (failure is null) return response!.GrainQueryReply;
        return failure.Code == ErrorCode.UnknownKind && query.StateForm == StateForm.Json && plan.Residual.Count == 0
            ? new GrainQueryReply { Grains = { batch.Select(grain => StateEvaluator.AsStored(grain, "no node has the code to read this state")) } }
            : Fail(Failures.NotExecuted(failure.Code, failure.Message));
    }

    static GrainQueryReply Fail(Failure failure) => new() { Failure = failure };
}
