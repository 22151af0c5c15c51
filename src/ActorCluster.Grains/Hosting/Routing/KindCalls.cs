using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Execution;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Hosting;

/// <summary>Counts and limits the calls of one kind that are in flight on a node. This class is thread-safe.</summary>
/// <param name="kind">The grain kind.</param>
/// <param name="node">This node.</param>
/// <param name="kinds">The kinds of this node.</param>
/// <param name="hosts">The nodes that have each kind.</param>
/// <param name="directory">The activations of the partitions that this node leads.</param>
/// <param name="statistics">The statistics of each kind.</param>
sealed class KindCalls(string kind, NodeContext node, GrainKinds kinds, KindHosts hosts, DirectoryIndex directory, GrainStatistics statistics)
{
    readonly GrainMetrics.Counts _counts = GrainMetrics.Of(kind);
    readonly KindStatistics _statistics = statistics.Of(kind);
    readonly int? _maxCalls = hosts.OptionsOf(kind).MaxCalls;
    int _now;

    /// <summary>
    /// Whether a call is confirmed before it runs instead of after. An in-memory grain cannot undo a call, and its next call need not wait then.
    /// </summary>
    public bool ConfirmsFirst { get; } = kinds.Contains(kind) && kinds.PrototypeOf(kind) is InMemoryGrain { SkipsQuorumCheck: false };

    /// <summary>Admits a call, or returns the reason for rejecting it.</summary>
    public Failure? Begin(GrainCall call)
    {
        if (Interlocked.Increment(ref _now) > _maxCalls && !IsExempt(call))
        {
            Interlocked.Decrement(ref _now);
            _counts.Refused(ErrorCode.Overloaded);
            var failure = Failures.NotExecuted(
                ErrorCode.Overloaded,
                $"this node has reached its limit of {_maxCalls} concurrent calls of kind '{kind}'; retry later or raise MaxCalls");
            _statistics.RecordUntimed(call.MessageType, failure);
            return failure;
        }

        _counts.Begin();
        return null;
    }

    public void End(CallGrain request, long began, GrainReply reply)
    {
        Interlocked.Decrement(ref _now);
        var now = node.Time.GetTimestamp();
        Record(request, began, now, reply.Failure);
        var followers = reply.FollowersTaken + (reply.FollowerFailure is null ? 0 : 1);
        for (var i = 0; i < followers; i++)
        {
            var follower = new CallGrain { Kind = request.Kind, Identity = request.Identity, Call = request.Call.Followers[i] };
            _counts.Begin();
            Record(follower, began, now, i < reply.FollowersTaken ? null : reply.FollowerFailure);
        }
    }

    void Record(CallGrain request, long began, long now, Failure? failure)
    {
        _counts.End(KindStatistics.IsLongPoll(request.Call) ? null : node.Time.GetElapsedTime(began, now), failure);
        _statistics.Record(request, began, now, failure, hosts.Catalog is { IsMixed: true } catalog ? OtherVersionOf(request, catalog) : null);
    }

    /// <summary>Returns the application version that has run a call on another node, so that a canary's failures count against it.</summary>
    string? OtherVersionOf(CallGrain request, BuildCatalog catalog)
    {
        if (directory.Find(kind, request.Identity) is { PlacedOn: not null } remote) return remote.PlacedVersion;
        var build = catalog.Builds.FirstOrDefault(build => build.Handles(kind, request.Call.MessageType));
        return build == catalog.Own.Build ? null : build?.Manifest.Version;
    }

    /// <summary>
    /// Returns whether a call is exempt from the limit. A retry is exempt because an earlier attempt may be running and must not be reported as
    /// rejected. A call that a turn of the same kind waits for is exempt because it would otherwise wait for itself.
    /// </summary>
    bool IsExempt(GrainCall call) => call.Repeated || call.Chain.Any(turn => turn.Kind == kind);
}
