using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Membership;

/// <summary>
/// The Paxos proposer within a sealed set. It tracks the ballot in progress, the responses to it, and how long to wait for other nodes' ballots.
/// </summary>
sealed class Proposer(
    NodeInfo self,
    FormingSettings settings,
    FormingTiming timing,
    FormingClock clock,
    FormingContacts contacts,
    FormingRecord record,
    FormingOutbox outbox,
    IRandomSource random)
{
    readonly SortedDictionary<ulong, FormingPromise> _promises = [];
    readonly SortedSet<ulong> _accepts = [];
    FormingBallot? _ballot;
    FormedCluster? _proposal;
    ulong _highestCounter;
    long _ballotEnds;

    int Majority => QuorumMath.Majority((int)settings.Expect);

    /// <summary>Restarts the ballot timeout at the beginning of a round or ballot.</summary>
    public void BeginToWait() => _ballotEnds = clock.Now + Patience();

    /// <summary>Extends the ballot timeout because a ballot is making progress.</summary>
    public void WaitLonger() => _ballotEnds = Math.Max(_ballotEnds, clock.Now + Patience());

    /// <summary>Starts a ballot if one is due. The node with the lowest uid proposes first, and any node proposes after a ballot times out.</summary>
    public void Propose()
    {
        if (!record.Durable.Sealed || record.Durable.Binding.Round != record.Round) return;
        var binding = record.Binding!;
        var first = _ballot is null && binding.Uids.Where(u => u == self.Uid || contacts.Present.Any(c => c.Node.Uid == u)).Min() == self.Uid
            && record.Promised is null;
        if (!first && clock.Now < _ballotEnds) return;

        Abandon();
        _highestCounter = Math.Max(_highestCounter, record.Promised?.Counter ?? 0) + 1;
        _ballot = new FormingBallot { Counter = _highestCounter, Proposer = self.Uid };
        BeginToWait();
        foreach (var node in binding.Nodes)
            outbox.Post(contacts.Newest(node), new FormingMessage { Prepare = new FormingPrepare { Ballot = _ballot, Binding = binding.Clone() } });
    }

    public void Abandon()
    {
        _ballot = null;
        _proposal = null;
        _promises.Clear();
        _accepts.Clear();
    }

    public void Receive(NodeInfo from, FormingPromise promise)
    {
        _highestCounter = Math.Max(_highestCounter, promise.Promised?.Counter ?? 0);
        if (_ballot is null || promise.Round != record.Round || !_ballot.Equals(promise.Ballot) || _proposal is not null) return;
        if (Ballots.Compare(promise.Promised, promise.Ballot) > 0 || !record.Binding!.Uids.Contains(from.Uid)) return;

        _promises[from.Uid] = promise;
        if (_promises.Count < Majority) return;
        var accepted = _promises.Values.Select(p => p.Accepted).Aggregate(default(FormingAccepted), Ballots.Later);
        _proposal = accepted?.Value ?? record.Binding.Inherited?.Value ?? NewCluster(record.Binding);
        foreach (var node in record.Binding.Nodes)
            outbox.Post(
                contacts.Newest(node),
                new FormingMessage { Accept = new FormingAccept { Round = record.Round, Ballot = _ballot, Value = _proposal } });
    }

    /// <returns>The chosen value, once a majority has accepted it.</returns>
    public FormedCluster? Receive(NodeInfo from, FormingAcceptReply reply)
    {
        _highestCounter = Math.Max(_highestCounter, reply.Promised?.Counter ?? 0);
        if (_ballot is null || _proposal is null || reply.Round != record.Round || !_ballot.Equals(reply.Ballot)) return null;
        if (Ballots.Compare(reply.Promised, reply.Ballot) > 0 || !record.Binding!.Uids.Contains(from.Uid)) return null;

        _accepts.Add(from.Uid);
        return _accepts.Count >= Majority ? _proposal : null;
    }

    FormedCluster NewCluster(FormingBinding binding)
    {
        var nodes = binding.Nodes.Select(contacts.Newest).OrderBy(n => n.Name, StringComparer.Ordinal).ThenBy(n => n.Uid).ToArray();
        var voters = nodes.Length >= 5 ? 5 : nodes.Length >= 3 ? 3 : 1;
        var cluster = new FormedCluster
        {
            ClusterId = ClusterIds.Create(random.NextUInt64(), clock.UnixMs),
            Partitions = settings.Partitions,
            ReplicationFactor = settings.ReplicationFactor,
        };
        cluster.Members.Add(nodes);
        cluster.CoordinatorVoters.Add(nodes.Take(voters).Select(n => n.Uid));
        return cluster;
    }

    long Patience() => timing.BallotMs + random.Next((int)timing.BallotMs);
}
