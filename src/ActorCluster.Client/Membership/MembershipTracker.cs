using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Client.Membership;

/// <summary>
/// Merges the membership reports of several nodes into one sequence of changes without gaps or duplicates. After a watch has moved to another node,
/// it finds the changes in between by comparing the lists. The class is pure and not thread-safe.
/// </summary>
sealed class MembershipTracker
{
    readonly Dictionary<ulong, Member> _known = [];

    /// <summary>
    /// Applies a full member list and returns the changes from the known state. The first list sets the baseline and yields no changes.
    /// </summary>
    public IReadOnlyList<MembershipChanged> Apply(Members members)
    {
        var first = _known.Count == 0;
        var changes = new List<MembershipChanged>();
        foreach (var member in members.Members_)
        {
            _known.TryGetValue(member.Uid, out var before);
            if (before is not null && !IsNews(member.Incarnation, member.State, before)) continue;
            _known[member.Uid] = member.Clone();
            if (first) continue;
            changes.Add(new MembershipChanged
            {
                Uid = member.Uid,
                Name = member.Name,
                Address = member.Address,
                Previous = before?.State ?? MemberState.Unspecified,
                Current = member.State,
                Incarnation = member.Incarnation,
                View = member.View,
                Evidence = member.Evidence,
                SeenBy = members.AnsweredBy,
            });
        }

        return changes;
    }

    /// <summary>Applies one pushed change. Returns null if the change is not new.</summary>
    public MembershipChanged? Apply(MembershipChanged change)
    {
        _known.TryGetValue(change.Uid, out var before);
        if (before is not null && !IsNews(change.Incarnation, change.Current, before)) return null;
        var previous = before?.State ?? change.Previous;
        _known[change.Uid] = new Member
        {
            Uid = change.Uid,
            Name = change.Name,
            Address = change.Address,
            State = change.Current,
            Incarnation = change.Incarnation,
            View = change.View,
            Evidence = change.Evidence,
        };
        var news = change.Clone();
        news.Previous = previous;
        return news;
    }

    // A lagging node reports older incarnations, which are ignored. Within one incarnation, reachability can change in both directions, but a removed
    // member stays removed.
    static bool IsNews(ulong incarnation, MemberState state, Member before) =>
        incarnation > before.Incarnation
        || (incarnation == before.Incarnation && state != before.State && before.State != MemberState.Removed);
}
