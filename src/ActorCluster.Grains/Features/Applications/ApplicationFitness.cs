using ActorCluster.Grains.Execution;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Raft;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>Measures the inputs of an application node's <see cref="HostFitness"/>, and reports the result. This class is thread-safe.</summary>
/// <param name="node">This node.</param>
/// <param name="whyUnready">Returns why the application is not ready, or null.</param>
sealed class ApplicationFitness(NodeContext node, Func<string?> whyUnready)
{
    readonly Lock _gate = new();
    readonly HostFitness _core = new();
    readonly LatencyProbe _threads = new();
    IReadOnlyCollection<ulong> _unfitMembers = [];
    (long AtMs, long PausedMs) _sampled = (node.NowMs, node.Scheduler.PausedMs());
    long _avoidedSinceMs;
    long _avoidedUntilMs;
    volatile bool _isDrained;

    /// <summary>Gets or sets whether an operator has drained the node.</summary>
    public bool IsDrained { get => _isDrained; set => _isDrained = value; }

    /// <summary>Gets since when other nodes take this node's work, or null if they do not.</summary>
    public long? AvoidedSinceMs
    {
        get
        {
            lock (_gate) return node.NowMs < _avoidedUntilMs ? _avoidedSinceMs : null;
        }
    }

    public bool IsRecovering => Current is { IsRecovering: true };

    /// <summary>Gets why a load balancer should prefer other nodes, or null. If no other node is fit, that would only spread the outage.</summary>
    public string? WhyOthersAreBetter =>
        AvoidedSinceMs is not null && Current is { Cause: ImpairmentCause.LostLink or ImpairmentCause.Operator, IsRecovering: false } own
            ? $"{node.Name} is impaired: {own.Reason}"
            : null;

    public NodeCondition Condition => new("impaired", _ => Current is { IsWorthAWarning: true } own ? $"this node is impaired: {own.Reason}" : null);

    HostImpairment? Current
    {
        get
        {
            if (_isDrained) return HostImpairment.Drained;
            lock (_gate) return _core.Impairment(whyUnready());
        }
    }

    public void Describe(Heartbeat heartbeat)
    {
        if (Current is not { } own) return;
        heartbeat.Impairment = own.Reason;
        heartbeat.NeedsOperator = own.IsWorthAWarning;
        heartbeat.IsSlow = own.Cause == ImpairmentCause.Slowness;
    }

    public void Apply(ApplicationReply reply)
    {
        lock (_gate)
        {
            _unfitMembers = reply.UnfitMembers;
            if (!reply.IsAvoided) return;
            var nowMs = node.NowMs;
            if (nowMs >= _avoidedUntilMs) _avoidedSinceMs = nowMs;
            _avoidedUntilMs = nowMs + (long)ApplicationLimits.Silence.TotalMilliseconds;
        }
    }

    /// <summary>Takes one sample of each link. A call also waits for a thread and for a pause to end, so both count toward each round trip.</summary>
    public void Sample(IEnumerable<StorageLink> links)
    {
        var lagMs = _threads.DurationMs(node.NowMs) ?? 0;
        if (_threads.TryBegin(node.NowMs)) node.Scheduler.Schedule(() => _threads.End(node.NowMs));
        lock (_gate)
        {
            lagMs += SampleWaitForPauses();
            var samples =
                from link in links
                where (link.IsAttached || link.Problem is not null) && !_unfitMembers.Contains(link.Uid.Value)
                select new LinkSample(link.Uid, link.Name, link.RoundTripMs + lagMs);
            _core.Check([.. samples], whyUnready(), node.NowMs);
        }
    }

    /// <summary>Returns the average wait of a call since the last sample. Heartbeats miss pauses, because they are sent between them.</summary>
    long SampleWaitForPauses()
    {
        var before = _sampled;
        _sampled = (node.NowMs, node.Scheduler.PausedMs());
        var pausedMs = _sampled.PausedMs - before.PausedMs;
        var pausedShare = (double)pausedMs / Math.Max(1, _sampled.AtMs - before.AtMs);

        // A call that meets a pause waits for half of it.
        return (long)(Math.Min(1, pausedShare) * pausedMs / 2);
    }
}
