using ActorCluster.Membership.Actors;
using ActorCluster.Membership.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Proto;
using GossipMessage = ActorCluster.Protocol.Membership.Gossip;

namespace ActorCluster.Membership;

/// <summary>
/// The <c>membership</c> actor. It turns messages and time into steps of the member table, gossip, cluster formation and the coordinator's policy,
/// and sends their outputs. It makes no decisions of its own.
/// </summary>
sealed partial class MembershipActor : IActor
{
    public const string Name = "membership";

    /// <summary>The interval between measurements of the node's load. Each measurement is the average over this interval.</summary>
    public const long LoadEveryMs = 30_000;

    /// <summary>
    /// The interval at which a member contacts the addresses where an empty node may be listening. The first message only reopens the link, so two
    /// must fit into <see cref="FormingTiming.LookMs"/>.
    /// </summary>
    const long ContactStrangersEveryMs = 750;

    static readonly TimeSpan TickEvery = TimeSpan.FromMilliseconds(50);

    readonly MembershipService _service;
    readonly MembershipOptions _options;
    readonly MembershipLinks _links;
    readonly NodeIdentityStore _store;
    readonly IRandomSource _random;
    readonly MonotonicClock _clock;
    readonly MemberTable _table;
    readonly GossipEngine _gossip;
    readonly QuarantineList _quarantine;
    readonly CoordinatorDriver _coordinator;
    readonly QuietCluster _quiet = new();

    /// <summary>The gossip of the current message. It reports this node's view, so it must wait until readers have that view.</summary>
    readonly List<SendGossip> _unsent = [];
    FormingNode _forming;
    NodeInfo _self;
    ITimer? _timer;
    EventStreamSubscription<object>? _elections;
    PID? _probe;
    MembershipSnapshot? _published;
    NodeLoad? _load;
    NodeFitness? _fitness;
    long _nextLoad, _loadReportedAt;
    long? _gossipedAt;
    long _nextStrangers;
    long _nextFormingReport;
    StopInProgress? _stop;

    public MembershipActor(
        MembershipService service, NodeInfo self, NodeIdentityStore store, IRandomSource random, MonotonicClock clock, CoordinatorDriver coordinator)
    {
        _service = service;
        _options = service.Options;
        _links = service.Links;
        _store = store;
        _random = random;
        _clock = clock;
        _coordinator = coordinator;
        _self = self;
        _table = new MemberTable(store.Uid) { AnnouncedBefore = store.ClusterId.Length > 0 ? store.AnnouncedBefore : ulong.MaxValue };
        _gossip = new GossipEngine(_table, random, _options.Gossip);
        _quarantine = new QuarantineList((long)_options.Quarantine.TotalMilliseconds);
        _forming = null!;
    }

    public Task ReceiveAsync(IContext context)
    {
        Receive(context);
        return Task.CompletedTask;
    }

    void Receive(IContext context)
    {
        if (context.Message is not (Tick or GossipMessage or Answered or GetTopology)) _quiet.Disturb();
        switch (context.Message)
        {
            case Started: Start(context); break;
            case Stopping or Restarting: _timer?.Dispose(); _elections?.Unsubscribe(); return;
            case Tick: OnTick(context); break;
            case GossipMessage gossip when WellFormed.Is(gossip): OnGossip(context, gossip); break;
            case FormingMessage forming when WellFormed.Is(forming) && MayRespondTo(forming):
                Act(context, _forming.Receive(forming, _clock.NowMs));
                break;
            case JoinRequest join when WellFormed.Is(join.Node): OnJoinRequest(context, join); break;
            case JoinReply reply when WellFormed.Is(reply): OnJoinReply(context, reply); break;
            case LeaveRequest leave: OnLeaveRequest(context, leave); break;
            case RemoveRequest remove: OnRemoveRequest(context, remove); break;
            case HistoryRequest history: OnHistoryRequest(context, history); break;
            case GetTopology: OnGetTopology(context); break;
            case Answered answered: OnAnswered(answered); break;
            case Observed observed: _table.Observe(observed.Subject, observed.Incarnation, observed.Reachability, observed.Evidence); break;
            case FitnessChanged changed: OnFitnessChanged(changed.Report); break;
            case ViewApplied applied: OnViewApplied(context, applied.View); break;
            case AnnounceStop: OnStop(context); break;
            case QuarantineLift lift: context.Respond(new QuarantineLiftResult(_quarantine.Lift(lift.Address, "lifted manually"))); break;
            default: return;
        }

        Publish(context);
    }

