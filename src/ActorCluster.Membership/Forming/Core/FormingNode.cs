using System.Globalization;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Membership;

/// <summary>
/// One node's part in forming (bootstrapping) the initial cluster. It runs single-decree Paxos (Lamport, "Paxos Made Simple", 2001) among exactly the
/// N blank nodes of <c>--expect N</c>, so that at most one cluster forms, whichever nodes crash at whatever time.
/// <para>
/// A node first durably <em>binds</em> itself to (round, set of N uids) and announces the binding. Once all N nodes are known to be bound, the round
/// is <em>sealed</em>, and Paxos runs in it by majority, so a crash from then on blocks no other node. If a node in the set loses its disk, it
/// returns with a different uid, and the others bind to a new set in a higher round. A binding includes the value that its node had previously
/// accepted. Sealing takes the latest such value of all N nodes, and the new round must choose that value.
/// </para>
/// </summary>
/// <remarks>
/// This class only orders the steps. Its components own the state and maintain the invariants, and each modifies only its own state.
/// </remarks>
sealed class FormingNode
{
    readonly NodeInfo _self;
    readonly int _expect;
    readonly FormingClock _clock;
    readonly KnownCluster _cluster;
    readonly FormingOutbox _outbox;
    readonly FormingRecord _record;
    readonly FormingSeeds _seeds;
    readonly FormingContacts _contacts;
    readonly FormingRefusals _refusals;
    readonly FormingHellos _hellos;
    readonly Proposer _proposer;
    readonly Acceptor _acceptor;
    readonly Binder _binder;

    /// <summary>Creates the node's formation state machine.</summary>
    /// <param name="self">This node's information.</param>
    /// <param name="settings">The cluster settings, which must be the same on all nodes.</param>
    /// <param name="seeds">The addresses to send hellos to, which may include this node's own. See <see cref="SetSeeds"/>.</param>
    /// <param name="clusterId">The cluster id, or empty on a blank node. A node that has a cluster id only reports it to others.</param>
    /// <param name="restored">The last persisted state, or null.</param>
    /// <param name="random">The source of randomness for the cluster id and for backoff.</param>
    /// <param name="timing">The intervals and timeouts.</param>
    public FormingNode(
        NodeInfo self,
        FormingSettings settings,
        IReadOnlyList<string> seeds,
        string clusterId,
        FormingState? restored,
        IRandomSource random,
        FormingTiming? timing = null)
    {
        _self = self;
        _expect = (int)settings.Expect;
        timing ??= new FormingTiming();
        _clock = new FormingClock(timing);
        _cluster = new KnownCluster(clusterId.Length == 0 && restored?.Formed is { } formed ? formed.ClusterId : clusterId);
        _outbox = new FormingOutbox(self, _cluster);
        _record = new FormingRecord(restored, _outbox);

        // Discovery.
        _seeds = new FormingSeeds(self.Address);
        _seeds.Set(seeds, true);
        _contacts = new FormingContacts(self, _clock);
        _refusals = new FormingRefusals(_clock, _outbox);
        _hellos = new FormingHellos(self, settings, timing, _clock, _cluster, _seeds, _contacts, _refusals, _record, _outbox);

        // Consensus.
        _proposer = new Proposer(self, settings, timing, _clock, _contacts, _record, _outbox, random);
        _acceptor = new Acceptor(_contacts, _record, _outbox, _proposer);
        _binder = new Binder(self, settings, _clock, _seeds, _contacts, _record, _proposer);
    }

    /// <summary>Gets the id of the cluster that this node belongs to, or an empty string while the node is blank.</summary>
    public string ClusterId => _cluster.Id;

    /// <summary>Gets the initial cluster configuration, if this node took part in agreeing on it.</summary>
    public FormedCluster? Formed => _record.Durable.Formed;

    /// <summary>
    /// Gets a value that indicates whether this node's coordinator replica has ever applied an entry, in which case a missing log is a lost log.
    /// </summary>
    public bool CoordinatorRan => _record.Durable.CoordinatorRan;

    /// <summary>Gets a value that indicates whether the node takes part in formation. It does not once it has found or formed a cluster.</summary>
    bool TakesPart => _cluster is { IsBlank: true, IsFound: false } && _record.Formed is null;

    /// <summary>Replaces the seeds. They are not all known while one of the seed sources has yet to respond.</summary>
    public void SetSeeds(IReadOnlyList<string> seeds, bool areAllKnown) => _seeds.Set(seeds, areAllKnown);

    /// <summary>Sets the wall clock, which dates a new cluster.</summary>
    internal void SetWallClock(long unixMs) => _clock.UnixMs = unixMs;

