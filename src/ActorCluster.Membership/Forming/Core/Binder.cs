using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Membership;

/// <summary>
/// Binds the node to a set of N nodes, detects when all of them are bound, and records why binding is blocked. Invariant: the node leaves a set in
/// which a value may have been chosen only for a set that intersects each of the old set's majorities, so the new set inherits any chosen value.
/// </summary>
sealed class Binder(
    NodeInfo self,
    FormingSettings settings,
    FormingClock clock,
    FormingSeeds seeds,
    FormingContacts contacts,
    FormingRecord record,
    Proposer proposer)
{
    /// <summary>The maximum number of earlier sets kept as unsettled. Beyond this limit, the node does not bind again.</summary>
    const int MaxUnsettled = 16;

    int Expect => (int)settings.Expect;

    int Majority => QuorumMath.Majority(Expect);

    /// <summary>Gets the reason that the node cannot bind to the available nodes, or null if it is not blocked.</summary>
    public string? Blocked { get; private set; }

    /// <summary>
    /// Gets a value that indicates whether the node may form a cluster. A cluster may already exist or be forming, so every seed is contacted first.
    /// A node that can form a cluster alone does so only if it is the first seed, so that only one of several such nodes forms it and the others
    /// join. It also listens first, because it may be the first node of a grown cluster and have lost its disk.
    /// </summary>
    public bool MayForm => (seeds.AreAllHeard || clock.HasLookedAround) && (Expect > 1 || (seeds.IsSelfFirst && clock.HasListened));

    public void Choose()
    {
        var present = contacts.Present.ToArray();
        Blocked = null;

        // Follow a node in contact that is in a later round, if its set includes this node and all nodes of that set are present.
        var ahead = present.Select(c => c.Binding)
            .Where(b => b is not null && b.Round > record.Round && b.Uids.Contains(self.Uid) && b.Uids.All(IsThere))
            .MaxBy(b => b!.Round);
        if (ahead is not null)
        {
            Bind(ahead.Round, [.. ahead.Uids]);
            return;
        }

        // A sealed round continues as long as it has a majority.
        if (record.IsSealed && record.Binding!.Uids.Count(IsThere) >= Majority) return;
        if (present.Length + 1 < Expect || !MayForm) return;

        var target = Expect == 1 ? [self.Uid] : present.Select(c => c.Node.Uid).Append(self.Uid).Order().Take(Expect).ToArray();
        if (!target.Contains(self.Uid)) return;
        if (record.Binding is { } bound && bound.Uids.SequenceEqual(target)) return;
        var highest = present.Where(c => target.Contains(c.Node.Uid)).Select(c => c.Binding?.Round ?? 0).Append(record.Round).Max();
        Bind(highest + 1, target);

        bool IsThere(ulong uid) => uid == self.Uid || present.Any(c => c.Node.Uid == uid);
    }

    void Bind(ulong round, ulong[] uids)
    {
        var unsettled = record.Unsettled.ToList();
        if (record.Binding is { } left) unsettled.Add(new FormingBinding { Round = left.Round, Uids = { left.Uids }, Nodes = { left.Nodes } });
        foreach (var earlier in unsettled)
        {
            // Invariant: every majority of the earlier set intersects the new set, so any value that it chose is inherited.
            if (earlier.Uids.Count(uids.Contains) >= Expect - Majority + 1) continue;
            var gone = earlier.Nodes.Where(n => !uids.Contains(n.Uid)).Select(n => $"{n.Name} at {n.Address} (uid {new NodeUid(n.Uid)})");
            Blocked = "this node took part in forming a cluster with " + string.Join(" and ", gone)
                + ", which may have formed it and are now missing; restart them with their data, or empty this node's data directory too";
            return;
        }

        // Sets with the same nodes count as one obligation.
        unsettled = [.. unsettled.GroupBy(b => string.Join(',', b.Uids)).Select(g => g.MaxBy(b => b.Round)!)];
        if (unsettled.Count > MaxUnsettled)
        {
            Blocked = string.Create(
                CultureInfo.InvariantCulture,
                $"this node took part in more than {MaxUnsettled} unfinished attempts to form a cluster; empty its data directory");
            return;
        }

        var binding = new FormingBinding { Round = round, Inherited = Ballots.Later(record.Accepted, record.Binding?.Inherited) };
        binding.Uids.Add(uids);
        foreach (var uid in uids) binding.Nodes.Add(uid == self.Uid ? self : contacts.Find(uid)!.Node);
        record.Bind(binding, unsettled);
        proposer.Abandon();
    }

    /// <summary>
    /// Seals the round once all N nodes are durably bound. All previously accepted values are then known, and earlier sets are settled.
    /// </summary>
    public void Seal()
    {
        if (record.IsSealed || record.Durable.Binding is not { } own || own.Round != record.Round) return;
        var inherited = own.Inherited;
        foreach (var uid in own.Uids)
        {
            if (uid == self.Uid) continue;
            if (contacts.Find(uid)?.Binding is not { } theirs) return;
            if (theirs.Round != own.Round || !theirs.Uids.SequenceEqual(own.Uids)) return;
            inherited = Ballots.Later(inherited, theirs.Inherited);
        }

        record.Seal(inherited);
        proposer.BeginToWait();
        record.Store();
    }
}
