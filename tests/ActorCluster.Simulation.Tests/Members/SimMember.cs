using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Google.Protobuf;
using GossipMessage = ActorCluster.Protocol.Membership.Gossip;

namespace ActorCluster.Simulation.Tests;

/// <summary>
/// One simulated node: the production member table, gossip and failure detector in a shell that does the work of the membership and probe actors in
/// virtual time. It can be killed, restarted with a newer incarnation, and paused. A paused node takes no steps, and incoming messages queue up as
/// they do in the buffers of a stopped process.
/// </summary>
sealed class SimMember
{
    const long TickMicros = 50_000;
    const long AskToJoinEveryMs = 500;

    /// <summary>The maximum number of messages queued for a paused node. Further messages are dropped.</summary>
    const int MaxWaiting = 4096;

    /// <summary>The approximate size of a probe or ack datagram: two 8-byte numbers and one 10-byte number, with their tags.</summary>
    const int ProbeBytes = 32;

    readonly MemberSimulation _simulation;
    readonly Queue<Letter> _waiting = new();
    readonly ClaimedIncarnation _claimed = new();
    ProbeRelay<SimMember> _relay;
    MembershipSnapshot? _seen;
    readonly Xoshiro256 _random;
    long _nextGossipMs;
    long _nextJoinMs;
    ulong _process;
    (NodeInfo? Sender, int RangeBytes, ulong View, int Bytes) _digestSize;

    internal SimMember(MemberSimulation simulation, int index)
    {
        _simulation = simulation;
        Index = index;
        _random = simulation.World.RandomFor($"member/{index}");
        Uid = new NodeUid(_random.NextUInt64() | 1);
        Info = new NodeInfo
        {
            Uid = Uid.Value,
            Incarnation = 1,
            Name = $"node-{index}",
            Address = $"10.0.{index / 256}.{index % 256}:4050",
            HttpAddress = $"10.0.{index / 256}.{index % 256}:8080",
            SystemId = $"{index}",
            Version = "1.0.0",
        };
        _relay = new ProbeRelay<SimMember>(Uid);
        Table = null!;
        Gossip = null!;
        Detector = null!;
    }

    public int Index { get; }

    public NodeUid Uid { get; private set; }

    /// <summary>Gets the node's own information for its current incarnation.</summary>
    public NodeInfo Info { get; private set; }

    public MemberTable Table { get; private set; }

    public GossipEngine Gossip { get; private set; }

    public FailureDetector Detector { get; private set; }

    public bool IsRunning { get; private set; }

    public bool IsPaused { get; private set; }

    /// <summary>Gets the reason that the process stopped itself, or null if it did not or has been restarted.</summary>
    public OwnIncarnationIsOld? Fenced { get; private set; }

    /// <summary>
    /// Gets a value that indicates whether the node is taking steps. Once it has done so for a while, an Unreachable verdict about it is false.
    /// </summary>
    public bool IsWell => IsRunning && !IsPaused;

    /// <summary>Gets the time at which the node was last started or resumed, in milliseconds.</summary>
    public long WellSinceMs { get; private set; }

    public long BytesSent { get; private set; }

    public int LargestMessage { get; private set; }

    long NowMs => _simulation.NowMs;

    /// <summary>
    /// Starts the process. On its first start, the node is a member of an established cluster, with the view and every member's node information. On
    /// later starts, it has only its incarnation and the cluster id.
    /// </summary>
    internal void Start(CommittedView? view, IReadOnlyList<Observation> words)
    {
        if (view is null)
        {
            SetIncarnation(Info.Incarnation + 1);
            Info.SystemId = $"{Index}-{_process}";
        }

        Fenced = null;
        IsRunning = true;
        IsPaused = false;
        WellSinceMs = NowMs;
        _process++;
        _waiting.Clear();
        _seen = null;
        Table = new MemberTable(Uid);
        Gossip = new GossipEngine(Table, _random.Split(2 * _process), _simulation.Options.Gossip);
        _relay = new ProbeRelay<SimMember>(Uid);
        Detector = new FailureDetector(Uid, Info.Name, _random.Split((2 * _process) + 1), _simulation.Options.Detector);
        Table.BelongTo(MemberSimulation.ClusterId);
        Gossip.SetSelf(Info);
        Table.SetSelf(Info);
        if (view is not null) Table.ApplySnapshot(view);
        foreach (var word in words) Table.Merge(word);
        Table.DrainChanged();
        _nextGossipMs = NowMs + _random.Next(_simulation.Options.Gossip.IntervalMs);
        BeginToTick();
        Publish();
    }

    /// <summary>Replaces the node's data directory with a copy of another node's current one. The node must not be running.</summary>
    internal void Copy(SimMember original)
    {
        Uid = original.Uid;
        Info = Info.Clone();
        Info.Uid = original.Uid.Value;
        Info.Name = original.Info.Name;
        Info.Incarnation = original.Info.Incarnation;
    }

