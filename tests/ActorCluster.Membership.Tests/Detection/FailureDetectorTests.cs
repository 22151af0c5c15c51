using ActorCluster.Protocol.Membership;
using static ActorCluster.Membership.Tests.Build;

namespace ActorCluster.Membership.Tests;

public class FailureDetectorTests
{
    readonly FailureDetector _detector = new(Uid(1), "node-1", Random());
    readonly MemberTable _table = Table(1, Coordinator(1, 2, 3).View);

    public FailureDetectorTests() => _detector.SetMembers(_table.Snapshot);

    [Fact]
    public void A12_B13_ThreePeriodsMissedInARow_Unreachable_WithEvidence()
    {
        var seen = Run(0, 2000, answers: [3]);
        Assert.Equal([Reachability.Suspected, Reachability.ObservedUnreachable], seen.Select(o => o.Reachability));
        var evidence = seen[1].Evidence;
        Assert.Equal(
            "node-1 probed node-2 at n2:4050: 3 periods in a row missed (1500 ms), directly and through node-3; never responded; "
                + "confirmed by node-3; own health score 0",
            evidence);
        Assert.All(seen, o => Assert.Equal(Uid(2), o.Subject));
    }

    [Fact]
    public void WithoutConfirmation_TheSuspicionTakesLonger()
    {
        Assert.DoesNotContain(Run(0, 2450, answers: [3], nacks: false), o => o.Reachability == Reachability.ObservedUnreachable);
        var seen = Assert.Single(Run(2500, 2500, answers: [3], nacks: false));
        Assert.Contains("5 periods in a row missed (2500 ms)", seen.Evidence, StringComparison.Ordinal);
        Assert.Contains("confirmed by no other member", seen.Evidence, StringComparison.Ordinal);
    }

    [Fact]
    public void SuspicionFromAnotherMember_Confirms()
    {
        Run(0, 700, answers: [3], nacks: false);
        _detector.Confirm(Uid(2), 1, observer: Uid(2)); // The subject's own report is not a confirmation.
        _detector.Confirm(Uid(2), 1, observer: Uid(9)); // This observer is not a member.
        _detector.Confirm(Uid(2), 1, observer: Uid(3));
        var seen = Run(750, 1500, answers: [3], nacks: false);
        Assert.EndsWith("confirmed by node-3; own health score 0", seen[^1].Evidence, StringComparison.Ordinal);
        Assert.Equal(Reachability.ObservedUnreachable, seen[^1].Reachability);
    }

    [Fact]
    public void UnsolicitedNack_ConfirmsNothing()
    {
        for (long now = 0; now <= 2000; now += 50)
        {
            foreach (var output in _detector.Tick(now))
            {
                // The relay has not received the request yet.
                if (output is SendProbe { Probe.To: 2 } probe)
                    _detector.Receive(new ProbeNack { Relay = 3, Subject = 2, Sequence = probe.Probe.Sequence });
                if (output is SendProbe { Probe.To: 3 } direct)
                    _detector.Receive(new ProbeAck { Subject = 3, Incarnation = 1, Sequence = direct.Probe.Sequence }, now);
                if (output is SendIndirectProbe indirect)
                    _detector.Receive(new ProbeNack { Relay = 8, Subject = 2, Sequence = indirect.Probe.Sequence });
                Assert.False(output is Observed { Reachability: Reachability.ObservedUnreachable });
            }
        }
    }

    [Fact]
    public void NodeThatHadToRefute_ProbesMoreSlowly_UntilItsProbesAreAnswered()
    {
        Run(0, 450, answers: [2, 3]);
        _detector.SelfRefuted();
        Run(500, 500, answers: [2, 3]);
        Assert.Equal(1, _detector.HealthScore);
        Assert.Empty(Run(550, 1450, answers: [])); // No new period starts, because this one is twice as long.
        Assert.Equal(0, _detector.MissesOf(Uid(2)));
        Run(1500, 1500, answers: [2, 3]);
        Assert.Equal(0, _detector.HealthScore);
    }

