using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Tests.Interaction;

namespace ActorCluster.Raft.Tests;

/// <summary>
/// Tests the server behavior that the Raft paper and thesis require. Each test covers the sentence that it quotes and is named after its section. The
/// idea comes from raft_paper_test.go of etcd-io/raft.
/// </summary>
public sealed partial class RaftPaperTests
{
    /// <summary>Creates a message from replica 2 to replica 1 in the given term.</summary>
    static RaftMessage FromTwo(ulong term, Action<RaftMessage> body)
    {
        var message = new RaftMessage { Group = 7, From = 2, To = 1, Term = term };
        body(message);
        return message;
    }

    static Action<RaftMessage> Body(RaftMessage.BodyOneofCase kind) => m =>
    {
        switch (kind)
        {
            case RaftMessage.BodyOneofCase.AppendRequest: m.AppendRequest = new AppendRequest(); break;
            case RaftMessage.BodyOneofCase.AppendResponse: m.AppendResponse = new AppendResponse(); break;
            case RaftMessage.BodyOneofCase.Heartbeat: m.Heartbeat = new Heartbeat(); break;
            case RaftMessage.BodyOneofCase.HeartbeatResponse: m.HeartbeatResponse = new HeartbeatResponse(); break;
            case RaftMessage.BodyOneofCase.VoteRequest: m.VoteRequest = new VoteRequest { LeaderTransfer = true }; break;
            case RaftMessage.BodyOneofCase.VoteResponse: m.VoteResponse = new VoteResponse(); break;
            default: throw new ArgumentOutOfRangeException(nameof(kind), kind, "no message of the protocol");
        }
    };

    /// <summary>Creates a world in which replica 1 has the given role in term 1.</summary>
    static World InRole(RaftRole role)
    {
        var world = World.OfVoters(3);
        if (role == RaftRole.Leader) world.Elect(1);
        if (role == RaftRole.Follower) world.Elect(2);
        if (role == RaftRole.Candidate)
        {
            world.Campaign(1);
            world.Stabilize(m => m.BodyCase != RaftMessage.BodyOneofCase.VoteResponse || m.VoteResponse.PreVote);
        }

        Assert.Equal((role, 1ul), (world.Core(1).Role, world.Core(1).Term));
        world.Drop(_ => true);
        return world;
    }

    public static TheoryData RolesAndMessages
    {
        get
        {
            var data = new TheoryData<RaftRole, RaftMessage.BodyOneofCase>();
            foreach (var role in new[] { RaftRole.Follower, RaftRole.Candidate, RaftRole.Leader })
            {
                for (var kind = RaftMessage.BodyOneofCase.VoteRequest; kind <= RaftMessage.BodyOneofCase.HeartbeatResponse; kind++)
                    data.Add(role, kind);
            }

            return data;
        }
    }

    /// <summary>"If a candidate or leader discovers that its term is out of date, it immediately reverts to follower state" (5.1).</summary>
    [Theory]
    [MemberData(nameof(RolesAndMessages))]
    internal void Section_5_1_A_larger_term_in_any_message_makes_any_server_a_follower_of_that_term(RaftRole role, RaftMessage.BodyOneofCase kind)
    {
        var world = InRole(role);
        world.Core(1).Step(FromTwo(9, Body(kind)));
        Assert.Equal((RaftRole.Follower, 9ul), (world.Core(1).Role, world.Core(1).Term));
    }

    /// <summary>"If a server receives a request with a stale term number, it rejects the request" (5.1), regardless of its role.</summary>
    [Theory]
    [MemberData(nameof(RolesAndMessages))]
    internal void Section_5_1_A_message_of_a_stale_term_changes_nothing(RaftRole role, RaftMessage.BodyOneofCase kind)
    {
        var world = InRole(role);
        world.Stabilize(1);
        var before = (world.Core(1).Term, world.Core(1).Vote, world.Core(1).Leader, world.Core(1).LastIndex, world.Core(1).CommitIndex);
        world.Core(1).Step(FromTwo(0, Body(kind)));
        if (world.Core(1).HasReady) world.TakeReady(1);
        Assert.Equal(role, world.Core(1).Role);
        Assert.Equal(before, (world.Core(1).Term, world.Core(1).Vote, world.Core(1).Leader, world.Core(1).LastIndex, world.Core(1).CommitIndex));
        Assert.All(world.Network, m => Assert.Equal(1ul, m.Term)); // every response carries the current term
    }

