using System.Collections.Concurrent;
using ActorCluster.Grains.Execution;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// The attachments of one node. Between members, one lasts until a member becomes unreachable, is removed or restarts. Between a storage node and
/// an application node, heartbeats open and close it. This class is thread-safe.
/// </summary>
sealed class Attachments(NodeContext node)
{
    /// <summary>An application node retries every second, and its first attempt may only reconnect the link for its heartbeats.</summary>
    const long ReattachMs = 3000;

    readonly Lock _gate = new();
    readonly Dictionary<NodeUid, (ulong Incarnation, Attachment Attachment)> _ofMembers = [];
    readonly ConcurrentDictionary<string, Attachment> _opened = new(StringComparer.Ordinal);
    MembershipSnapshot? _members;

    /// <summary>When this member began to accept application nodes, or null while it accepts none.</summary>
    long? _acceptsSinceMs;

    /// <summary>Returns how much longer a healthy application node can take to attach, which is zero unless this member has just joined.</summary>
    public TimeSpan TimeLeftToAttach()
    {
        var nowMs = node.NowMs;
        lock (_gate) return TimeSpan.FromMilliseconds(Math.Max(0, (_acceptsSinceMs ?? nowMs) + ReattachMs - nowMs));
    }

    /// <summary>Returns the attachment of this incarnation of a member, or of an application node. It may have ended.</summary>
    public Attachment Of(Member member)
    {
        if (ApplicationAddress.Is(member.Address)) return Find(member.Address) ?? Ended(member.Uid, member.Name, member.Address);
        lock (_gate)
        {
            // The caller may have read an older membership snapshot.
            if (_members is not null && !IsAlive(_members, member.Uid, member.Incarnation)) return Ended(member.Uid, member.Name, member.Address);
            if (_ofMembers.TryGetValue(member.Uid, out var known) && known.Incarnation == member.Incarnation) return known.Attachment;
            var attachment = new Attachment(node.Links, member.Uid, member.Name, member.Address);
            _ofMembers[member.Uid] = (member.Incarnation, attachment);
            return attachment;
        }
    }

    /// <summary>Returns the attachment of the leader that has sent a request. It may have ended.</summary>
    public Attachment OfLeader(string address)
    {
        if (node.IsApplication) return Find(address) ?? Ended(NodeUid.None, address, address);

        // The gossip about a new member can arrive after its first request.
        return node.State.Members.FindByAddress(address) is { } leader ? Of(leader) : new Attachment(node.Links, NodeUid.None, address, address);
    }

    /// <summary>Returns the open attachment between this node and a storage node or an application node, or null.</summary>
    public Attachment? Find(string address) => _opened.GetValueOrDefault(address);

    /// <summary>Returns whether an address belongs to a member or to an attached application node.</summary>
    public bool IsKnown(string address) => _opened.ContainsKey(address) || node.State.Members.FindByAddress(address) is not null;

    /// <summary>Opens the attachment for an address that has none.</summary>
    public Attachment Open(NodeUid uid, string name, string address) => _opened[address] = new Attachment(node.Links, uid, name, address);

    public void Close(Attachment attachment)
    {
        _opened.TryRemove(new(attachment.Address, attachment));
        attachment.End();
    }

    /// <summary>Applies a membership snapshot.</summary>
    public void Update(MembershipSnapshot members)
    {
        List<Attachment> lost;
        lock (_gate)
        {
            _members = members;
            var hasJoined = members is { Partitions: not null, IsGated: false } && members.Find(members.Self)?.State != MemberState.Removed;
            _acceptsSinceMs = hasJoined ? _acceptsSinceMs ?? node.NowMs : null;
            lost = [.. _ofMembers.Where(known => !IsAlive(members, known.Key, known.Value.Incarnation)).Select(known => known.Value.Attachment)];
            foreach (var attachment in lost) _ofMembers.Remove(attachment.Uid);
        }

        foreach (var attachment in lost) attachment.End();
    }

    static bool IsAlive(MembershipSnapshot members, NodeUid uid, ulong incarnation) =>
        members.Find(uid) is { IsActive: true } now && now.Incarnation == incarnation;

    Attachment Ended(NodeUid uid, string name, string address)
    {
        var attachment = new Attachment(node.Links, uid, name, address);
        attachment.End();
        return attachment;
    }
}