    void Start(IContext context)
    {
        _probe = context.System.Root.SpawnNamed(
            Props.FromProducer(() =>
                new ProbeActor(
                    _table.Self,
                    _self.Incarnation,
                    new FailureDetector(_table.Self, _self.Name, _random, _options.Detector),
                    context.Self,
                    _clock,
                    _service.MembershipIdleMs,
                    _service.Udp,
                    _links)),
            ProbeActor.Name);
        _links.Serve(context.Self, _probe);
        SpeakOfSelf();
        _service.Directory.Learn(_self);

        // A new coordinator leader has decisions to make, such as the first view, so it does not wait for the next tick.
        var (pid, probe, root) = (context.Self, _probe, context.System.Root);
        _elections = context.System.EventStream.Subscribe<GroupLeadershipChanged>(changed =>
        {
            if (changed.Group == GroupId.Coordinator && changed.LeaderReady) root.Send(pid, Tick.Instance);
        });

        var settings = new FormingSettings
        {
            Expect = (uint)_options.Expect,
            Partitions = (uint)_options.Partitions,
            ReplicationFactor = (uint)_options.ReplicationFactor,
        };
        var restored = _store.FormingState.Length == 0 ? null : FormingState.Parser.ParseFrom(_store.FormingState.Span);
        _forming = new FormingNode(_self, settings, _service.Seeds.Addresses, _store.ClusterId, restored, _random, _options.Forming);
        _forming.SetWallClock(_clock.Time.GetUtcNow().ToUnixTimeMilliseconds());
        if (_forming.Formed is { } formed) BeFirstMember(context, formed);
        else if (_store.ClusterId.Length > 0) Belong(_store.ClusterId);
        RecallView();
        if (_store.ClusterId.Length > 0) _coordinator.Resume(context);

        // Both actors share one timer, because waking up costs an idle node more than the work that follows.
        _timer = _clock.Time.CreateTimer(
            _ =>
            {
                root.Send(probe, Tick.Instance);
                if (_quiet.TakesTick()) root.Send(pid, Tick.Instance);
            },
            null, TimeSpan.Zero, TickEvery);

        // The node's timers are coalesced, so even the first callback can be a whole period late.
        root.Send(pid, Tick.Instance);
    }

    void SpeakOfSelf()
    {
        _gossip.SetSelf(_self);
        var words = _self.Clone();
        words.Load = _load;
        words.Fitness = _fitness;
        _table.SetSelf(words);
    }

    void CheckLoad(long now)
    {
        if (_options.MeasureLoad is not { } measure || now < _nextLoad) return;
        _nextLoad = now + LoadEveryMs;
        var load = measure();
        if (!LoadNews.IsNews(_load, load) && !LoadNews.IsOutdated(_load!, load, now - _loadReportedAt, _table.Snapshot.Standing)) return;
        (_load, _loadReportedAt) = (load, now);
        SpeakOfSelf();
    }

    void OnFitnessChanged(NodeFitness? report)
    {
        // A node that has announced its stop must not report that it is reachable again.
        if (_stop is not null) return;
        if (IsStalled(report) != IsStalled(_fitness))
            _service.Publish(IsStalled(report) ? new LogStandsStill(ImpairmentText.Of(report, _table.Snapshot)) : new LogGoesOn());
        _fitness = report;
        SpeakOfSelf();

        static bool IsStalled(NodeFitness? fitness) => fitness is { Impairment: Impairment.LogStalled, IsRecovering: false };
    }

    void OnTick(IContext context)
    {
        var now = _clock.NowMs;
        _service.MembershipRuns(now);
        _quiet.Observe(IsSettled(now), now);
        if (_table.ClusterId.Length == 0) _ = _service.Seeds.LookAgainAsync();
        _forming.SetSeeds(_service.Seeds.Addresses, _service.Seeds.IsComplete);
        _forming.SetWallClock(_clock.Time.GetUtcNow().ToUnixTimeMilliseconds());
        Act(context, _forming.Tick(now));
        ReportForming(now);
        if (_stop is { } stop && (stop.Waiting.Count == 0 || now >= stop.Deadline)) Stopped(context, stop);
        KeepView(context, now);
        if (_stop is not null) return;

        if (_quarantine.Nodes.Count > 0) _quarantine.Tick(now);
        if (_claimed.ToOutdo(_table, _self, now) is { } claimed) RaiseIncarnation(above: claimed);
        if (_coordinator.IsLeader || !_isRecalled) Announce();
        if (!_isRecalled) RejoinIfRemoved();
        CheckLoad(now);
        RequestJoin(context, now);
        if (_table.ClusterId.Length == 0) return;
        if (_gossipedAt is not { } last || now - last >= _quiet.GossipIntervalMs(_options.Gossip.IntervalMs))
        {
            _gossipedAt = now;
            Queue(_gossip.Tick(now));
            ContactStrangers(now);
        }

        if (_isRecalled) return;
        _coordinator.Tick(context, now, _table, IsInContact(now));
        if (_coordinator.IsLeader) Queue(_gossip.RollCall(now, CoordinatorDriver.ContactMs));
    }