    /// <summary>"When servers start up, they begin as followers" (5.2). This includes former leaders.</summary>
    [Fact]
    public void Section_5_2_A_server_begins_as_a_follower()
    {
        var world = World.OfVoters(3);
        Assert.All(world.Replicas.Values, r => Assert.Equal((RaftRole.Follower, 0ul), (r.Core.Role, r.Core.Term)));
        world.Elect(1);
        world[1].Crash();
        world[1].Restart();
        Assert.Equal((RaftRole.Follower, 1ul), (world.Core(1).Role, world.Core(1).Term));
    }

    /// <summary>"A server remains in follower state as long as it receives valid RPCs from a leader or candidate" (5.2).</summary>
    [Fact]
    public void Section_5_2_A_follower_that_hears_its_leader_in_time_never_campaigns()
    {
        var world = World.OfVoters(3);
        world.Elect(1);
        for (var round = 0; round < 100; round++)
        {
            world.Tick(3, 9);
            world.Tick(2, 1);
            world.Tick(1, 2);
            world.Stabilize();
        }

        Assert.Equal((RaftRole.Leader, 1ul), (world.Core(1).Role, world.Core(1).Term));
    }

    /// <summary>"Leaders send periodic heartbeats to all followers in order to maintain their authority" (5.2).</summary>
    [Fact]
    public void Section_5_2_A_leader_sends_heartbeats_to_all_other_servers_at_its_interval()
    {
        var world = World.OfVoters(5);
        world.Elect(1);
        world.Drop(_ => true);
        var sent = new List<int>();
        for (var tick = 1; tick <= 8; tick++)
        {
            world.Tick(1);
            world.TakeReady(1);
            sent.Add(world.Drop(m => m.BodyCase == RaftMessage.BodyOneofCase.Heartbeat));
        }

        Assert.Equal([0, 4, 0, 4, 0, 4, 0, 4], sent);
    }

    /// <summary>
    /// "To begin an election, a follower increments its current term and transitions to candidate state. It then votes for itself and issues
    /// RequestVote RPCs in parallel to each of the other servers" (5.2). The requests carry its last log term and index (5.4.1).
    /// </summary>
    [Fact]
    public void Section_5_2_A_candidate_increments_its_term_votes_for_itself_and_requests_all_other_votes()
    {
        var world = World.OfVoters(5);
        world[1].Begin([1, 1, 3], term: 4);
        world.Campaign(1);
        world.Stabilize(m => m.BodyCase is RaftMessage.BodyOneofCase.VoteRequest or RaftMessage.BodyOneofCase.VoteResponse && IsPreVote(m));

        Assert.Equal((RaftRole.Candidate, 5ul, new NodeUid(1)), (world.Core(1).Role, world.Core(1).Term, world.Core(1).Vote));
        var requests = world.Network.Where(m => m.BodyCase == RaftMessage.BodyOneofCase.VoteRequest).ToList();
        Assert.Equal([2, 3, 4, 5], requests.Select(m => m.To));
        Assert.All(requests, m => Assert.Equal((5ul, 3ul, 3ul), (m.Term, m.VoteRequest.LastLogTerm, m.VoteRequest.LastLogIndex)));
    }

    static bool IsPreVote(RaftMessage message) =>
        message.BodyCase == RaftMessage.BodyOneofCase.VoteRequest ? message.VoteRequest.PreVote : message.VoteResponse.PreVote;