    /// <summary>Kills the process, as kill -9 does.</summary>
    public void Kill()
    {
        IsRunning = false;
        _process++;
        _waiting.Clear();
        _simulation.Oracle.Stopped(this);
    }

    /// <summary>Pauses the process, as SIGSTOP or total CPU starvation does.</summary>
    public void Pause()
    {
        IsPaused = true;
        _process++; // This cancels the timer, which is restarted on resume.
    }

    public void Resume()
    {
        if (!IsPaused) return;
        IsPaused = false;
        WellSinceMs = NowMs;
        if (!IsRunning) return;

        // After a resume, timers and messages can be processed in either order.
        if (_random.Chance(0.5)) OnTick();
        while (_waiting.TryDequeue(out var letter)) Arrive(letter);
        if (IsRunning) BeginToTick();
    }

    /// <summary>Changes the node's own information, which is metadata that must reach every member.</summary>
    public void Say(string version)
    {
        Info = Info.Clone();
        Info.Version = version;
        Gossip.SetSelf(Info);
        Table.SetSelf(Info);
        Publish();
    }

    /// <summary>Delivers a view that the node's coordinator replica has applied.</summary>
    internal void Learn(CommittedView view)
    {
        Table.ApplySnapshot(view);
        Publish();
    }

    /// <summary>Continues the same process as a newer incarnation.</summary>
    void Speak(ulong incarnation)
    {
        SetIncarnation(incarnation);
        Gossip.SetSelf(Info);
        Table.SetSelf(Info);
    }

    void SetIncarnation(ulong incarnation)
    {
        Info = Info.Clone();
        Info.Incarnation = incarnation;
    }

    void BeginToTick()
    {
        var process = _process;
        _simulation.World.After(_random.Next((int)TickMicros), Tick);

        void Tick()
        {
            if (process != _process) return;
            OnTick();
            _simulation.World.After(TickMicros, Tick);
        }
    }

    void OnTick()
    {
        if (Table.Find(Uid) is { HasLeft: true } record && record.Incarnation == Info.Incarnation)
        {
            Kill(); // The node has left, so its process exits.
            return;
        }

        if (_claimed.ToOutdo(Table, Info, NowMs) is { } claimed) Speak(claimed + 1);
        JoinIfNoMember();
        foreach (var (asker, nack) in _relay.Tick(NowMs)) Send(asker, ProbeBytes, nack);
        Act(Detector.Tick(NowMs));
        if (NowMs >= _nextGossipMs)
        {
            _nextGossipMs = NowMs + _simulation.Options.Gossip.IntervalMs;
            Act(Gossip.Tick(NowMs));
            if (Table.View == 0)
                for (var i = 0; i < 3; i++) Act(Gossip.Contact(_simulation.Members[_random.Next(_simulation.Members.Count)].Info.Address));
        }

        if (_simulation.Coordinator.Leader == this) Act(Gossip.RollCall(NowMs, CoordinatorModel.ContactMs));
        Publish();
    }

    /// <summary>
    /// Sends a join request through any member if this node is a newcomer. A node that was removed while running does the same with a newer
    /// incarnation.
    /// </summary>
    void JoinIfNoMember()
    {
        if (Table.View == 0) return;
        var record = Table.Find(Uid);
        if (record is { State: not MemberState.Removed }) return;
        if (record is not null && record.Incarnation >= Info.Incarnation)
        {
            Speak(record.Incarnation + 1);
        }

        if (NowMs < _nextJoinMs) return;
        _nextJoinMs = NowMs + AskToJoinEveryMs;
        var active = Table.Members.Where(m => m.Uid != Uid && m.IsActive).ToArray();
        if (active.Length == 0) active = [.. Table.Members.Where(m => m.Uid != Uid && m.State != MemberState.Removed)];
        if (active.Length == 0) return;
        var asked = _simulation.At(active[_random.Next(active.Length)].Address);
        var info = Info;
        Send(asked, 256, (Action)(() => _simulation.Coordinator.OnJoin(asked, info, this)));
    }

    // --- Messages

    /// <summary>A message in flight. Messages are shared rather than copied, because none is modified after it is sent.</summary>
    sealed class Letter(SimMember from, SimMember to, object message)
    {
        public SimMember From => from;

        public object Message => message;

        public void Arrive()
        {
            if (from._simulation.Network.Arrives(from.Index, to.Index)) to.Arrive(this);
        }
    }

    /// <summary>
    /// Sends a message over the simulated network. The receiver handles it only while it is running and not paused. The message can also be an action
    /// to run on the receiver.
    /// </summary>
    internal void Send(SimMember to, int bytes, object message)
    {
        BytesSent += bytes;
        LargestMessage = Math.Max(LargestMessage, bytes);
        _simulation.Network.Post(Index, to.Index, new Letter(this, to, message).Arrive);
    }

