using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Google.Protobuf;
using GossipMessage = ActorCluster.Protocol.Membership.Gossip;

namespace ActorCluster.Membership;

/// <summary>
/// Push-pull anti-entropy over a <see cref="MemberTable"/> (Demers et al., 1987). An exchange has up to three messages. Each carries the sender's
/// digest: the view number, the hash of the view, and the hashes of ranges of observations. A node that sees that its peer is missing views sends the
/// delta for the missing range. Observations are sent only for ranges whose hashes differ. Every message also acknowledges the sender's view.
/// </summary>
/// <remarks>
/// This class only orders the steps. Its components own the state, and each modifies only its own. The constructor passes each component the others
/// that it reads or notifies.
/// </remarks>
sealed class GossipEngine
{
    readonly MemberTable _table;
    readonly GossipOptions _options;
    readonly EventBacklog _events;
    readonly GossipPeers _peers;
    readonly ViewDissemination _spread;
    readonly PendingUpdates _news;
    readonly PeerChoice _choice;
    readonly RollCall _rollCall;
    readonly IncomingView _incomingView;
    readonly OutgoingViews _outgoingViews;
    readonly OutgoingObservations _outgoingObservations;
    readonly GossipOutbox _outbox;
    readonly AddressChallenges _questions;

    public GossipEngine(MemberTable table, IRandomSource random, GossipOptions? options = null)
    {
        _table = table;
        _options = options ?? new GossipOptions();
        _events = new EventBacklog();

        // Peer state and peer selection.
        _peers = new GossipPeers(table);
        _spread = new ViewDissemination(table, _peers, _events);
        _news = new PendingUpdates(table, _options);
        _choice = new PeerChoice(table, _peers, random);
        _rollCall = new RollCall(table, _peers);

        // Message contents.
        _incomingView = new IncomingView();
        _outgoingViews = new OutgoingViews(table, _options.MaxViewBytes);
        _outgoingObservations = new OutgoingObservations(table, random, _options);
        _outbox = new GossipOutbox(table, _incomingView);
        _questions = new AddressChallenges(table, random, _outbox, _events);
    }

    public GossipState State => _spread.State;

    /// <summary>Gets how long the last confirmed view took to reach all reachable peers.</summary>
    public long LastConvergenceMs => _spread.LastConvergenceMs;

    /// <summary>Sets this node's own information, which is sent with every message. No exchange starts before it is set.</summary>
    public void SetSelf(NodeInfo self) => _outbox.SetSelf(self);

    /// <summary>Returns and clears the events since the last call.</summary>
    public IReadOnlyList<MembershipEvent> DrainEvents() => _events.Drain();

    /// <summary>Returns the view that a peer last reported, or null if the peer has never been heard from.</summary>
    public ulong? ViewOf(NodeUid peer) => _peers.ViewOf(peer);

    /// <summary>Records a sign of life from outside gossip (an acknowledged probe).</summary>
    public void Heard(NodeUid peer, ulong incarnation, long nowMs) => _peers.Heard(peer, incarnation, nowMs);

    /// <summary>Returns whether the given incarnation of a peer, or a newer one, was heard from recently.</summary>
    public bool IsFresh(NodeUid peer, ulong incarnation, long nowMs) =>
        _peers.HeardWithin(peer, nowMs, _options.FreshMs) && _peers.Find(peer)!.Incarnation >= incarnation;

    /// <summary>
    /// Returns whether a peer was heard from directly within the given time, as the incarnation that the table shows. Reports of a newer incarnation
    /// from other members do not count.
    /// </summary>
    public bool HeardWithin(NodeUid peer, long nowMs, long withinMs) =>
        _peers.HeardWithin(peer, nowMs, withinMs) && (_table.Find(peer) is not { } member || _peers.Find(peer)!.Incarnation >= member.Incarnation);

    /// <summary>Returns whether any incarnation of a peer was heard from within the given time.</summary>
    public bool AnyHeardWithin(NodeUid peer, long nowMs, long withinMs) => _peers.HeardWithin(peer, nowMs, withinMs);

    /// <summary>Opens exchanges with random peers, and with one Unreachable member so that network partitions can heal from either side.</summary>
    public IReadOnlyList<GossipOutput> Tick(long nowMs)
    {
        _incomingView.Advance(nowMs);
        _spread.Confirm(nowMs);
        if (_news.AreDue) PushNews(nowMs);
        foreach (var member in _choice.Pick(_options.Fanout, behindFirst: State != GossipState.Confirmed)) _outbox.Open(member);
        if (_table.Unsettled.Count > 0 && _choice.AnyUnreachable() is { } lost) _outbox.Open(lost);
        return _outbox.Take();
    }

