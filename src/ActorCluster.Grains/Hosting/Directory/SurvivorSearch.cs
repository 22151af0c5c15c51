using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Finds the in-memory grains that earlier leaders of a partition have left on any node, for one term and generation. This class is thread-safe.
/// Invariant: a new instance starts only after every node that may have an older one has either denied that or is fenced in the partition's log. An
/// older instance can therefore never return after a newer one.
/// </summary>
/// <param name="node">This node.</param>
/// <param name="hosts">Lists the application nodes.</param>
/// <param name="attachments">The attachments to other nodes.</param>
/// <param name="replica">The partition's replica on this node.</param>
/// <param name="range">The partition's hashes.</param>
/// <param name="leader">An epoch that is above those of all earlier leaders, and below those of this one.</param>
sealed class SurvivorSearch(NodeContext node, KindHosts hosts, Attachments attachments, PartitionReplica replica, HashRange range, Epoch leader)
{
    /// <summary>The time after which a silent node loses its grains, so that it does not delay those of the others for longer.</summary>
    static readonly TimeSpan SurveyTimeout = TimeSpan.FromSeconds(1);

    readonly Lock _gate = new();
    readonly List<Member> _holders = [];
    readonly PendingFences _fences = new(range);

    /// <summary>The activations that this leader has ended without hearing from their nodes.</summary>
    readonly Dictionary<(string Kind, string Identity), Candidate> _unconfirmed = [];

    /// <summary>The application nodes whose unconfirmed activations are about to expire.</summary>
    readonly HashSet<NodeUid> _expiring = [];

    Task? _survey;
    Task<Failure?> _fenced = Task.FromResult<Failure?>(null);

    public Epoch Leader => leader;

    /// <summary>Gets whether the fences that precede a new instance cover application nodes, so that it may run on one.</summary>
    public bool HasFencedApplications
    {
        get
        {
            lock (_gate) return _fences.CoversApplications;
        }
    }

    bool HasInMemoryBuilds => hosts.Catalog.Applications.Builds.Any(build => build.HasInMemoryKinds);

    /// <summary>Returns whether a node has failed to respond to this leader.</summary>
    public bool IsFenced(Member host)
    {
        lock (_gate) return _fences.Of(host) > Epoch.None;
    }

    /// <summary>Notes that a node may still have an activation that has ended here, so that the next activation adopts it.</summary>
    public void NoteUnconfirmed(Activation activation, Member host)
    {
        lock (_gate)
        {
            _unconfirmed[(activation.Kind, activation.Identity)] = new Candidate(host, activation.Epoch);
            if (ApplicationAddress.Is(host.Address)) ExpireLater(host);
        }
    }

    /// <summary>Has the node that has the grain continue it as an activation, which this leader already allows to commit.</summary>
    /// <param name="placed">The activation.</param>
    /// <param name="stored">The fences in the partition's state.</param>
    /// <param name="mayContinue">False has that node end the grain instead.</param>
    /// <returns>That node or the failure. If both are null, the grain needs a new instance.</returns>
    public async Task<(Member? Host, Failure? Failure)> AdoptAsync(PlacedActivation placed, SurvivorFences stored, bool mayContinue)
    {
        var activation = placed.Activation;
        _survey ??= SurveyAsync(stored);
        await _survey.JoinAsync();

        // This node may lead again by now, and would then commit a fence that ignores the grains of the terms in between.
        if (!replica.Leads(leader.Generation, leader.Term))
            return (null, Failures.NotExecuted(ErrorCode.NotLeader, $"node {node.Name} stopped leading partition {activation.Partition}"));
        FenceUnknownApplications(stored);
        foreach (var (host, lowest) in CandidatesOf(activation, stored))
        {
            placed.Host = attachments.Of(host);
            placed.IsAdopted = true;
            var request = RequestOf(activation, mayContinue ? lowest : activation.Epoch);
            request.IsPlain = placed.IsPlain;
            var (outcome, response, _) = await placed.Host.AskAsync(request, node.Options.ActivationTimeout);
            var reply = response?.PlacedReply;
            if (reply is { Failure: null })
            {
                placed.ActorId = reply.ActorId;
                return (host, null);
            }

            var hasDenied = reply?.Failure.Code == ErrorCode.NotFound;
            if (hasDenied && reply?.HasSurvivors == false) Forget(host);
            if (hasDenied) continue;

            Fence(host, After(activation.Epoch));

            // The node may have continued the grain under this epoch, so a new instance needs another one.
            if (outcome != LinkOutcome.NotSent)
                return (null, Failures.NotExecuted(ErrorCode.NotLeader, $"{host.Name} did not confirm that it continues {activation.Address}"));
        }

        return (null, await CommitFencesAsync().JoinAsync());
    }

    static Epoch After(Epoch epoch) => epoch with { Activation = epoch.Activation + 1 };

    async Task SurveyAsync(SurvivorFences stored)
    {
        // A node can lead soon after its start, and would fence the application nodes that have not attached yet. They can have grains of this
        // partition only if an earlier leader has committed a fence for them.
        if (HasInMemoryBuilds && SurvivorFenceRow.CoversApplications(stored)) await Task.Delay(attachments.TimeLeftToAttach(), node.Time);

        var request = new PlacedGrain { Survey = new() { FirstHash = range.First, LastHash = range.Last, Leader = leader.ToMessage() } };
        await Task.WhenAll(Members().Concat(ApplicationNodes()).Select(async host =>
        {
            var reply = (await attachments.Of(host).AskAsync(request, SurveyTimeout)).Message?.PlacedReply;
            if (reply is { Failure: null, HasSurvivors: true }) lock (_gate) _holders.Add(host);
            else if (reply is not { Failure: null } && !ApplicationAddress.Is(host.Address)) Fence(host, leader);
        }));
    }