    /// <summary>
    /// "A candidate wins an election if it receives votes from a majority of the servers in the full cluster for the same term" (5.2).
    /// </summary>
    [Theory]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    [InlineData(4, 2)]
    [InlineData(5, 2)]
    [InlineData(5, 3)]
    [InlineData(7, 3)]
    [InlineData(7, 4)]
    public void Section_5_2_A_candidate_with_a_majority_of_the_votes_leads_and_one_with_fewer_does_not(int voters, int votes)
    {
        var world = World.OfVoters(voters);
        world.Campaign(1);
        world.Stabilize(IsPreVoteMessage);
        Assert.Equal(RaftRole.Candidate, world.Core(1).Role);
        for (var voter = 2; voter <= votes; voter++) Vote((ulong)voter, granted: true);
        if (votes > 1) Vote(2, granted: true); // a duplicate vote counts only once
        Assert.Equal(2 * votes > voters ? RaftRole.Leader : RaftRole.Candidate, world.Core(1).Role);

        void Vote(ulong from, bool granted) =>
            world.Core(1).Step(new RaftMessage { Group = 7, From = from, To = 1, Term = 1, VoteResponse = new VoteResponse { Granted = granted } });

        static bool IsPreVoteMessage(RaftMessage m) =>
            m.BodyCase is RaftMessage.BodyOneofCase.VoteRequest or RaftMessage.BodyOneofCase.VoteResponse && IsPreVote(m);
    }

    /// <summary>
    /// "If the leader's term is at least as large as the candidate's current term, then the candidate recognizes the leader as legitimate and
    /// returns to follower state. If the term is smaller, the candidate rejects the RPC and continues in candidate state" (5.2).
    /// </summary>
    [Theory]
    [InlineData(0, RaftRole.Candidate)]
    [InlineData(1, RaftRole.Follower)]
    [InlineData(2, RaftRole.Follower)]
    internal void Section_5_2_A_candidate_follows_a_leader_of_its_term_or_a_later_one(ulong term, RaftRole role)
    {
        var world = InRole(RaftRole.Candidate);
        world.Core(1).Step(FromTwo(term, m => m.AppendRequest = new AppendRequest()));
        Assert.Equal(role, world.Core(1).Role);
        Assert.Equal(role == RaftRole.Candidate ? NodeUid.None : new NodeUid(2), world.Core(1).Leader);
    }

    /// <summary>Granting a vote delays the voter's own election by a full timeout, but rejecting a request does not (5.2).</summary>
    [Theory]
    [InlineData(1, true)]
    [InlineData(0, false)]
    public void Section_5_2_Granting_a_vote_restarts_the_election_timer_and_refusing_one_does_not(ulong lastIndex, bool restarts)
    {
        var world = World.OfVoters(3);
        world[1].Begin([1], term: 1);
        var untilCampaign = 0;
        for (; world.Core(1).Role == RaftRole.Follower; untilCampaign++) world.Tick(1);
        world = World.OfVoters(3);
        world[1].Begin([1], term: 1);
        world.Tick(1, untilCampaign - 1);
        world.Core(1).Step(FromTwo(1, m => m.VoteRequest = new VoteRequest { LastLogTerm = lastIndex, LastLogIndex = lastIndex }));
        Assert.Equal(restarts ? new NodeUid(2) : NodeUid.None, world.Core(1).Vote);
        world.Tick(1);
        Assert.Equal(restarts ? RaftRole.Follower : RaftRole.PreCandidate, world.Core(1).Role);
    }

    /// <summary>Heartbeats belong to one term, so a deposed leader sends none, however many ticks pass (5.2).</summary>
    [Fact]
    public void Section_5_2_A_deposed_leader_sends_no_heartbeat()
    {
        var world = InRole(RaftRole.Leader);
        world.Core(1).Step(FromTwo(2, m => m.Heartbeat = new Heartbeat()));
        world.Stabilize(1);
        world.Drop(_ => true);
        for (var i = 0; i < 100; i++)
        {
            world.Tick(1);
            if (world.Core(1).HasReady) world.TakeReady(1);
        }

        Assert.DoesNotContain(world.Network, m => m.BodyCase is RaftMessage.BodyOneofCase.Heartbeat or RaftMessage.BodyOneofCase.AppendRequest);
        Assert.All(world.Network, m => Assert.True(IsPreVote(m)));
    }