    /// <summary>
    /// Returns whether every member is Up, has the current view and was heard from just now. In a large cluster the last is never true, because a
    /// node probes only some of the members.
    /// </summary>
    bool IsSettled(long now)
    {
        if (_stop is not null || _isRecalled || _gossip.State != GossipState.Confirmed || _table.Find(_table.Self) is not { State: MemberState.Up })
            return false;
        return _table.Members.All(m => m.State == MemberState.Removed
            || (m is { State: MemberState.Up, Suspected: false } && (m.Uid == _table.Self || _gossip.IsFresh(m.Uid, m.Incarnation, now))));
    }

    /// <summary>Publishes the formation status. Once this node is Up, the status hardly changes, so it is built once a second.</summary>
    void ReportForming(long now)
    {
        if (now < _nextFormingReport) return;
        var status = _forming.Status();
        string?[] problems = [_service.JoinProblem, _table.ClusterId.Length == 0 ? _service.Seeds.Problem : null];
        _service.Forming = status with { Problems = [.. status.Problems, .. problems.OfType<string>()] };
        if (status.Phase == FormingPhase.Formed && _table.Find(_table.Self) is { State: MemberState.Up }) _nextFormingReport = now + 1000;
    }

    /// <summary>
    /// Looks for the cluster at the seeds and at the initial members' addresses: frequently while this node hears from no member, and occasionally
    /// otherwise. This also reaches a seed that has lost its disk, before it forms another cluster.
    /// </summary>
    void ContactStrangers(long now)
    {
        var alone = !_table.Members.Any(m => m.Uid != _table.Self && _gossip.HeardWithin(m.Uid, now, CoordinatorDriver.ContactMs));
        if (alone) _ = _service.Seeds.LookAgainAsync();
        else _service.Seeds.Answered();
        if (!alone && now < _nextStrangers) return;
        if (now >= _nextStrangers)
        {
            _nextStrangers = now + ContactStrangersEveryMs;
            ContactRemoved();
        }

        var addresses = _service.Seeds.Addresses.Concat(_forming.Formed?.Members.Select(m => m.Address) ?? [])
            .Where(a => a != _self.Address && !_quarantine.Holds(a) && (alone || _table.Snapshot.FindByAddress(a) is not { IsActive: true }))
            .Distinct(StringComparer.Ordinal);
        foreach (var address in addresses) Queue(_gossip.Contact(address));
    }

    void OnGossip(IContext context, GossipMessage gossip)
    {
        if (_table.ClusterId.Length == 0)
        {
            Act(context, _forming.ContactedBy(gossip.Sender));
            return;
        }

        StopIfSecondCluster(gossip);
        var isOurs = string.Equals(gossip.ClusterId, _table.ClusterId, StringComparison.Ordinal);
        if (isOurs) _service.Directory.Learn(gossip.Sender);
        Confirm(context, gossip);
        Queue(_gossip.Receive(gossip, _clock.NowMs));
        if (isOurs) OthersHave(gossip.View);
        if (gossip.Hop is 1 or 2) _stop?.Waiting.Remove(gossip.Sender.Uid); // A response shows that the peer knows this node is stopping.
    }

    /// <summary>
    /// Reports other members' suspicions to the probe actor. This must precede the merge, which keeps only one observer per subject.
    /// </summary>
    void Confirm(IContext context, GossipMessage gossip)
    {
        if (_probe is null || !string.Equals(gossip.ClusterId, _table.ClusterId, StringComparison.Ordinal)) return;
        foreach (var observation in gossip.Observations)
            if (_table.Confirms(observation))
                context.Send(
                    _probe,
                    new SuspectedByOther(new NodeUid(observation.Subject), observation.Incarnation, new NodeUid(observation.Observer)));
    }