    IEnumerable<Member> Members() =>
        node.State.Members.Members.Values.Where(member => member.State is not (MemberState.Joining or MemberState.Removed));

    /// <summary>Returns the attached application nodes that can have in-memory grains.</summary>
    IEnumerable<Member> ApplicationNodes() =>
        from attached in hosts.Catalog.Applications.Nodes.Values
        where attached.Code.Build.HasInMemoryKinds
        select attached.Member;

    /// <summary>Fences the application nodes that have not reported grains in the survey. A cluster that has never had any commits nothing.</summary>
    void FenceUnknownApplications(SurvivorFences stored)
    {
        if (!HasInMemoryBuilds && !SurvivorFenceRow.CoversApplications(stored)) return;
        lock (_gate)
        {
            if (_fences.CoversApplications) return;
            _fences.AddApplications(leader, _holders.Where(holder => ApplicationAddress.Is(holder.Address)).Select(holder => holder.Uid.Value));
        }
    }

    List<Candidate> CandidatesOf(Activation activation, SurvivorFences stored)
    {
        lock (_gate)
        {
            if (_unconfirmed.Remove((activation.Kind, activation.Identity), out var last)) return last.Lowest < _fences.Of(last.Host) ? [] : [last];
            return _holders.ConvertAll(host =>
                new Candidate(host, SurvivorFenceRow.LowestEpoch(stored, host.Uid, ApplicationAddress.Is(host.Address), activation.Identity)));
        }
    }

    PlacedGrain RequestOf(Activation activation, Epoch lowest) => new()
    {
        Id = activation.Address.Id,
        Host = new HostGrain
        {
            Leader = node.State.Address,
            AdoptsFrom = lowest.ToMessage(),
            State = new GrainState { Kind = activation.Kind, Identity = activation.Identity, Epoch = activation.Epoch.ToMessage() },
        },
    };

    void Forget(Member host)
    {
        lock (_gate) _holders.RemoveAll(holder => holder.Uid == host.Uid);
    }

    void Fence(Member host, Epoch before)
    {
        Forget(host);
        lock (_gate)
        {
            if (!ApplicationAddress.Is(host.Address))
            {
                _fences.AddMember(host, before);
                return;
            }

            // A node that is not attached at this moment loses its grains too, so it can no longer be asked for them.
            var spared = ApplicationNodes().Select(other => other.Uid.Value).Where(uid => uid != host.Uid.Value).ToHashSet();
            _holders.RemoveAll(holder => ApplicationAddress.Is(holder.Address) && !spared.Contains(holder.Uid.Value));
            _fences.AddApplications(before, spared);
        }
    }

    /// <summary>After this time, a lost node has ended the grains that no leader has adopted.</summary>
    void ExpireLater(Member host)
    {
        if (_expiring.Add(host.Uid)) node.After(2 * node.Options.ActivationTimeout, () => Expire(host));
    }

    /// <summary>Replaces the unconfirmed activations of an application node with a fence, because that node may never return.</summary>
    void Expire(Member host)
    {
        lock (_gate)
        {
            _expiring.Remove(host.Uid);
            if (attachments.Find(host.Address) is not null)
            {
                // A fence would also end the grains that it still runs, so this waits for its loss.
                if (_unconfirmed.Values.Any(known => known.Host.Uid == host.Uid) && replica.Leads(leader.Generation, leader.Term)) ExpireLater(host);
                return;
            }

            var expired = _unconfirmed.Where(known => known.Value.Host.Uid == host.Uid).ToList();
            foreach (var (grain, _) in expired) _unconfirmed.Remove(grain);
            if (expired.Count > 0) Fence(host, After(expired.Max(known => known.Value.Lowest)));
        }
    }

    /// <summary>Returns the commit that holds all fences so far. Concurrent activations share it.</summary>
    Task<Failure?> CommitFencesAsync()
    {
        lock (_gate)
        {
            var hasFailed = _fenced is { IsCompleted: true, Result: not null };
            if (!_fences.HasNew && !hasFailed) return _fenced;
            return _fenced = CommitAsync(_fences.TakeCommand(Members().Select(member => member.Uid.Value)));
        }
    }

    async Task<Failure?> CommitAsync(SurvivorFences fences)
    {
        var command = Commands.Of(GrainStatePart.PartName, new GrainCommand { Fences = fences }.ToByteString(), null, 0, replica.NowMs);
        var (reply, failure, _) = await replica.ProposeWithIndexAsync(command, node.Deadlines.After(node.Options.ActivationTimeout));
        if ((reply?.Failure ?? failure) is { } failed) return Failures.NotExecuted(failed.Code, failed.Message);
        lock (_gate) _fences.Committed(fences);
        return null;
    }

    /// <summary>A node that may have a grain, and the lowest epoch with which that grain may continue.</summary>
    sealed record Candidate(Member Host, Epoch Lowest);
}
