namespace EdgeControlPlane;

/// <summary>
/// Manages one edge node, one call at a time. Updates for functions and tables commit atomically with the state (<c>Send</c>), so they are delivered
/// even if a cluster node fails.
/// </summary>
public sealed class EdgeNodeGrain(Table<SyncRow> syncs, Table<SchemaRow> schemas) : Grain<EdgeNodeState>, IEdgeNode
{
    public static readonly TimeSpan Silence = TimeSpan.FromMinutes(2);
    public static readonly TimeSpan Lateness = TimeSpan.FromMinutes(5);

    NodeInfo Info
    {
        get => State.Info ?? throw new GrainRefusedException($"there is no node {Identity}");
        set => State.Info = value;
    }

    public Task<NodeInfo> Register(RegisterNode node, string tokenHash)
    {
        State.Give(tokenHash);
        if (State.Info is { } known) return Task.FromResult(known); // a retry only adds a token
        Info = new NodeInfo
        {
            Id = Identity,
            Name = node.Name,
            Region = node.Region,
            Labels = node.Labels ?? new Dictionary<string, string>(),
            CreatedAt = Now,
            LastHeartbeatAt = Now,
        };
        WatchAfter(Silence);
        return Task.FromResult(Info);
    }

    public Task<NodeInfo?> Show() => Task.FromResult(State.Info);

    public Task<bool> Recognize(string tokenHash) => Task.FromResult(IsOwn(tokenHash));