    /// <summary>"each candidate will time out and start a new election by incrementing its term" (5.2).</summary>
    [Fact]
    public void Section_5_2_A_candidate_that_is_not_elected_retries_in_the_next_term()
    {
        var world = InRole(RaftRole.Candidate);
        world.Tick(1, 20);
        world.Stabilize(m => m.BodyCase is not (RaftMessage.BodyOneofCase.VoteRequest or RaftMessage.BodyOneofCase.VoteResponse) || IsPreVote(m));
        Assert.Equal((RaftRole.Candidate, 2ul), (world.Core(1).Role, world.Core(1).Term));
        world.Stabilize();
        Assert.Equal((RaftRole.Leader, 2ul), (world.Core(1).Role, world.Core(1).Term));
    }

    /// <summary>"If one server's current term is smaller than the other's, then it updates its current term to the larger value" (5.1).</summary>
    [Fact]
    public void Section_5_1_A_server_adopts_a_larger_term_and_becomes_follower()
    {
        var world = World.OfVoters(3);
        world.Elect(1);
        world.Core(1).Step(new RaftMessage { Group = 7, From = 2, To = 1, Term = 9, AppendResponse = new AppendResponse() });
        Assert.Equal((9ul, RaftRole.Follower), (world.Core(1).Term, world.Core(1).Role));
    }

    /// <summary>"If a server receives a request with a stale term number, it rejects the request" (5.1).</summary>
    [Fact]
    public void Section_5_1_A_stale_append_is_rejected_and_its_sender_learns_the_term()
    {
        var world = World.OfVoters(3);
        world.Elect(1);
        world.Elect(2);
        var last = world.Core(3).LastIndex;
        world.Core(3).Step(new RaftMessage
        {
            Group = 7,
            From = 1,
            To = 3,
            Term = 1,
            AppendRequest = new AppendRequest { PrevLogIndex = last, PrevLogTerm = 2, Entries = { new Entry { Index = last + 1, Term = 1 } } },
        });
        world.TakeReady(3);
        var answer = Assert.Single(world.Network);
        Assert.Equal(last, world.Core(3).LastIndex);
        Assert.Equal((2ul, false), (answer.Term, answer.AppendResponse.Success));
    }

    /// <summary>"Each server will vote for at most one candidate in a given term, on a first-come-first-served basis" (5.2).</summary>
    [Fact]
    public void Section_5_2_A_server_votes_once_per_term_also_after_a_restart()
    {
        var world = World.OfVoters(3);
        RaftMessage Request(ulong from) => new() { Group = 7, From = from, To = 2, Term = 1, VoteRequest = new VoteRequest() };
        world.Core(2).Step(Request(1));
        world.Stabilize(2);
        Assert.Equal(new NodeUid(1), world.Core(2).Vote);
        world[2].Crash();
        world[2].Restart();
        world.Drop(_ => true);

        world.Core(2).Step(Request(3));
        world.Stabilize(2);

        Assert.Equal(new NodeUid(1), world.Core(2).Vote);
        Assert.False(Assert.Single(world.Network, m => m.To == 3).VoteResponse.Granted);
    }

    /// <summary>"election timeouts are chosen randomly from a fixed interval" (5.2).</summary>
    [Fact]
    public void Section_5_2_Election_timeouts_spread_over_their_interval()
    {
        var timeouts = new HashSet<int>();
        for (ulong seed = 0; seed < 200; seed++)
        {
            var world = World.OfVoters(3, seed: seed);
            var ticks = 0;
            while (world.Core(1).Role == RaftRole.Follower)
            {
                world.Tick(1);
                ticks++;
            }

            timeouts.Add(ticks);
        }

        Assert.Equal(Enumerable.Range(10, 10), timeouts.Order());
    }
}