    /// <summary>
    /// Contacts members that have not been heard from while a decision is pending. The coordinator's leader calls this on every tick.
    /// </summary>
    /// <param name="nowMs">The current time.</param>
    /// <param name="withinMs">A member that was heard from within this time is in contact.</param>
    public IReadOnlyList<GossipOutput> RollCall(long nowMs, long withinMs)
    {
        foreach (var member in _rollCall.Next(nowMs, withinMs)) _outbox.Open(member);
        return _outbox.Take();
    }

    /// <summary>Opens an exchange with whichever node is at an address, such as a seed or a last known address.</summary>
    public IReadOnlyList<GossipOutput> Contact(string address, NodeUid uid = default)
    {
        _questions.Ask(address, uid);
        return _outbox.Take();
    }

    /// <summary>
    /// Sends the current observation to an Unreachable or suspected member that has shown a sign of life, so that it can refute the observation.
    /// </summary>
    public IReadOnlyList<GossipOutput> Question(Member member)
    {
        _outbox.Ask(member, _table.ObservationOf(member.Uid));
        return _outbox.Take();
    }

    /// <summary>
    /// Pushes local table changes to peers immediately, or on the next tick if there was a push very recently. A member that this node suspects is
    /// notified so that it can refute the suspicion.
    /// </summary>
    public IReadOnlyList<GossipOutput> Disseminate(long nowMs)
    {
        if (_spread.Begin(nowMs))
        {
            _news.AddView();
            _events.Add(new Disseminated(Math.Min(_options.PushFanout, _peers.Others.Length), _table.View));
        }

        foreach (var subject in _table.DrainChanged())
        {
            _news.Add(subject);
            var uid = new NodeUid(subject);
            if (_table.ObservationOf(uid) is { Reachability: Reachability.Suspected } mine && mine.Observer == _table.Self.Value
                && _table.Find(uid) is { } suspect)
                _outbox.Ask(suspect, mine);
        }

        if (_news.MayLeave(nowMs)) PushNews(nowMs);
        _spread.Confirm(nowMs);
        return _outbox.Take();
    }

    void PushNews(long nowMs)
    {
        var isOwnWord = _news.Concern(_table.Self);
        var observations = _news.Take(nowMs);
        foreach (var member in _choice.Pick(_options.PushFanout, behindFirst: false)) Push(member, observations, isOwnWord, nowMs);
    }

    /// <summary>
    /// Sends what the peer is not known to have. A peer that has never been heard from is assumed to have the previous view; its response corrects
    /// that if necessary. Only updates to the view or to this node's own information request a response. Observations about other members reach every
    /// node from several sources, and in a large cluster there are always some.
    /// </summary>
    void Push(Member member, List<Observation> observations, bool isOwnWord, long nowMs)
    {
        var message = _outbox.NewMessage(member.Uid);
        var theirs = _peers.ViewOf(member.Uid) ?? _spread.Before;
        if (theirs >= _table.View && !isOwnWord)
        {
            message.Hop = GossipOutbox.Tells;
            message.RangeHashes = ByteString.Empty;
        }

        if (theirs < _table.View && _peers.Find(member.Uid)?.MaySend(theirs, _table.View, nowMs, _options.ResendMs) != false)
            _outgoingViews.Add(message, theirs, null);
        _outgoingObservations.Add(message, observations);
        _outbox.Send(member.Address, message);
    }

    /// <summary>Records that a peer has a view. Returns the new state if this confirmed the newest view.</summary>
    public GossipState? HandleAck(NodeUid peer, ulong view, long nowMs)
    {
        _peers.Heard(peer, 0, nowMs).HasAtLeast(view);
        return _spread.Confirm(nowMs) ? GossipState.Confirmed : null;
    }

    /// <summary>Applies a peer's delta. Requests the missing range if there is a gap, and rejects a stale delta.</summary>
    public DeltaStatus ApplyIncoming(ViewDelta delta, NodeUid peer, long nowMs)
    {
        var status = _table.ApplyDelta(delta);
        switch (status)
        {
            case DeltaStatus.Stale:
                _spread.Reconcile(new ConflictDetected(peer, _table.View, delta.ToView));
                break;
            case DeltaStatus.Missing:
                RequestReconcile(peer, _table.View, delta.ToView);
                break;
            case DeltaStatus.Applied or DeltaStatus.Duplicate:
                HandleAck(peer, delta.ToView, nowMs);
                break;
        }

        return status;
    }

    /// <summary>
    /// Records that views are missing. The next message to the peer carries this node's view number, which requests all later views.
    /// </summary>
    public void RequestReconcile(NodeUid peer, ulong from, ulong to) => _spread.Reconcile(new ReconcilingRequested(peer, from, to));

