using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft.Tests;

/// <summary>Tests the behavior of suspect replicas that the interaction scripts cannot express.</summary>
public sealed class SuspectReplicaTests
{
    static readonly NodeUid Self = new(2);
    static readonly GroupConfig Members = new() { Voters = { 1, 2, 3 } };

    [Fact]
    public void A15_A_replica_that_lost_term_and_vote_too_follows_and_is_never_trusted()
    {
        var core = Start(new Suspicion("damaged", TermIsLost: true));
        for (var round = 0; round < 5; round++)
        {
            var inquiry = Answer(core, Append(core, inquiry: 0)).Inquiry;
            Assert.NotEqual(0ul, inquiry);
            Assert.NotEqual(0ul, Answer(core, Append(core, inquiry)).Inquiry);
        }

        Assert.True(core.IsSuspect);
        Assert.False(Votes(core));
    }

    [Fact]
    public void A15_Only_a_response_to_an_inquiry_sent_since_this_start_makes_it_trusted()
    {
        var core = Start(new Suspicion("damaged"));
        var inquiry = Answer(core, Append(core, inquiry: 0)).Inquiry;
        Assert.NotEqual(0ul, Answer(core, Append(core, inquiry + 2)).Inquiry);
        Assert.True(core.IsSuspect);
        Assert.Equal(0ul, Answer(core, Append(core, inquiry)).Inquiry);
        Assert.False(core.IsSuspect);
        Assert.True(Votes(core));
    }

    [Fact]
    public void A15_The_response_of_a_leader_of_an_earlier_term_is_discarded()
    {
        var core = Start(new Suspicion("damaged"));
        var inquiry = Answer(core, Append(core, inquiry: 0)).Inquiry;

        // Leader 1 reports last index 5, which the replica does not have yet. Then node 3 becomes leader and has not responded to the inquiry yet.
        Answer(core, Append(core, inquiry, last: 5));
        Answer(core, Append(core, inquiry: 0, from: 3, term: 4, entries: 5));
        Assert.True(core.IsSuspect);
        Answer(core, Append(core, inquiry, from: 3, term: 4, last: 6));
        Assert.True(core.IsSuspect);
    }

    [Fact]
    public void A15_A_suspect_replica_grants_no_vote_not_even_the_one_that_it_gave_before()
    {
        Assert.False(Votes(Start(new Suspicion("damaged"), vote: new NodeUid(3))));
        Assert.True(Votes(Start(suspicion: null, vote: new NodeUid(3))));
    }

    /// <summary>
    /// The replica may have voted for a leader of a later term, but now follows the old leader again. A read or lease that relied on it would miss
    /// later commits.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A15_A_replica_that_lost_its_term_confirms_no_read_and_gives_no_lease(bool isLost)
    {
        var core = Start(new Suspicion("damaged", TermIsLost: isLost), leases: true);
        core.Now = 1_000;
        core.Step(new RaftMessage
        {
            Group = 7,
            From = 1,
            To = Self.Value,
            Term = 3,
            Heartbeat = new Heartbeat { ReadContext = 5, SentAt = 70, LeaseMicros = 100 },
        });
        var answer = Drain(core).Single().HeartbeatResponse;
        Assert.Equal(isLost ? (0ul, 0L) : (5ul, 70L), (answer.ReadContext, answer.SentAt));
    }

    [Fact]
    public void A15_A_replica_that_lacks_what_it_has_acknowledged_is_suspect_until_the_leader_has_repaired_it()
    {
        var core = Start(suspicion: null);
        core.Step(Heartbeat(commit: 5));
        Assert.Contains("acknowledged entry 5", core.Suspicion?.Reason, StringComparison.Ordinal);

        // The inquiry makes the leader forget the acknowledgments, so a restart must find the suspicion in the log by then.
        var first = core.TakeReady();
        var write = first.Write!;
        Assert.Equal(core.Suspicion, write.Log.Suspected);
        Assert.All(first.Messages, message => Assert.Equal(0ul, message.HeartbeatResponse.Inquiry));
        core.Durable(write);
        core.Step(Heartbeat(commit: 5));
        var inquiry = Drain(core).Single().HeartbeatResponse.Inquiry;
        Assert.NotEqual(0ul, inquiry);
        Assert.False(Votes(core));

        Assert.NotEqual(0ul, Answer(core, Append(core, inquiry, last: 5, entries: 4)).Inquiry);
        Assert.Equal(0ul, Answer(core, Append(core, inquiry, last: 5, entries: 5)).Inquiry);
        Assert.False(core.IsSuspect);
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void A15_A_heartbeat_commits_no_entry_that_an_old_copy_has_in_place_of_the_acknowledged_one(ulong commitTerm, bool isSuspect)
    {
        var recovered = new RecoveredGroup(new GroupId(7), new HardState(2, default, 0), Members, null, [new Entry { Index = 1, Term = 2 }]);
        var core = new RaftNode(new RaftConfig(new GroupId(7), Self), recovered, appliedIndex: 0, new Xoshiro256(1));
        core.Step(Heartbeat(commit: 1, commitTerm));
        Assert.Equal((isSuspect, isSuspect ? 0ul : 1ul), (core.IsSuspect, core.CommitIndex));
    }

    static RaftMessage Heartbeat(ulong commit, ulong commitTerm = 0) =>
        new() { Group = 7, From = 1, To = Self.Value, Term = 3, Heartbeat = new Heartbeat { LeaderCommit = commit, CommitTerm = commitTerm } };

    static RaftNode Start(Suspicion? suspicion, NodeUid vote = default, bool leases = false)
    {
        var recovered = new RecoveredGroup(new GroupId(7), new HardState(3, vote, 0), Members, Snapshot: null, [], suspicion);
        return new RaftNode(new RaftConfig(new GroupId(7), Self) { LeaseReads = leases }, recovered, appliedIndex: 0, new Xoshiro256(1));
    }

    /// <summary>Creates an append from a leader with the given last index. It carries the given number of entries, starting at index 1.</summary>
    static RaftMessage Append(RaftNode core, ulong inquiry, ulong from = 1, ulong term = 3, ulong last = 0, int entries = 0)
    {
        var request = new AppendRequest { Inquiry = inquiry, LastIndex = last };
        for (var i = 1; i <= entries; i++) request.Entries.Add(new Entry { Index = (ulong)i, Term = term });
        return new RaftMessage { Group = 7, From = from, To = core.Self.Value, Term = term, AppendRequest = request };
    }

    static AppendResponse Answer(RaftNode core, RaftMessage message)
    {
        core.Step(message);
        return Drain(core).Last(m => m.BodyCase == RaftMessage.BodyOneofCase.AppendResponse).AppendResponse;
    }

    static bool Votes(RaftNode core)
    {
        for (var i = 0; i < 30; i++) core.Tick();
        Drain(core);
        core.Step(new RaftMessage
        {
            Group = 7,
            From = 3,
            To = core.Self.Value,
            Term = Math.Max(core.Term, 3),
            VoteRequest = new VoteRequest { LastLogIndex = 9, LastLogTerm = 9 },
        });
        return Drain(core).Any(m => m is { BodyCase: RaftMessage.BodyOneofCase.VoteResponse, VoteResponse.Granted: true });
    }

    static List<RaftMessage> Drain(RaftNode core)
    {
        var messages = new List<RaftMessage>();
        while (core.HasReady)
        {
            var ready = core.TakeReady();
            messages.AddRange(ready.Messages);
            if (ready.Write is { } write) core.Durable(write);
        }

        return messages;
    }
}
