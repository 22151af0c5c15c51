using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Membership;

/// <summary>
/// Detects unresponsive members using SWIM (Das, Gupta, Motivala, 2002). One member is probed in each period; small clusters probe all members in
/// each period. If half the period passes without an ack, the member is also probed indirectly through others. A member that misses several
/// consecutive periods is suspected. It becomes Unreachable once it has missed enough periods and its <see cref="MemberSuspicion"/> has timed out.
/// The detector only observes: the subject itself must announce its recovery, and only the coordinator removes it.
/// <para>
/// The detector accounts for its own node's health (Lifeguard, Dadgar et al. 2018): a period in which the local clock jumped is ignored, and
/// <see cref="LocalHealth"/> lengthens the periods.
/// </para>
/// </summary>
sealed class FailureDetector(NodeUid self, string selfName, IRandomSource random, DetectorOptions? options = null)
{
    /// <summary>
    /// With up to this many other members, relays are chosen from all eligible members. With more, a bounded number of random samples is used.
    /// </summary>
    const int FullScanLimit = 32;

    /// <summary>The number of random samples per relay needed.</summary>
    const int Draws = 8;

    readonly DetectorOptions _options = options ?? new DetectorOptions();
    readonly LocalHealth _health = new((options ?? new DetectorOptions()).MaxHealthScore);
    readonly Dictionary<ulong, ProbeTarget> _targets = [];
    readonly List<DetectorOutput> _outputs = [];

    /// <summary>The members that are probed in this period.</summary>
    readonly List<ProbeTarget> _probed = [];

    /// <summary>The members that missed the last period in which they were probed, longest missing first.</summary>
    readonly List<ProbeTarget> _missing = [];

    /// <summary>The members still to be probed in this round of a large cluster. The next one is last in the list.</summary>
    readonly List<ProbeTarget> _order = [];
    readonly List<ProbeTarget> _candidates = [];
    ProbeTarget[] _all = [];
    MembershipSnapshot _members = MembershipSnapshot.Empty(self);
    ulong _sequence;
    long _lastTick = long.MinValue;
    long _periodStart = long.MinValue;
    long _periodMs;
    bool _relayed;
    bool _late;
    bool _starved;
    bool _refuted;

    /// <summary>Gets the number of periods that were ignored because this node itself was late.</summary>
    public long StarvedPeriods { get; private set; }

    /// <summary>Gets the local health score. It is 0 if nothing suggests that this node is at fault.</summary>
    public int HealthScore => _health.Score;

    /// <summary>
    /// Updates the detector after a table change. All non-removed members except this node are monitored, and a newer incarnation starts with no
    /// misses. The monitored set changes only with the committed view. Observations about a member are read lazily, so a change costs the same in a
    /// cluster of any size.
    /// </summary>
    public void SetMembers(MembershipSnapshot members)
    {
        var viewChanged = members.View != _members.View;
        _members = members;
        if (viewChanged) SetStanding();
        foreach (var target in _probed) Look(target);
        foreach (var target in _missing) Look(target);
    }

    /// <summary>Returns the time of a member's last ack, or null if there was none.</summary>
    public long? LastAnswer(NodeUid subject) => _targets.TryGetValue(subject.Value, out var target) && target.LastAnswer > long.MinValue
        ? target.LastAnswer
        : null;

    /// <summary>Returns the number of consecutive misses of a member that is not yet Unreachable.</summary>
    public int MissesOf(NodeUid subject) => _targets.TryGetValue(subject.Value, out var target) ? target.Suspicion.Misses : 0;

    /// <summary>Returns the phi accrual estimate for a member's silence, or null if there have been too few acks.</summary>
    public double? PhiOf(NodeUid subject, long nowMs) =>
        _targets.TryGetValue(subject.Value, out var target) && target.LastAnswer > long.MinValue ? target.Phi.Phi(nowMs - target.LastAnswer) : null;

    /// <summary>Records that this node had to refute an observation about itself, which suggests that its acks are not getting through.</summary>
    public void SelfRefuted() => _refuted = true;

    /// <summary>
    /// Records that another member suspects the subject based on its own probes, which independently confirms this node's suspicion, if any.
    /// </summary>
    public void Confirm(NodeUid subject, ulong incarnation, NodeUid observer)
    {
        if (observer == self || observer == subject || !_targets.ContainsKey(observer.Value)) return;
        if (Find(subject.Value) is not { } target || incarnation < target.Member.Incarnation) return;
        if (target.Suspicion.Misses > 0) target.Suspicion.Confirm(observer.Value);
    }

    /// <summary>Advances time. This method must be called several times per period.</summary>
    public IReadOnlyList<DetectorOutput> Tick(long nowMs)
    {
        if (_lastTick != long.MinValue)
        {
            _late |= nowMs - _lastTick > _options.ProbeMs / 2;
            _starved |= nowMs - _lastTick > _options.ProbeMs;
        }

        _lastTick = nowMs;
        if (_periodStart == long.MinValue || nowMs - _periodStart >= _periodMs)
        {
            EndPeriod(nowMs);
            BeginPeriod(nowMs);
        }
        else if (!_relayed && nowMs - _periodStart >= _periodMs / 2)
        {
            ProbeThroughOthers();
        }

        return Flush();
    }