    public Task ChangeToken(string tokenHash)
    {
        State.Give(tokenHash);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Commits every heartbeat, although usually only its time has changed. The reply confirms that the heartbeat was recorded, and that must remain
    /// true if the grain's host fails a moment later.
    /// </summary>
    public Task<HeartbeatReply?> Heartbeat(string tokenHash, Heartbeat beat, long revision)
    {
        if (!IsOwn(tokenHash)) return Task.FromResult<HeartbeatReply?>(null);
        revision = Math.Max(revision, Info.Revision); // the caller's cached revision may be older than the node's
        if (Reminders is not [var watch] || watch.Due - Now < Silence / 3) WatchAfter(Silence);
        State.BehindSince = revision == Info.Revision ? null : State.BehindSince ?? Now;
        Info = Info with
        {
            Status = State.Pending is null ? NodeStatus.Online : NodeStatus.Syncing,
            LastHeartbeatAt = Now,
            CpuPercent = beat.CpuPercent ?? Info.CpuPercent,
            MemBytes = beat.MemBytes ?? Info.MemBytes,
            Functions = beat.Functions ?? Info.Functions,
            Warning = Now - State.BehindSince >= Lateness ? $"out of sync since {State.BehindSince:u}" : null,
        };
        TellFunctions();
        return Task.FromResult<HeartbeatReply?>(new HeartbeatReply("ok", revision));
    }

    public async Task<SyncPlan> Plan(PresentState? present)
    {
        // The node already has the result of its last plan, so its acknowledgment was lost.
        if (present is not null && State.Pending is { } last && last.HasLedTo(present))
            await Acknowledge(new SyncAck(last.SyncId, new SyncResult(Success: true)));
        State.Present = present ?? State.Present;
        var target = await Grains.TheFleet().TargetOf(PopSelector.TraitsOf(Info));
        var next = await SchemaRow.ReadAsync(schemas, State.Present.SchemaVersion, target.SchemaVersion, SyncPlanner.MostSchemas);
        var plan = SyncPlanner.Plan(Info, target, State.Present, next);

        State.Assigned = target.Functions.ToDictionary(a => a.Version.FunctionId, a => new Assigned(a.DeploymentId, a.Version.Version));
        if (plan.Actions.Count == 0)
        {
            (State.Pending, State.LastSyncId) = (null, plan.SyncId);
            Arrive(plan.Revision, State.Present);
        }
        else if (State.Pending?.SyncId != plan.SyncId)
        {
            State.Pending = new PendingSync(plan.SyncId, plan.Revision, Now, SyncPlanner.After(plan, State.Present), SyncCounts.Of(plan));
            Info = Info with { Status = NodeStatus.Syncing };
        }

        TellFunctions();
        return plan;
    }

    public Task Acknowledge(SyncAck ack)
    {
        if (State.Pending is not { } sync || sync.SyncId != ack.SyncId)
        {
            return ack.SyncId == State.LastSyncId
                ? Task.CompletedTask
                : throw new GrainRefusedException($"sync {ack.SyncId} was not issued to this node, or has been superseded; request a new plan");
        }

        var (result, isFull) = (ack.Result, Info.LastSyncAt is null);
        (State.Pending, State.LastSyncId) = (null, ack.SyncId);
        if (result.Success) Arrive(sync.Revision, sync.After);
        Info = Info with
        {
            Status = NodeStatus.Online,
            Functions = Merge(Info.Functions, result.Functions ?? []),
            LastSyncAt = result.Success ? Now : Info.LastSyncAt,
            Syncs = Info.Syncs + (result.Success ? 1 : 0),
            FailedSyncs = Info.FailedSyncs + (result.Success ? 0 : 1),
        };
        var row = new SyncRow
        {
            NodeId = Identity,
            StartedAt = sync.StartedAt,
            CompletedAt = Now,
            SyncId = sync.SyncId,
            IsFull = isFull,
            Success = result.Success,
            ErrorMessage = result.ErrorMessage,
            Details = result.Details,
            Counts = sync.Counts,
            GoesAt = (Now + SyncRow.KeptFor).ToUnixTimeSeconds(),
        };
        Send(me => me.EdgeNode(Identity).Record(row));
        TellFunctions();
        return Task.CompletedTask;
    }

    public Task<bool> Remove()
    {
        if (State.Info is null) return Task.FromResult(false);
        State.Assigned = [];
        TellFunctions();
        DeleteState();
        return Task.FromResult(true);
    }

    /// <summary>Checks the age of the last heartbeat, because heartbeats postpone the reminder only when it is nearly due.</summary>
    public Task Watch()
    {
        var left = Silence - (Now - Info.LastHeartbeatAt!.Value);
        if (left > TimeSpan.Zero)
        {
            WatchAfter(left);
            return Task.CompletedTask;
        }

        Info = Info with { Status = NodeStatus.Offline, Warning = $"no heartbeat or sync since {Info.LastHeartbeatAt:u}" };
        return Task.CompletedTask;
    }

    public Task List(NodeInfo? row) => Task.CompletedTask;

    public Task Record(SyncRow sync) => syncs.PutAsync(sync);

    bool IsOwn(string tokenHash) => State.Info is not null && State.Accept(tokenHash);

    void WatchAfter(TimeSpan time) => Remind("watch", time, me => me.EdgeNode(Identity).Watch());

    /// <summary>Records that the node has reached the fleet's desired state for a revision.</summary>
    void Arrive(long revision, PresentState present)
    {
        var kept = Info.Functions.Where(f => State.Present.Functions.Any(p => (p.Name, p.Version) == (f.FunctionId, f.Version)));
        var ready = present.Functions.Select(f => new FunctionState(f.Name, f.Version, FunctionStanding.Ready));
        Info = Info with
        {
            Revision = revision,
            SchemaVersion = present.SchemaVersion,
            Functions = [.. Merge([.. ready], [.. kept]).Where(f => present.Functions.Any(p => (p.Name, p.Version) == (f.FunctionId, f.Version)))],
        };
        State.Present = present;
    }

    /// <summary>
    /// Reports each deployment's status on this node to its function, once and then on every change, so that the function can keep counts.
    /// </summary>
    void TellFunctions()
    {
        var now = State.Assigned.ToDictionary(a => a.Key, a => ReportOf(a.Key, a.Value));
        foreach (var function in now.Keys.Union(State.Told.Keys).Order(StringComparer.Ordinal).ToArray())
        {
            var (before, after) = (State.Told.GetValueOrDefault(function), now.GetValueOrDefault(function));
            if ((before?.DeploymentId, before?.State) == (after?.DeploymentId, after?.State)) continue;
            Send(grains => grains.Function(function).Hear(Identity, before, after));
        }

        State.Told = now;
    }

    Report ReportOf(string function, Assigned assigned)
    {
        var state = Info.Functions.LastOrDefault(f => f.FunctionId == function && f.Version == assigned.Version);
        return new Report(assigned.DeploymentId, state?.State ?? FunctionStanding.Pending, state?.Error);
    }

    static IReadOnlyList<FunctionState> Merge(IReadOnlyList<FunctionState> all, IReadOnlyList<FunctionState> news) =>
        [.. all.Where(f => !news.Any(n => (n.FunctionId, n.Version) == (f.FunctionId, f.Version))), .. news];
}
