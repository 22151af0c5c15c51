using ActorCluster.Membership;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Signals when a node is lost, that is, when it becomes unreachable, is no longer a member, or has restarted. This class is thread-safe.
/// </summary>
sealed class NodeLossTokens
{
    readonly Lock _gate = new();
    readonly Dictionary<NodeUid, (ulong Incarnation, CancellationTokenSource Ends)> _lives = [];
    MembershipSnapshot? _members;

    /// <summary>
    /// Returns a token that is canceled when this incarnation of a node is lost. Callbacks that are registered on it must not block.
    /// </summary>
    public CancellationToken Of(Member member)
    {
        lock (_gate)
        {
            // The caller may have read an older membership snapshot.
            if (_members is not null && !IsAlive(member.Uid, member.Incarnation)) return new CancellationToken(canceled: true);
            if (_lives.TryGetValue(member.Uid, out var life) && life.Incarnation == member.Incarnation) return life.Ends.Token;
            life = (member.Incarnation, new CancellationTokenSource());
            _lives[member.Uid] = life;
            return life.Ends.Token;
        }
    }

    /// <summary>Applies a membership snapshot.</summary>
    public void Update(MembershipSnapshot members)
    {
        var ended = new List<CancellationTokenSource>();
        lock (_gate)
        {
            _members = members;
            foreach (var (uid, life) in _lives)
            {
                if (!IsAlive(uid, life.Incarnation)) ended.Add(life.Ends);
            }

            foreach (var uid in _lives.Where(life => ended.Contains(life.Value.Ends)).Select(life => life.Key).ToArray()) _lives.Remove(uid);
        }

        foreach (var life in ended) life.Cancel();
    }

    bool IsAlive(NodeUid uid, ulong incarnation) => _members!.Find(uid) is { IsActive: true } now && now.Incarnation == incarnation;
}