    /// <summary>Handles an ack.</summary>
    public IReadOnlyList<DetectorOutput> Receive(ProbeAck ack, long nowMs)
    {
        if (Find(ack.Subject) is not { } target || ack.Incarnation < target.Member.Incarnation) return [];
        if (ack.Sequence < target.PreviousSequence) return []; // The ack predates the last evaluated period.
        if (ack.ActorsIdleMs > _options.MaxStallMs)
        {
            target.Stalled = ack;
            return [];
        }

        if (!target.Answered && !_starved && target.LastAnswer > long.MinValue) target.Phi.Add(nowMs - target.LastAnswer);
        target.Suspicion.Clear();
        target.Stalled = null;
        target.Answered = true;
        target.LastAnswer = nowMs;
        return [new Answered(target.Uid, ack.Incarnation)];
    }

    /// <summary>
    /// Handles a nack, which means that a relay is alive but got no ack from the target either. Only nacks for this period's probes count.
    /// </summary>
    public void Receive(ProbeNack nack)
    {
        if (Find(nack.Subject) is not { } target || nack.Sequence != target.Sequence) return;
        if (target.Probed && target.SilentRelays.Remove(nack.Relay) && !target.Answered) target.Suspicion.Confirm(nack.Relay);
    }

    // --- Members

    void SetStanding()
    {
        var standing = new List<ProbeTarget>(_members.Members.Count);
        foreach (var member in _members.Members.Values)
        {
            if (member.Uid == self || member.State == MemberState.Removed) continue;
            if (!_targets.TryGetValue(member.Uid.Value, out var target))
            {
                _targets[member.Uid.Value] = target = new ProbeTarget(member);
                if (_order.Count > 0) _order.Insert(random.Next(_order.Count + 1), target); // A new member does not wait for the next round.
            }

            standing.Add(target);
        }

        if (standing.Count < _targets.Count)
        {
            var kept = standing.ToHashSet();
            foreach (var gone in _all)
                if (!kept.Contains(gone)) _targets.Remove(gone.Uid.Value);
            foreach (var list in (List<ProbeTarget>[])[_probed, _missing, _order]) list.RemoveAll(t => !kept.Contains(t));
        }

        _all = [.. standing];
    }

    ProbeTarget? Find(ulong uid)
    {
        if (_targets.TryGetValue(uid, out var target)) Look(target);
        return target;
    }

    /// <summary>Refreshes a target from the current member table.</summary>
    void Look(ProbeTarget target)
    {
        if (ReferenceEquals(target.Seen, _members)) return;
        target.Seen = _members;
        var before = target.Member;
        if (_members.Find(before.Uid) is not { } now || ReferenceEquals(now, before)) return;
        target.Member = now;

        // Clear the suspicion if the member is Unreachable (there is nothing left to detect), has refuted it, or is a new process.
        if (target.Observed || before.State == MemberState.Unreachable || (before.Suspected && !now.Suspected)) target.Suspicion.Clear();
        if (now.Incarnation == before.Incarnation) return;
        target.Suspicion.Clear();
        target.Stalled = null;
        target.Probed = false;
    }

    // --- Periods

    void EndPeriod(long nowMs)
    {
        if (_starved) StarvedPeriods++;
        _missing.RemoveAll(static t => t.Suspicion.Misses == 0);
        var answers = 0;
        var missedNacks = 0;
        foreach (var target in _probed)
        {
            if (!target.Probed) continue;
            target.Probed = false;
            if (target.Answered) answers++;
            if (target.Answered || _starved || target.Observed) continue;
            missedNacks += target.SilentRelays.Count;
            if (target.Suspicion.Misses == 0)
            {
                target.GivenUp = false;
                _missing.Add(target);
            }

            target.Suspicion.Miss(_periodMs, _options.Misses - 1);
        }

        _health.EndPeriod(_late, _refuted, answers, missedNacks);
        if (!_starved) foreach (var target in _missing) Judge(target, nowMs);
        _late = _starved = _refuted = false;
    }

    void Judge(ProbeTarget target, long nowMs)
    {
        if (target.Suspicion.Misses >= _options.Misses)
        {
            if (!target.Suspicion.IsOver(
                _options.ProbeMs, (long)_options.ProbeMs * _options.MaxSuspicionPeriods, ExpectedConfirmations(target), _health.Multiplier))
                return;
            Observe(target, Reachability.ObservedUnreachable, nowMs);
            target.GivenUp = true;
        }
        else if (target.Suspicion.Misses == _options.Misses - 1 && !target.Member.Suspected)
        {
            Observe(target, Reachability.Suspected, nowMs);
        }
    }