    /// <summary>
    /// Handles gossip that has reached this node while it is blank. Only a node that can form a cluster alone follows it. Several empty nodes are
    /// usually a new cluster for a restore, which a surviving node of the old one must not hold up.
    /// </summary>
    internal IReadOnlyList<FormingOutput> ContactedBy(NodeInfo member)
    {
        if (_expect == 1 && _cluster.IsBlank) _hellos.AskContacting(member);
        return Flush();
    }

    /// <summary>Advances time.</summary>
    public IReadOnlyList<FormingOutput> Tick(long nowMs)
    {
        _clock.Tick(nowMs);
        if (_cluster.IsBlank)
        {
            _hellos.Tick();
            Advance();
        }

        return Flush();
    }

    /// <summary>Handles a message.</summary>
    public IReadOnlyList<FormingOutput> Receive(FormingMessage message, long nowMs)
    {
        _clock.Advance(nowMs);
        if (message.From is not null && (message.To == 0 || message.To == _self.Uid)) Handle(message);
        return Flush();
    }

    /// <summary>Reports that all state up to the given token is durable.</summary>
    public IReadOnlyList<FormingOutput> Persisted(ulong token, long nowMs)
    {
        _clock.Advance(nowMs);
        _record.Synced(token);
        Advance();
        return Flush();
    }

    /// <summary>Records that the node now belongs to a cluster, because it joined or learned that it is an initial member.</summary>
    public void Joined(string clusterId) => _cluster.Join(clusterId);

    /// <summary>Adopts a cluster after a member reports that this node is an initial member but missed the result.</summary>
    public IReadOnlyList<FormingOutput> Adopt(FormedCluster cluster)
    {
        Learn(cluster);
        return Flush();
    }

    /// <summary>Durably records that the coordinator replica has applied an entry. See <see cref="CoordinatorRan"/>.</summary>
    public IReadOnlyList<FormingOutput> RecordCoordinatorRan()
    {
        _record.NoteCoordinatorRan();
        return Flush();
    }

    public FormingStatus Status()
    {
        var present = _contacts.Present.Select(c => c.Node).ToList();
        List<string> inContact = [_self.Name, .. present.Select(n => n.Name)];
        var missing = new List<string>();
        var waits = inContact.Count < _expect || !_binder.MayForm;
        if (_cluster.IsBlank && waits)
        {
            missing.AddRange(_seeds.Unheard.Except(present.Select(n => n.Address), StringComparer.Ordinal));
            var more = _expect - inContact.Count - missing.Count;
            if (more > 0) missing.Add(string.Create(CultureInfo.InvariantCulture, $"{more} more of the {_expect} expected nodes"));
        }

        var problems = _refusals.Reasons.ToList();
        if (_binder.Blocked is { } blocked) problems.Add(blocked);
        if (_refusals.Copy is { } copy) problems.Add(copy);
        if (_cluster.IsBlank && _refusals.ExistingCluster is { } existing) problems.Add(existing);
        var phase = !_cluster.IsBlank ? FormingPhase.Formed
            : _cluster.IsFound ? FormingPhase.Joining
            : _binder.Blocked is not null ? FormingPhase.Blocked
            : waits ? FormingPhase.Waiting
            : FormingPhase.Agreeing;
        return new FormingStatus(phase, _expect, inContact, missing, problems);
    }

    void Handle(FormingMessage message)
    {
        switch (message.BodyCase)
        {
            case FormingMessage.BodyOneofCase.Hello when _hellos.Receive(message.From, message.Hello): Advance(); break;
            case FormingMessage.BodyOneofCase.Chosen: Learn(message.Chosen.Value); break;
            case FormingMessage.BodyOneofCase.Prepare when TakesPart: _acceptor.Receive(message.From, message.Prepare); break;
            case FormingMessage.BodyOneofCase.Promise: _proposer.Receive(message.From, message.Promise); break;
            case FormingMessage.BodyOneofCase.Accept when TakesPart: _acceptor.Receive(message.From, message.Accept); break;
            case FormingMessage.BodyOneofCase.AcceptReply when _proposer.Receive(message.From, message.AcceptReply) is { } chosen:
                Learn(chosen); break;
        }
    }

    /// <summary>Binds, seals and proposes, as far as the current state allows.</summary>
    void Advance()
    {
        if (!TakesPart) return;
        _binder.Choose();
        _binder.Seal();
        _proposer.Propose();
    }

    /// <summary>Records that a cluster was formed with this node as an initial member.</summary>
    void Learn(FormedCluster cluster)
    {
        if (!cluster.Members.Any(m => m.Uid == _self.Uid) || _record.Formed is not null) return;
        if (!_cluster.IsBlank && !string.Equals(_cluster.Id, cluster.ClusterId, StringComparison.Ordinal)) return;
        _proposer.Abandon();
        _record.Form(cluster);
        _record.Hold(new ClusterFormed(cluster));
    }

    IReadOnlyList<FormingOutput> Flush()
    {
        while (_outbox.TryTakeOwn(out var message)) Handle(message!);
        return _outbox.Take();
    }
}
