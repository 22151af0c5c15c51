using System.Collections.Concurrent;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Admin;

/// <summary>
/// Collects the other members' warnings about dead letters and delayed deliveries. Only a partition's leader has them, but they concern the whole
/// application, so every node's health report shows them. Members are polled in turn and reply from memory, so health checks never wait, idle Raft
/// groups stay asleep, and a node sends a constant number of requests whatever the size of the cluster.
/// </summary>
sealed class DeliveryWarnings : IDisposable
{
    const int MembersPerRound = 4;

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    static readonly string[] Conditions =
    [
        "dead_letters", "dead_letter_queue_full", "awaiting_deployment", "deliveries_delayed", "time_zone_missing", "restore_unfinished",
        "unserved_grains", "topic_keys_parked", "topic_nearly_full", "grain_crashes", "deliveries_held", "restore_abandoned",
        "application_crashes", "replicas_unplaced", "no_spare_capacity",
    ];

    readonly MembershipHost _member;
    readonly ITimer _timer;
    readonly ConcurrentDictionary<NodeUid, NodeWarning[]> _reported = new();
    int _round;

    public DeliveryWarnings(MembershipHost member, TimeProvider time)
    {
        _member = member;
        _timer = time.CreateTimer(static self => ((DeliveryWarnings)self!).Poll(), this, Interval, Interval);
    }

    /// <summary>The last warnings of each member that is still active. A member that misses a poll keeps its warnings.</summary>
    public IReadOnlyList<NodeWarning> OfOthers => [.. _reported.Values.SelectMany(warnings => warnings).OrderBy(w => w.Node, StringComparer.Ordinal)];

    /// <summary>Returns this node's warnings, as the reply to another member's poll.</summary>
    public NodeFigures Own()
    {
        var own = _member.Warnings!.ActiveByName.Where(warning => Conditions.Contains(warning.Condition));
        return new NodeFigures { DeliveryWarnings = { own.ToDictionary(StringComparer.Ordinal) } };
    }

    public void Dispose() => _timer.Dispose();

    void Poll()
    {
        var others = _member.Membership.Current.Members.Values
            .Where(m => m.Uid != _member.Identity.Uid && m.State is MemberState.Up or MemberState.Leaving)
            .OrderBy(m => m.Uid.Value)
            .ToList();
        foreach (var gone in _reported.Keys.Except(others.Select(m => m.Uid))) _reported.TryRemove(gone, out _);
        if (others.Chunk(MembersPerRound).ToList() is not { Count: > 0 } rounds) return;
        foreach (var other in rounds[(int)((uint)Interlocked.Increment(ref _round) % rounds.Count)])
            _ = PollAsync(other.Uid, other.Name, other.Address);
    }

    async Task PollAsync(NodeUid uid, string name, string address)
    {
        var request = new LinkMessage { GetFigures = new GetFigures { OnlyDeliveries = true } };
        if ((await _member.Links.AskAsync(address, request, Interval, CancellationToken.None)).Message?.NodeFigures is not { } reply) return;
        _reported[uid] = [.. reply.DeliveryWarnings.Select(
            warning => new NodeWarning { Node = name, Condition = warning.Key, Text = warning.Value })];
    }
}
