using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Maintains the <see cref="BuildCatalog"/>. Two nodes exchange their advertisements once per incarnation, because manifests are too large for gossip
/// and do not change while a process runs. This class is thread-safe.
/// </summary>
sealed class BuildExchange
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    /// <summary>How long the advertisement of a node that is not in the member table is kept. It can precede the gossip.</summary>
    static readonly TimeSpan NonMemberRetention = TimeSpan.FromMinutes(1);

    readonly Lock _gate = new();
    readonly NodeLinks _links;
    readonly TimeProvider _time;
    readonly Dictionary<NodeUid, (NodeBuild Node, long ReceivedAt)> _others = [];
    readonly HashSet<NodeUid> _exchanging = [];
    MembershipSnapshot _members;
    ApplicationCatalog _applications = ApplicationCatalog.Empty;
    volatile BuildCatalog _catalog;

    public BuildExchange(NodeUid self, ApplicationManifest manifest, NodeLinks links, TimeProvider time)
    {
        (_links, _time, _members) = (links, time, MembershipSnapshot.Empty(self));
        _catalog = new BuildCatalog(_members, new NodeBuild(self, 0, (ulong)time.GetUtcNow().ToUnixTimeMilliseconds(), Build.Of(manifest)), []);
    }

    /// <summary>Occurs when the builds or their available nodes have changed. Handlers must not block.</summary>
    public event Action? Changed;

    public BuildCatalog Catalog => _catalog;

    /// <summary>Returns this node's advertisement.</summary>
    public Advertisement Advertise()
    {
        var (uid, incarnation, startedMs, build) = _catalog.Own;
        return new Advertisement { Uid = uid.Value, Incarnation = incarnation, StartedMs = startedMs, Build = build.Id, Manifest = build.Manifest };
    }

    /// <summary>Applies a membership snapshot, and contacts the members whose build is unknown.</summary>
    public void Update(MembershipSnapshot members)
    {
        Change(() =>
        {
            if (!ReferenceEquals(members.Applications, _members.Applications)) Record(members.Applications?.Builds ?? []);
            _members = members;
        });
        foreach (var member in _catalog.Pending)
        {
            bool isNew;
            lock (_gate) isNew = _exchanging.Add(member.Uid);
            if (isNew) _ = ExchangeAsync(member.Uid);
        }
    }

    /// <summary>Records the advertisement of another node, unless a later incarnation has advertised already.</summary>
    public void Learn(Advertisement advertisement) => Change(() =>
    {
        var uid = new NodeUid(advertisement.Uid);
        if (uid == _catalog.Own.Uid || (_others.TryGetValue(uid, out var known) && known.Node.Incarnation > advertisement.Incarnation)) return;
        var build = Known(advertisement.Build) ?? new Build(advertisement.Build, advertisement.Manifest);
        _others[uid] = (new NodeBuild(uid, advertisement.Incarnation, advertisement.StartedMs, build), _time.GetTimestamp());
    });

    /// <summary>Lists an application node that has attached.</summary>
    public ApplicationNode Add(Member member, ulong startedMs, Build build)
    {
        ApplicationNode? added = null;
        Change(() =>
        {
            added = new ApplicationNode(new NodeBuild(member.Uid, member.Incarnation, startedMs, Known(build.Id) ?? build), member);
            _applications = _applications.With(added);
        });
        return added!;
    }

    public void Remove(ApplicationNode node) => Change(() => _applications = _applications.Without(node.Code.Uid));

    /// <summary>Builds are compared by reference, so each has one instance.</summary>
    Build? Known(ulong id) => _catalog.Builds.FirstOrDefault(build => build.Id == id);

    void Record(IEnumerable<ApplicationBuild> builds) => _applications = _applications with
    {
        Recorded = [.. builds.Select(build => Known(build.Id) ?? new Build(build.Id, ApplicationManifest.Parser.ParseFrom(build.Manifest)))],
    };

    void Change(Action change)
    {
        lock (_gate)
        {
            change();
            foreach (var (uid, (node, receivedAt)) in _others)
            {
                if (IsGone(node, receivedAt)) _others.Remove(uid);
            }

            var before = _catalog;
            var own = before.Own with { Incarnation = _members.Find(before.Own.Uid)?.Incarnation ?? 0 };
            _catalog = new BuildCatalog(_members, own, _others.Values.Select(other => other.Node), _applications);
            if (_catalog.IsEquivalentTo(before)) return;
        }

        Changed?.Invoke();
    }

    bool IsGone(NodeBuild node, long receivedAt) => _members.Find(node.Uid) switch
    {
        { State: not MemberState.Removed } => false,
        { } removed when removed.Incarnation >= node.Incarnation => true,
        _ => _time.GetElapsedTime(receivedAt) > NonMemberRetention,
    };

    async Task ExchangeAsync(NodeUid uid)
    {
        while (ContinueWith(uid) is { } member)
        {
            var request = new LinkMessage { DeploymentRequest = new DeploymentRequest { Advertise = Advertise() } };
            var response = await _links.AskAsync(member.Address, request, Timeout, CancellationToken.None).ConfigureAwait(false);
            if (response.Message?.DeploymentReply?.Advertisement is { } theirs) Learn(theirs);
            if (_catalog.Pending.Any(pending => pending.Uid == uid)) await Task.Delay(RetryPause, _time).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the member if it must be contacted, and otherwise ends the exchange with it.</summary>
    Member? ContinueWith(NodeUid uid)
    {
        lock (_gate)
        {
            var member = _links.IsClosed ? null : _catalog.Pending.FirstOrDefault(m => m.Uid == uid && m.State != MemberState.Unreachable);
            if (member is null) _exchanging.Remove(uid);
            return member;
        }
    }
}
