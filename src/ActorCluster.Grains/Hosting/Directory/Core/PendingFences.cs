using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// The fences that one leader has decided on. A member gets its own. Application nodes come and go, and a leader cannot list those that are not
/// attached, so one fence covers all of them except the ones that it spares.
/// </summary>
/// <param name="range">The partition's hashes.</param>
sealed class PendingFences(HashRange range)
{
    /// <summary>For each member that has not responded, the epoch below which its grains are outdated.</summary>
    readonly SortedDictionary<ulong, Epoch> _members = [];

    /// <summary>The last fence of the application nodes.</summary>
    SurvivorFence? _applications;

    bool _isCommitted;

    /// <summary>Gets whether <see cref="TakeCommand"/> has not returned every fence yet.</summary>
    public bool HasNew { get; private set; }

    public bool CoversApplications => _applications is not null;

    /// <summary>Returns the epoch below which this leader has fenced a node.</summary>
    public Epoch Of(Member node)
    {
        if (!ApplicationAddress.Is(node.Address)) return _members.GetValueOrDefault(node.Uid.Value);
        return _applications is { } fence && fence.Spared.All(spared => spared.Node != node.Uid.Value) ? Epoch.From(fence.Before) : default;
    }

    public void AddMember(Member member, Epoch before)
    {
        if (before <= Of(member)) return;
        _members[member.Uid.Value] = before;
        HasNew = true;
    }

    /// <summary>Fences all application nodes except some. A node is spared only if an earlier, uncommitted fence spares it too.</summary>
    public void AddApplications(Epoch before, IEnumerable<ulong> spared)
    {
        if (_applications is { } earlier && !_isCommitted)
        {
            spared = spared.Intersect(earlier.Spared.Select(host => host.Node));
            if (Epoch.From(earlier.Before) > before) before = Epoch.From(earlier.Before);
        }

        _applications = FenceOf(SurvivorFenceRow.Applications, before);
        _applications.Spared.Add(spared.Order().Select(uid => new SparedHost { Node = uid }));
        _isCommitted = false;
        HasNew = true;
    }

    /// <summary>Returns the command with all fences that may not have been committed.</summary>
    public SurvivorFences TakeCommand(IEnumerable<ulong> members)
    {
        HasNew = false;
        var command = new SurvivorFences { Members = { members }, Fences = { _members.Select(fence => FenceOf(fence.Key, fence.Value)) } };
        if (_applications is not null && !_isCommitted) command.Fences.Add(_applications);
        return command;
    }

    public void Committed(SurvivorFences command) => _isCommitted |= command.Fences.Any(fence => ReferenceEquals(fence, _applications));

    SurvivorFence FenceOf(ulong node, Epoch before) =>
        new() { Node = node, FirstHash = range.First, LastHash = range.Last, Before = before.ToMessage() };
}