    /// <summary>Handles a gossip message.</summary>
    public IReadOnlyList<GossipOutput> Receive(GossipMessage message, long nowMs)
    {
        if (!_outbox.MaySpeak || message.Sender is not { } sender || sender.Uid == _table.Self.Value) return [];
        if (message.To != 0 && message.To != _table.Self.Value) return []; // It is for a node that previously had this address.
        if (_questions.IsOfAnotherCluster(message))
        {
            _questions.Answer(sender, message);
            return _outbox.Take();
        }

        _incomingView.Advance(nowMs);
        var peer = new NodeUid(sender.Uid);
        var known = _peers.Heard(peer, sender.Incarnation, nowMs);
        known.Says(message.View);

        if (message.Delta is { } delta) ApplyIncoming(delta, peer, nowMs);
        if (message.Page is { } page) TakePage(page, sender, nowMs);

        if (!_table.CheckViewHash(message.View, message.ViewHash))
        {
            known.Says(null);
            _spread.Reconcile(new ConflictDetected(peer, _table.View, message.View));
        }

        // A removed node may not know of its removal yet. It still receives updates, but its observations about other members are ignored. Its
        // observations about this node are refuted, though. Otherwise, a removed node that returns would consider every member unreachable and find
        // none to send its join request to. An unknown sender was either removed long ago or joined in a view that has not arrived yet.
        var counts = _table.Find(peer) is { State: not MemberState.Removed } || message.View > _table.View;
        for (var i = 0; i < message.Observations.Count; i++)
            if (counts || message.Observations[i].Subject == _table.Self.Value) Consider(message.Observations[i], nowMs);

        if (GossipOutbox.WantsAnswer(message)) Answer(sender, message, known, nowMs);
        _spread.Confirm(nowMs);
        return _outbox.Take();
    }

    /// <summary>
    /// Merges an observation, unless it marks a member that was just heard from as unreachable. Such an observation is first sent to the subject
    /// itself. If it is true, the subject soon stops being fresh, and the next exchange delivers the observation again.
    /// </summary>
    void Consider(Observation observation, long nowMs)
    {
        var subject = new NodeUid(observation.Subject);
        var fromOthers = observation.Observer != observation.Subject && subject != _table.Self;
        if (observation.Reachability == Reachability.ObservedUnreachable && fromOthers && IsFresh(subject, observation.Incarnation, nowMs)
            && _table.Find(subject) is { State: not (MemberState.Unreachable or MemberState.Removed) } member)
        {
            _outbox.Ask(member, observation);
            return;
        }

        _table.Merge(observation);
    }

    /// <summary>
    /// Handles one page of a view and requests the next page from the same sender. If that request is lost, the regular exchanges request the page
    /// from whichever peers they involve.
    /// </summary>
    void TakePage(ViewPage page, NodeInfo sender, long nowMs)
    {
        if (_incomingView.Take(page, _table.View) is { } whole)
        {
            ApplyIncoming(whole, new NodeUid(sender.Uid), nowMs);
        }
        else if (_incomingView.Next is { } next && next.ToView == page.ToView && next.Offset == page.Offset + page.Data.Length)
        {
            var request = _outbox.NewMessage(new NodeUid(sender.Uid));
            request.NoView = false;
            request.Wanted = next;
            _outbox.Send(sender.Address, request);
        }
    }

    /// <summary>
    /// Creates the message for a newly admitted node: this node's table, as a response to a node that knows nothing. Whatever does not fit in one
    /// message follows in the exchanges that the new node opens.
    /// </summary>
    public GossipMessage Greet(NodeInfo joiner)
    {
        var greeting = _outbox.NewMessage(new NodeUid(joiner.Uid), hop: 1);
        _outgoingViews.Add(greeting, 0, null);
        _outgoingObservations.AddDiffering(greeting, ByteString.Empty);
        return greeting;
    }

    void Answer(NodeInfo sender, GossipMessage message, GossipPeer peer, long nowMs)
    {
        var answer = _outbox.NewMessage(new NodeUid(sender.Uid), message.Hop + 1);
        if (message.View < _table.View && !message.NoView
            && (message.Wanted is not null || peer.MaySend(message.View, _table.View, nowMs, _options.ResendMs)))
            _outgoingViews.Add(answer, message.View, message.Wanted);
        var differs = _outgoingObservations.MayCompare(nowMs) && _outgoingObservations.AddDiffering(answer, message.RangeHashes);

        // The closing message is sent only if the initiator is still missing something or is ahead.
        var lacks = answer.Delta is not null || answer.Page is not null || differs;
        if (message.Hop == 0 || lacks) _outbox.Send(sender.Address, answer);
    }
}
