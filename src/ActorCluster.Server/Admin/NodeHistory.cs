using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using ActorCluster.Web.Dashboard.Figures;
using Proto;

namespace ActorCluster.Admin;

/// <summary>Records the events that a node experiences or observes, as human-readable text.</summary>
sealed class NodeHistory(string name, RecentEvents events)
{
    PartitionMap? _map;

    public void Follow(ActorSystem system, MembershipService membership, NodeWarnings warnings)
    {
        system.EventStream.Subscribe<PartitionLeadership>(change =>
        {
            if (change.Leads) events.Leads(change.Partition.Id);
        });
        system.EventStream.Subscribe<Membership.MembershipEvent>(Tell);
        membership.Changed += RecordMapChanges;
        warnings.Told += (reason, lasts) => events.Add(
            EventTopic.Warnings, lasts ? EventLevel.Warning : EventLevel.Good, lasts ? $"{name} has a warning" : $"{name}: warning cleared", reason);
    }

    void Tell(Membership.MembershipEvent happened)
    {
        switch (happened)
        {
            case MemberStateChanged change:
                var (level, text) = Story(change);
                events.Add(EventTopic.Members, level, text, level >= EventLevel.Warning ? change.Evidence : "");
                break;
            case MemberRestarted restarted:
                events.Add(EventTopic.Members, EventLevel.Info, $"{restarted.Name} restarted");
                break;
            case AuthorityConflict conflict:
                events.Add(EventTopic.Members, EventLevel.Warning, $"Two nodes claim to be {conflict.Name} at {conflict.Address}", conflict.Reason);
                break;
            case NodeQuarantined away:
                events.Add(EventTopic.Warnings, EventLevel.Warning, $"{name} quarantined {away.Address}", away.Reason);
                break;
            case LogStandsStill still:
                events.Add(EventTopic.Warnings, EventLevel.Bad, $"Disk writes on {name} are stalled", still.Evidence);
                break;
            case LogGoesOn:
                events.Add(EventTopic.Warnings, EventLevel.Good, $"Disk writes on {name} have resumed");
                break;
        }
    }

    internal static (EventLevel Level, string Text) Story(MemberStateChanged change) => (change.Previous, change.Current) switch
    {
        (_, MemberState.Unreachable) => (EventLevel.Bad, $"{change.Name} is unreachable"),
        (_, MemberState.Removed) => (EventLevel.Warning, $"{change.Name} was removed"),
        (_, MemberState.Leaving) => (EventLevel.Info, $"{change.Name} is leaving"),
        (_, MemberState.Joining) => (EventLevel.Info, $"{change.Name} is joining"),
        (MemberState.Unreachable, _) => (EventLevel.Good, $"{change.Name} is up again"),
        _ => (EventLevel.Good, $"{change.Name} is up"),
    };

    void RecordMapChanges(MembershipSnapshot members)
    {
        if (members.Partitions is not { } map || map.Version == _map?.Version) return;
        var before = _map;
        _map = map;
        if (before is null) return;
        foreach (var text in PartitionMapDiff.Between(
            before, map, uid => members.Find(uid) is { Name.Length: > 0 } member ? member.Name : uid.ToString()))
            events.Add(EventTopic.Partitions, EventLevel.Info, text);
    }
}