    void OnAnswered(Answered answered)
    {
        _gossip.Heard(answered.Subject, answered.Incarnation, _clock.NowMs);
        if (_table.Find(answered.Subject) is { } member
            && (member.State == MemberState.Unreachable || member.Suspected || member.Incarnation < answered.Incarnation))
            Queue(_gossip.Question(member));
    }

    void OnViewApplied(IContext context, CommittedView view)
    {
        _table.ApplySnapshot(view);
        Act(context, _forming.RecordCoordinatorRan());
    }

    void OnGetTopology(IContext context)
    {
        if (context.Sender is null) return;
        var topology = new Topology { ClusterId = _table.ClusterId, View = _table.View };
        if (!_isRecalled) topology.Active.Add(_table.Members.Where(m => m.IsActive).Select(m => m.Process));
        context.Respond(topology);
    }

    void OnStop(IContext context)
    {
        if (context.Sender is null) return;
        var others = _table.Members.Where(m => m.Uid != _table.Self && m.IsActive).Select(m => m.Uid.Value).ToHashSet();
        _table.AnnounceStopping();
        _nextKeep = 0;
        KeepView(context, _clock.NowMs);
        _stop = new StopInProgress(context.Sender, _clock.NowMs + 1000, others);
        if (_table.Find(_table.Self) is null || others.Count == 0) Stopped(context, _stop);
    }

    void Stopped(IContext context, StopInProgress stop)
    {
        if (stop.Told) return;
        stop.Told = true;
        context.Send(stop.Asker, new StopAnnounced());
    }

    void Queue(IReadOnlyList<GossipOutput> outputs) => _unsent.AddRange(outputs.OfType<SendGossip>());

    /// <summary>Runs after every message and publishes any changes to readers, the probe actor, peers and the event stream.</summary>
    void Publish(IContext context)
    {
        if (_table.OldCopy is { } old) RejectOldCopy(old);
        var snapshot = _table.Snapshot;
        var changed = !ReferenceEquals(snapshot, _published);
        if (changed)
        {
            _published = snapshot;
            _service.Directory.Learn([.. snapshot.Members.Values.Where(m => m.State != MemberState.Removed).Select(m => m.Node)]);
            if (_table.ClusterId.Length > 0) Queue(_gossip.Disseminate(_clock.NowMs));
        }

        var events = new List<MembershipEvent>(_table.DrainEvents());
        events.AddRange(_gossip.DrainEvents());
        KeepQuarantine(events);
        if (changed || events.Count > 0) _quiet.Disturb();

        // Other threads act on the snapshot, and the log must show a cause before its effects. Subscribers expect the snapshot before its events.
        foreach (var happened in events) _service.Record(happened);
        if (changed || _wasRecalled != _isRecalled) _service.Publish(snapshot, _isRecalled);
        _wasRecalled = _isRecalled;
        if (changed && _probe is not null) context.Send(_probe, new WatchMembers(snapshot, _self.Incarnation));
        if (_isRecalled) WithholdOwnIncarnation();
        ClaimMissingMembers();
        foreach (var send in _unsent) _links.Send(send.Address, send.Message);
        _unsent.Clear();
        foreach (var happened in events)
        {
            _service.Announce(happened);
            if (happened is SelfRefuted && _probe is not null) context.Send(_probe, happened);
        }

        if (Capabilities.Refusal(_self, _table.Committed.Capability) is { } tooOld) throw new InvalidOperationException(tooOld);
    }

    /// <summary>
    /// Starts a quarantine on conclusive evidence. A member that responds at the address ends the quarantine or prevents it from starting.
    /// </summary>
    void KeepQuarantine(List<MembershipEvent> events)
    {
        if (events.Count == 0 && _quarantine.Nodes.Count == 0 && _service.Quarantined.Count == 0) return;
        foreach (var found in events.OfType<InvalidAssociation>().ToArray())
            if (!QuarantineList.WouldMeet(_table.Snapshot, found.Address, found.SystemId))
                _quarantine.Put(found.Address, found.SystemId, found.Reason, _clock.NowMs);
        foreach (var node in _quarantine.Nodes.Where(n => QuarantineList.WouldMeet(_table.Snapshot, n.Address, n.SystemId)).ToArray())
            _quarantine.Lift(node.Address, "it is a member now");
        var changes = _quarantine.DrainEvents();
        if (changes.Count == 0) return;
        _service.Quarantined = [.. _quarantine.Nodes];
        events.AddRange(changes);
    }

    sealed record StopInProgress(PID Asker, long Deadline, HashSet<ulong> Waiting)
    {
        public bool Told { get; set; }
    }
}