    [Fact]
    public void LateTicks_AndRelaysThatAreSilent_RaiseTheScore()
    {
        Run(0, 450, answers: [2, 3]);
        Run(800, 800, answers: [2, 3]); // The tick is 350 ms late. The period still counts, and it worsens this node's health score.
        Assert.Equal(1, _detector.HealthScore);
        Assert.Equal(0, _detector.StarvedPeriods);

        var cutOff = new FailureDetector(Uid(1), "node-1", Random());
        cutOff.SetMembers(_table.Snapshot);
        for (long now = 0; now <= 500; now += 50) cutOff.Tick(now);
        Assert.Equal(1, cutOff.HealthScore); // No member acknowledges a probe, and no relay responds.
    }

    [Fact]
    public void Evidence_IncludesPhi()
    {
        Run(0, 4950, answers: [2, 3]);
        Assert.InRange(_detector.PhiOf(Uid(2), 4500 + 500)!.Value, 0.2, 0.4);
        var seen = Run(5000, 6500, answers: [3]);
        Assert.Contains("last response 2000 ms ago, phi 50 or more;", seen[^1].Evidence, StringComparison.Ordinal);
    }

    /// <summary>An older node also reports a stalled log, which is now a matter of fitness.</summary>
    [Fact]
    public void NodeWithStalledActors_IsNotHealthy_EvenIfItResponds()
    {
        var seen = new List<Observed>();
        for (long now = 0; now <= 2500; now += 50)
        {
            foreach (var output in _detector.Tick(now))
            {
                if (output is SendProbe probe)
                {
                    var answer = new ProbeAck
                    {
                        Subject = probe.Probe.To,
                        Incarnation = 1,
                        Sequence = probe.Probe.Sequence,
                        ActorsIdleMs = 9_000,
                    };
                    if (probe.Probe.To == 2) answer.ActorsIdleMs = 10_001;
                    _detector.Receive(answer, now);
                }

                if (output is RetryProbe retry) Assert.Equal(2ul, retry.Probe.To);
                if (output is Observed observed) seen.Add(observed);
            }
        }

        Assert.All(seen, o => Assert.Equal(Uid(2), o.Subject));
        Assert.Equal(Reachability.ObservedUnreachable, seen[^1].Reachability);
        Assert.Contains("its socket responds, but its actors have been stalled for 10001 ms", seen[^1].Evidence, StringComparison.Ordinal);
    }

    [Fact]
    public void NonConsecutiveMisses_AreIgnored()
    {
        for (var round = 0; round < 6; round++)
        {
            Assert.DoesNotContain(Run(round * 1500, (round * 1500) + 950, answers: [3]), o => o.Reachability == Reachability.ObservedUnreachable);
            Run((round * 1500) + 1000, (round * 1500) + 1450, answers: [2, 3]);
        }
    }

    [Fact]
    public void ResponseThroughARelay_Counts()
    {
        var relayed = 0;
        for (long now = 0; now <= 4000; now += 50)
        {
            foreach (var output in _detector.Tick(now))
            {
                if (output is SendProbe { Probe.To: 3 } direct)
                    _detector.Receive(new ProbeAck { Subject = 3, Incarnation = 1, Sequence = direct.Probe.Sequence }, now);
                if (output is SendIndirectProbe indirect)
                {
                    relayed++;
                    Assert.Equal("n3:4050", indirect.RelayAddress);
                    _detector.Receive(new ProbeAck { Subject = 2, Incarnation = 1, Sequence = indirect.Probe.Sequence }, now);
                }

                Assert.IsNotType<Observed>(output);
            }
        }

        Assert.True(relayed >= 7);
    }

    [Fact]
    public void StarvedNode_SuspectsNoMember()
    {
        // The process stalls for seconds at a time, so it cannot know which members would have responded.
        for (long now = 0; now < 60_000; now += 3000) Assert.DoesNotContain(_detector.Tick(now), o => o is Observed);
        Assert.True(_detector.StarvedPeriods > 10);
    }