    void Arrive(Letter letter)
    {
        if (!IsRunning) return;
        if (IsPaused)
        {
            if (_waiting.Count < MaxWaiting) _waiting.Enqueue(letter);
            return;
        }

        Receive(letter);
        Publish();
    }

    void Receive(Letter letter)
    {
        switch (letter.Message)
        {
            case GossipMessage gossip:
                OnGossip(gossip);
                break;
            case Probe probe when probe.To == Uid.Value:
                Send(letter.From, ProbeBytes, new ProbeAck { Subject = Uid.Value, Incarnation = Info.Incarnation, Sequence = probe.Sequence });
                break;
            case ProbeAck ack when ProbeRelay<SimMember>.IsRelayed(ack):
                if (_relay.Receive(ack) is { } answer) Send(answer.Asker, ProbeBytes, answer.Ack);
                break;
            case ProbeAck ack:
                Act(Detector.Receive(ack, NowMs));
                break;
            case IndirectProbe probe:
                Send(_simulation.Of(new NodeUid(probe.Target)), ProbeBytes, _relay.Ask(probe, letter.From, NowMs));
                break;
            case ProbeNack nack:
                Detector.Receive(nack);
                break;
            case Action action:
                action();
                break;
        }
    }

    void Act(IReadOnlyList<GossipOutput> outputs)
    {
        for (var i = 0; i < outputs.Count; i++)
            if (outputs[i] is SendGossip send) Send(_simulation.At(send.Address), SizeOf(send.Message), send.Message);
    }

    /// <summary>
    /// Returns a message's size, using a cache. Most messages are a digest, with or without observations, and otherwise differ only in the receiver,
    /// whose uid is always 8 bytes.
    /// </summary>
    int SizeOf(GossipMessage message)
    {
        if (message is not { Delta: null, Page: null, Wanted: null, NoView: false, Challenge: 0, Response: 0, To: not 0 })
            return message.CalculateSize();
        var others = message.Hop == 0 ? 0 : 2;
        for (var i = 0; i < message.Observations.Count; i++)
            others += 1 + CodedOutputStream.ComputeLengthSize(message.Observations[i].EncodedBytes) + message.Observations[i].EncodedBytes;
        if (!ReferenceEquals(_digestSize.Sender, message.Sender) || _digestSize.RangeBytes != message.RangeHashes.Length
            || _digestSize.View != message.View)
            _digestSize = (message.Sender, message.RangeHashes.Length, message.View, message.CalculateSize() - others);
        return _digestSize.Bytes + others;
    }

    void OnGossip(GossipMessage message)
    {
        // Report other members' suspicions to the detector before the merge, which keeps only one observer per subject.
        for (var i = 0; i < message.Observations.Count; i++)
        {
            var observation = message.Observations[i];
            if (Table.Confirms(observation))
                Detector.Confirm(new NodeUid(observation.Subject), observation.Incarnation, new NodeUid(observation.Observer));
        }

        Act(Gossip.Receive(message, NowMs));
    }

    void Act(IReadOnlyList<DetectorOutput> outputs)
    {
        for (var i = 0; i < outputs.Count; i++)
        {
            switch (outputs[i])
            {
                case SendProbe send:
                    Send(_simulation.At(send.Address), ProbeBytes, send.Probe);
                    break;
                case RetryProbe retry:
                    Send(_simulation.At(retry.Address), ProbeBytes, retry.Probe);
                    break;
                case SendIndirectProbe send:
                    Send(_simulation.At(send.RelayAddress), ProbeBytes + 24, send.Probe);
                    break;
                case Observed observed:
                    _simulation.Oracle.Accused(this, observed);
                    Table.Observe(observed.Subject, observed.Incarnation, observed.Reachability, observed.Evidence);
                    break;
                case Answered answered:
                    Gossip.Heard(answered.Subject, answered.Incarnation, NowMs);
                    if (Table.Find(answered.Subject) is { } member
                        && (member.State == MemberState.Unreachable || member.Suspected || member.Incarnation < answered.Incarnation))
                        Act(Gossip.Question(member));
                    break;
            }
        }
    }

    /// <summary>Runs after every step and publishes any changes to the detector, peers and the oracle.</summary>
    void Publish()
    {
        if (!ReferenceEquals(_seen, Table.Snapshot))
        {
            _seen = Table.Snapshot;
            Detector.SetMembers(_seen);
            Act(Gossip.Disseminate(NowMs));
        }

        var events = Table.DrainEvents();
        for (var i = 0; i < events.Count; i++)
        {
            _simulation.Oracle.Happened(this, events[i]);
            if (events[i] is SelfRefuted) Detector.SelfRefuted();
            if (events[i] is OwnIncarnationIsOld old) Fenced = old;
        }

        Gossip.DrainEvents();
        _simulation.Oracle.Stepped(this);
        if (Fenced is not null && IsRunning) Kill();
    }
}