    /// <summary>
    /// Returns the number of confirmations to expect. If no member is left to confirm the suspicion, waiting longer would reveal nothing new.
    /// </summary>
    int ExpectedConfirmations(ProbeTarget target)
    {
        var expected = 0;
        for (var i = 0; i < _all.Length && expected < _options.Confirmations; i++)
        {
            Look(_all[i]);
            if (_all[i] != target && !_all[i].Observed) expected++;
        }

        return expected;
    }

    void Observe(ProbeTarget target, Reachability reachability, long nowMs) =>
        _outputs.Add(new Observed(target.Uid, target.Member.Incarnation, reachability,
            DetectorEvidence.Of(
                selfName,
                target,
                uid => _targets.TryGetValue(uid, out var other) ? other.Member.Name : new NodeUid(uid).ToString(),
                _health.Score,
                nowMs)));

    void BeginPeriod(long nowMs)
    {
        _periodStart = nowMs;
        _periodMs = (long)_options.ProbeMs * _health.Multiplier;
        _relayed = false;
        Choose();
        foreach (var target in _probed)
        {
            Look(target);
            target.PreviousSequence = target.Sequence;
            target.Sequence = ++_sequence;
            target.Probed = true;
            target.Answered = false;
            target.Relays.Clear();
            target.SilentRelays.Clear();
            _outputs.Add(new SendProbe(target.Member.Address, new Probe { From = self.Value, To = target.Uid.Value, Sequence = target.Sequence }));
        }
    }

    /// <summary>
    /// Chooses the members to probe. In a small cluster, that is all of them. Otherwise, it is the next one in a random order, plus some that missed
    /// the last period and have not been declared Unreachable yet.
    /// </summary>
    void Choose()
    {
        _probed.Clear();
        if (_all.Length <= _options.ProbeAllUpTo)
        {
            _probed.AddRange(_all);
            return;
        }

        for (var i = 0; i < _missing.Count && _probed.Count < _options.MaxRetries; i++)
            if (_missing[i] is { GivenUp: false, Suspicion.Misses: > 0 }) _probed.Add(_missing[i]);
        var retries = _probed.Count;
        while (_probed.Count == retries && retries < _all.Length)
        {
            if (_order.Count == 0) Shuffle();
            var next = _order[^1];
            _order.RemoveAt(_order.Count - 1);
            if (!_probed.Contains(next)) _probed.Add(next);
        }
    }

    void Shuffle()
    {
        _order.AddRange(_all);
        for (var i = _order.Count - 1; i > 0; i--)
        {
            var other = random.Next(i + 1);
            (_order[i], _order[other]) = (_order[other], _order[i]);
        }
    }

    /// <summary>
    /// Sends indirect probes after half the period has passed without an ack. A member that is already Unreachable gets only its direct probe.
    /// </summary>
    void ProbeThroughOthers()
    {
        _relayed = true;
        foreach (var target in _probed)
        {
            if (!target.Probed || target.Answered || target.Observed) continue;
            _outputs.Add(new RetryProbe(target.Member.Address, new Probe { From = self.Value, To = target.Uid.Value, Sequence = target.Sequence }));
            PickRelays(target);
            foreach (var relay in target.Relays)
            {
                target.SilentRelays.Add(relay.Uid.Value);
                _outputs.Add(new SendIndirectProbe(relay.Member.Address, new IndirectProbe
                {
                    From = self.Value,
                    Target = target.Uid.Value,
                    Sequence = target.Sequence,
                    NackAfterMs = (uint)(_periodMs / 4), // Half of the remaining period, because the nack must arrive within the period.
                }, relay.Uid));
            }
        }
    }

    void PickRelays(ProbeTarget target)
    {
        if (_all.Length > FullScanLimit)
        {
            for (var draws = _options.Relays * Draws; draws > 0 && target.Relays.Count < _options.Relays; draws--)
            {
                var drawn = _all[random.Next(_all.Length)];
                if (CanRelay(drawn, target) && !target.Relays.Contains(drawn)) target.Relays.Add(drawn);
            }

            return;
        }

        _candidates.Clear();
        foreach (var other in _all)
            if (CanRelay(other, target)) _candidates.Add(other);
        while (target.Relays.Count < _options.Relays && _candidates.Count > 0)
        {
            var index = random.Next(_candidates.Count);
            target.Relays.Add(_candidates[index]);
            _candidates.RemoveAt(index);
        }
    }

    /// <summary>
    /// Returns whether a member can relay a probe. A silent relay counts against this node's health, so Joining members are excluded: they may have
    /// died before they were widely known.
    /// </summary>
    bool CanRelay(ProbeTarget relay, ProbeTarget target)
    {
        Look(relay);
        return relay != target && relay.Suspicion.Misses == 0 && relay.Member.IsActive;
    }

    IReadOnlyList<DetectorOutput> Flush()
    {
        if (_outputs.Count == 0) return [];
        var outputs = _outputs.ToArray();
        _outputs.Clear();
        return outputs;
    }
}