    [Fact]
    public void ResponsesOfAnOldIncarnation_AreIgnored()
    {
        _table.Merge(new Observation { Subject = 2, Incarnation = 2, Observer = 2, Node = Node(2, 2) });
        _detector.SetMembers(_table.Snapshot);
        var seen = Run(0, 2000, answers: [2, 3]); // The acks carry incarnation 1.
        Assert.Contains(seen, o => o.Subject == Uid(2) && o.Reachability == Reachability.ObservedUnreachable);
    }

    [Fact]
    public void LargeCluster_ProbesOneAtATime_AndEveryMemberInTurn()
    {
        var uids = Enumerable.Range(1, 20).Select(i => (ulong)i).ToArray();
        var detector = new FailureDetector(Uid(1), "node-1", Random());
        detector.SetMembers(Table(1, Coordinator(uids).View).Snapshot);
        var probed = new List<ulong>();
        for (long now = 0; now < 19 * 500; now += 50)
        {
            foreach (var output in detector.Tick(now))
            {
                if (output is not SendProbe probe) continue;
                probed.Add(probe.Probe.To);
                detector.Receive(new ProbeAck { Subject = probe.Probe.To, Incarnation = 1, Sequence = probe.Probe.Sequence }, now);
            }
        }

        Assert.Equal(19, probed.Count);
        Assert.Equal(19, probed.Distinct().Count());
    }

    /// <summary>In a partitioned large cluster, the message count must not grow with the product of the sizes of the two sides.</summary>
    [Fact]
    public void LargeCluster_HalfIsDown_ProbesPerPeriodStayBounded_AndAnUnreachableMemberCostsOneMessage()
    {
        var uids = Enumerable.Range(1, 200).Select(i => (ulong)i).ToArray();
        var table = Table(1, Coordinator(uids).View);
        var detector = new FailureDetector(Uid(1), "node-1", Random());
        detector.SetMembers(table.Snapshot);
        var (probes, indirect) = (0, 0);
        for (long now = 0; now < 900_000; now += 50)
        {
            var outputs = detector.Tick(now);
            if (outputs.Any(o => o is SendProbe)) (probes, indirect) = (0, 0);
            foreach (var output in outputs)
            {
                switch (output)
                {
                    case SendProbe { Probe: var probe }:
                        probes++;
                        if (probe.To <= 100) detector.Receive(new ProbeAck { Subject = probe.To, Incarnation = 1, Sequence = probe.Sequence }, now);
                        break;
                    case SendIndirectProbe { Probe: var probe, Relay: var relay }:
                        indirect++;
                        Assert.NotEqual(MemberState.Unreachable, table.Find(Uid(probe.Target))!.State);
                        if (relay.Value <= 100)
                            detector.Receive(new ProbeNack { Relay = relay.Value, Subject = probe.Target, Sequence = probe.Sequence });
                        break;
                    case Observed observed:
                        Assert.InRange(observed.Subject.Value, 101UL, 200UL);
                        table.Observe(observed.Subject, observed.Incarnation, observed.Reachability, observed.Evidence);
                        detector.SetMembers(table.Snapshot);
                        break;
                }
            }

            Assert.InRange(probes, 0, 9);
            Assert.InRange(indirect, 0, 27);
        }

        Assert.Equal(100, table.Members.Count(m => m.State == MemberState.Unreachable));
    }

    /// <summary>
    /// A node that died after requesting to join stays Joining until it is removed. Twenty such nodes must not use up all of the other members'
    /// probes.
    /// </summary>
    [Fact]
    public void LargeCluster_NewcomersThatDied_DoNotKeepAMembersDeathFromBeingFound()
    {
        var coordinator = Coordinator([.. Enumerable.Range(1, 20).Select(i => (ulong)i)]);
        for (ulong uid = 101; uid <= 120; uid++) coordinator.Decide(c => c.Join = new JoinDecision { Node = Node(uid) });
        var table = Table(1, coordinator.View);
        var detector = new FailureDetector(Uid(1), "node-1", Random());
        detector.SetMembers(table.Snapshot);
        long dies = 60_000, firstMissed = 0, found = 0;
        for (long now = 0; found == 0 && now < 2 * dies; now += 50)
        {
            foreach (var output in detector.Tick(now))
            {
                if (output is SendProbe { Probe: { To: 2 } } && now >= dies && firstMissed == 0) firstMissed = now;
                if (output is SendProbe { Probe: var probe } && probe.To <= 20 && (probe.To != 2 || now < dies))
                    detector.Receive(new ProbeAck { Subject = probe.To, Incarnation = 1, Sequence = probe.Sequence }, now);
                if (output is SendIndirectProbe { Probe: var indirect, Relay.Value: <= 20 and not 2 and var relay })
                    detector.Receive(new ProbeNack { Relay = relay, Subject = indirect.Target, Sequence = indirect.Sequence });
                if (output is not Observed observed) continue;
                table.Observe(observed.Subject, observed.Incarnation, observed.Reachability, observed.Evidence);
                detector.SetMembers(table.Snapshot);
                if (table.Find(Uid(2))!.State == MemberState.Unreachable) found = now;
            }
        }

        Assert.InRange(found - firstMissed, 1500, 3000);
    }

    [Fact]
    public void LargeCluster_Newcomer_DoesNotWaitForTheNextRound()
    {
        var uids = Enumerable.Range(1, 101).Select(i => (ulong)i).ToArray();
        var coordinator = Coordinator(uids);
        var waited = new List<int>();
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var table = Table(1, coordinator.View);
            var detector = new FailureDetector(Uid(1), "node-1", Random(seed));
            detector.SetMembers(table.Snapshot);
            Answer(detector, 0);
            var grown = Coordinator([.. uids, 500]);
            while (grown.View.View <= coordinator.View.View) grown.Decide(c => c.Update = Node(2, grown.View.View + 10));
            table.ApplySnapshot(grown.View);
            detector.SetMembers(table.Snapshot);
            var halfPeriods = 0;
            for (var found = false; !found; found = Answer(detector, halfPeriods * 250).Contains(500UL)) halfPeriods++;
            waited.Add(halfPeriods / 2);
        }

        Assert.InRange(waited.Average(), 30, 70); // Half a round on average, not a whole one.
    }

    /// <summary>Ticks the detector, acknowledges every probe immediately, and returns the probed members.</summary>
    static ulong[] Answer(FailureDetector detector, long nowMs)
    {
        var probes = detector.Tick(nowMs).OfType<SendProbe>().Select(s => s.Probe).ToArray();
        foreach (var probe in probes) detector.Receive(new ProbeAck { Subject = probe.To, Incarnation = 1, Sequence = probe.Sequence }, nowMs);
        return [.. probes.Select(p => p.To)];
    }

    List<Observed> Run(long from, long to, ulong[] answers, bool nacks = true)
    {
        var seen = new List<Observed>();
        for (var now = from; now <= to; now += 50)
        {
            foreach (var output in _detector.Tick(now))
            {
                if (output is SendProbe probe && answers.Contains(probe.Probe.To))
                    _detector.Receive(new ProbeAck { Subject = probe.Probe.To, Incarnation = 1, Sequence = probe.Probe.Sequence }, now);
                if (nacks && output is SendIndirectProbe indirect && answers.Contains(ulong.Parse(indirect.RelayAddress[1..^5], null)))
                    _detector.Receive(new ProbeNack
                    {
                        Relay = ulong.Parse(indirect.RelayAddress[1..^5], null),
                        Subject = indirect.Probe.Target,
                        Sequence = indirect.Probe.Sequence,
                    });
                if (output is not Observed observed) continue;
                seen.Add(observed);
                _table.Observe(observed.Subject, observed.Incarnation, observed.Reachability, observed.Evidence);
                _detector.SetMembers(_table.Snapshot);
            }
        }

        return seen;
    }
}
