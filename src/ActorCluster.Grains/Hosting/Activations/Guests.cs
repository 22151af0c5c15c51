using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Proto;
using ActivatedClusterKind = Proto.Cluster.ActivatedClusterKind;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Ties the activations that other leaders have placed on this node to their attachments. Such a guest receives its calls from its leader and
/// commits its turns there. It ends when the leader unloads it, when the attachment ends, and when this node stops. An in-memory grain or a
/// plain virtual actor instead outlasts its leader, also if that was this node: it waits among the <see cref="Orphans"/> until the next leader
/// adopts it. This class runs in the host actor.
/// </summary>
sealed class Guests
{
    readonly IContext _context;
    readonly NodeContext _node;
    readonly ExecutionServices _execution;
    readonly GrainKinds _kinds;
    readonly KindHosts _hosts;
    readonly ActivationHost _host;
    readonly Attachments _attachments;
    readonly GuestIndex _index;
    readonly Func<string, LocalListing?> _findListing;
    readonly PlainActors _plain;
    readonly Orphans _orphans;

    /// <summary>The guests by the names of their actors.</summary>
    readonly Dictionary<string, Guest> _guests = new(StringComparer.Ordinal);

    /// <summary>The activations whose grains are being created.</summary>
    readonly HashSet<Activation> _starting = [];

    /// <summary>The guests that outlast their leaders.</summary>
    readonly Dictionary<(string Kind, string Identity), Guest> _survivors = [];

    public Guests(
        IContext context, NodeContext node, ExecutionServices execution, GrainKinds kinds, KindHosts hosts, ActivationHost host,
        Attachments attachments, GuestIndex index, Func<string, LocalListing?> findListing, PlainActors plain)
    {
        _context = context;
        _node = node;
        _execution = execution;
        _kinds = kinds;
        _hosts = hosts;
        _host = host;
        _attachments = attachments;
        _index = index;
        _findListing = findListing;
        _orphans = new Orphans(node, context, (guest, reason) => End(guest, DeactivationReason.LeadershipLost, reason));
        _plain = plain;
        Checks = new GuestChecks(
            context, node, kinds, _guests.Values, (id, failure) => Handle(new Unload(id, DeactivationReason.LeadershipLost, failure.Message)));
    }

    public GuestChecks Checks { get; }

    /// <summary>Ends a guest, which is named by the ID that its leader uses.</summary>
    internal sealed record Unload(string Id, DeactivationReason Reason, string Text) : IIgnoreDeadLetterLogging;

    /// <summary>Has all guests end after their turns.</summary>
    internal sealed class Drain : IIgnoreDeadLetterLogging;

    /// <summary>Has some guests end after their turns, so that other nodes get them.</summary>
    internal sealed record Shed(int Count) : IIgnoreDeadLetterLogging;

    /// <summary>Has some durable guests end after their turns, because this node is impaired.</summary>
    internal sealed record Evacuate(int Count, long BeganBeforeMs) : IIgnoreDeadLetterLogging;

    /// <summary>Starts the activation that a leader requests, and responds to that request.</summary>
    public void Take(string id, HostGrain request, int waits = 0)
    {
        var state = request.State;
        var stored = new StoredGrain(state.State, Epoch.From(state.Epoch), state.Version)
        {
            StateVersion = state.StateVersion,
            KeptVersion = request.HasKeptVersion ? request.KeptVersion : null,
            Reminders = Model.ReminderSet.Of(state.Reminders),
        };
        var rejection = _guests.ContainsKey(id) ? null : CheckAdmission(request, stored);
        if (rejection is not null || _guests.ContainsKey(id)) Respond(rejection);
        else if (_host.HasRoom(runsHere: true, waits, () => Take(id, request, waits + 1), Respond)) Start(id, request, stored);
    }

    /// <summary>Starts the plain virtual actor that a leader requests, and responds to that request.</summary>
    public void TakePlain(string id, HostGrain request, int waits = 0)
    {
        var name = request.State.Kind;
        if (_guests.ContainsKey(id)) Respond(null);
        else if (_node.State.Fence is { } fence) Respond(fence);
        else if (_hosts.PlainKind(name) is not { } kind)
            Respond(Failures.NotExecuted(ErrorCode.NotAMember, $"node {_node.Name} has no plain virtual actors of kind '{name}'"));
        else if (_host.HasRoom(runsHere: true, waits, () => TakePlain(id, request, waits + 1), Respond)) StartPlain(id, request, kind);
    }

    /// <summary>Continues a survivor under the leader that requests it.</summary>
    public PlacedReply Adopt(string id, HostGrain request, bool isPlain)
    {
        var epoch = Epoch.From(request.State.Epoch);
        var guest = _survivors.GetValueOrDefault((request.State.Kind, request.State.Identity));
        if (_orphans.IsSuperseded(request.State.Identity, epoch) || guest?.Epoch >= epoch)
            return new PlacedReply { Failure = Failures.NotExecuted(ErrorCode.StaleEpoch, $"{id} has a later leader") };

        // A deployment can turn a kind of plain actors into one of in-memory grains.
        var isOutdated = guest?.Epoch < Epoch.From(request.AdoptsFrom) || (guest?.Gate is not null) != isPlain;
        if (guest is null || isOutdated)
        {
            if (guest is not null) End(guest, DeactivationReason.LeadershipLost, "another activation may have replaced it");
            return new PlacedReply { Failure = Failures.NotExecuted(ErrorCode.NotFound, $"{id} is not here"), HasSurvivors = _orphans.Count > 0 };
        }

        var leader = _attachments.OfLeader(request.Leader);
        var log = new RemoteGrainLog(_execution, leader, id);
        Detach(guest);
        guest.Epoch = epoch;
        if (guest.Gate is null) _context.Send(guest.Pid, new Adopted(id, epoch, log));
        _index.Adopted[id] = guest.Pid;
        Attach(guest, leader, id, log);
        _orphans.Remove(guest);
        return new PlacedReply { ActorId = isPlain ? guest.Pid.Id : "" };
    }

    /// <summary>Takes the in-memory grains of a range from their earlier leaders.</summary>
    public PlacedReply Survey(SurveySurvivors survey)
    {
        _orphans.NoteLeader(survey);
        var surveyed = _survivors.Values.Where(guest => Orphans.IsSurveyed(survey, guest.Activation, guest.Epoch)).ToList();
        surveyed.ForEach(Orphan);
        return new PlacedReply { HasSurvivors = surveyed.Count > 0 };
    }

    /// <summary>Keeps a survivor of a partition that this node has stopped leading. A plain virtual actor has a gate.</summary>
    public void TakeOver(Activation released, PlainReplyGate? gate) => Orphan(Add(released, _host.PidOf(released), gate));

    /// <summary>Handles the end of an activation, and returns false if it is not a guest.</summary>
    public bool Ended(ActivationEnded ended)
    {
        if (Find(ended.Activation) is not { } guest) return false;
        Forget(guest, ended.What, ended.Reason);
        NotifyLeader(guest, ended.What, ended.Reason);
        return true;
    }

    /// <summary>Has the current leader look for an in-memory grain, if that is a guest.</summary>
    public void LookUp(Activation waiting)
    {
        if (Find(waiting) is not null) _context.Request(_context.Self, new Locate { Kind = waiting.Kind, Identity = waiting.Identity });
    }

    public void Handle(Unload unload)
    {
        var name = _index.Adopted.GetValueOrDefault(unload.Id)?.Id ?? unload.Id;
        if (!_guests.TryGetValue(name, out var guest) || guest.Leader?.Id != unload.Id) return;
        if (guest.Activation.Survives && unload.Reason == DeactivationReason.LeadershipLost) Orphan(guest);
        else End(guest, unload.Reason, unload.Text);
    }

    public void RetireAll()
    {
        foreach (var guest in _guests.Values) _context.Send(guest.Pid, Retire.ToDrain);
    }

    public void Handle(Shed shed) =>
        RetireSome(shed.Count, Retire.ToBalance, activation => !activation.Survives && _kinds.OptionsOf(activation.Kind).Placement is null);

    public void Handle(Evacuate evacuate) =>
        RetireSome(evacuate.Count, Retire.ToEvacuate, guest => guest.BeganMs < evacuate.BeganBeforeMs && !_kinds.IsInMemory(guest.Kind));

    public void EndAll(DeactivationReason why, string reason)
    {
        foreach (var activation in _starting) activation.State = ActivationState.Ended;
        foreach (var guest in _guests.Values.ToArray())
        {
            End(guest, why, reason);
            NotifyLeader(guest, GrainEventKind.Deactivated, reason);
        }
    }

    /// <summary>This is a separate method, so that the activation does not keep the variables of <see cref="Start"/> alive.</summary>
    static Action StopOf(IRootContext root, PID pid) => () => root.Stop(pid);

    /// <summary>Retires the movable guests that have been here for longest without being asked.</summary>
    void RetireSome(int count, Retire request, Func<Activation, bool> isMovable)
    {
        var movable = _guests.Values.Where(guest => guest.Gate is null && isMovable(guest.Activation));
        foreach (var guest in movable.OrderBy(guest => Math.Max(guest.Activation.BeganMs, guest.Activation.AskedToEndMs)).Take(count))
        {
            guest.Activation.AskedToEndMs = _node.NowMs;
            _context.Send(guest.Pid, request);
        }
    }

    Failure? CheckAdmission(HostGrain request, StoredGrain stored)
    {
        var (kind, identity) = (request.State.Kind, request.State.Identity);
        if (_node.State.Fence is { } fence) return fence;
        if (!_kinds.Contains(kind)) return DeploymentFailures.Of(ErrorCode.UnknownKind, $"kind '{kind}' is not registered on node {_node.Name}");

        // The first activations can overtake the response that attaches an application node.
        if (_node.State.Map is null) return Failures.NotExecuted(ErrorCode.NotAMember, $"node {_node.Name} is still starting");
        var foreign = _kinds.CheckStored(kind, identity, stored, request.FormerKind.Length > 0 ? request.FormerKind : null);
        if (foreign is not null) _node.FaultLog.NotActivated(kind, identity, foreign);
        return foreign;
    }

    void Start(string id, HostGrain request, StoredGrain stored)
    {
        var activation = new Activation(request.State.Kind, request.State.Identity, request.Partition, stored.Epoch, _node.NowMs);
        activation.Survives = _hosts.KeepsSurvivors(activation.Kind);
        activation.Crashes = (byte)Math.Min(request.Crashes, byte.MaxValue);
        if (request.EffectsHeld) _execution.AreEffectsHeldByStorage = true;
        var leader = _attachments.OfLeader(request.Leader);
        var log = new RemoteGrainLog(_execution, leader, id);
        var stop = StopOf(_context.System.Root, _host.PidOf(activation));
        if (request.HasRowsHeader) stored = stored with { Collections = log.OpenCollections(activation, request.RowsHeader, stop) };

        _host.Start(activation, stored, request.Partition, log, Begin(activation, Respond, pid =>
        {
            activation.Pid = pid;
            Attach(Add(activation, pid), leader, id, log);
            Publish(activation, stored.Version > 0 ? GrainEventKind.Reactivated : GrainEventKind.Activated, $"placed here by {leader.Address}");
        }));
    }

    void StartPlain(string id, HostGrain request, ActivatedClusterKind kind)
    {
        var state = request.State;
        var activation = new Activation(state.Kind, state.Identity, request.Partition, Epoch.From(state.Epoch), _node.NowMs)
        {
            IsPlain = true,
            Survives = _hosts.KeepsPlainSurvivors,
        };
        var leader = _attachments.OfLeader(request.Leader);
        var log = new RemoteGrainLog(_execution, leader, id);
        var gate = new PlainReplyGate(activation, replica: null, _node);
        gate.Adopt(log, gate.Close, LocalEntryOf(id)); // The reply that shows its start passes the gate too.

        // The supervisor's report of a failed start is a message of its own, which has no sender.
        var sender = _context.Sender!;
        _plain.Start(activation, kind, gate, Begin(activation, failure => _context.Send(sender, new PlacedReply { Failure = failure }), pid =>
        {
            _index.Adopted[id] = pid;
            Attach(Add(activation, pid, gate), leader, id, log);
            Publish(activation, GrainEventKind.Activated, $"placed here by {leader.Address}");
        }));
    }

    /// <summary>Lists an activation that is about to start, and returns the receiver of its outcome.</summary>
    Action<PID?, Failure?> Begin(Activation activation, Action<Failure?> respond, Action<PID> started)
    {
        _starting.Add(activation);
        _host.Add(activation, runsHere: true);
        return (pid, failure) =>
        {
            _starting.Remove(activation);
            if (pid is null)
            {
                _host.Remove(activation);
                respond(failure ?? Failures.NotExecuted(ErrorCode.NotAMember, $"node {_node.Name} has ended its activations"));
                return;
            }

            _host.Activated(activation);
            started(pid);
            respond(null);
        };
    }

    /// <summary>An ID contains its leader's term, so this node lists it only if it is that leader.</summary>
    Func<LocalListing?> LocalEntryOf(string id) => () => _findListing(id);

    void Respond(Failure? failure) => _context.Respond(new PlacedReply { Failure = failure });

    Guest? Find(Activation activation) =>
        _guests.Count > 0 && _guests.TryGetValue(activation.Address.Id, out var guest) && guest.Activation == activation ? guest : null;

    Guest Add(Activation activation, PID pid, PlainReplyGate? gate = null)
    {
        var guest = new Guest(activation, pid, gate);
        _guests.Add(pid.Id, guest);
        _index.Count = _guests.Count;
        activation.State = ActivationState.Active;
        if (!activation.Survives) return guest;
        if (_survivors.TryGetValue((activation.Kind, activation.Identity), out var older))
            End(older, DeactivationReason.LeadershipLost, "another activation has replaced it");
        return _survivors[(activation.Kind, activation.Identity)] = guest;
    }

    void Attach(Guest guest, Attachment leader, string id, IGrainLog log)
    {
        var (root, self) = (_context.System.Root, _context.Self);
        var lost = new Unload(id, DeactivationReason.LeadershipLost, $"its partition's leader at {leader.Address} was lost");
        guest.Leader = new GuestLeader(leader, id, log, leader.Lost.UnsafeRegister(_ => root.Send(self, lost), null));
        guest.ConfirmedMs = _node.NowMs;
        if (guest.Gate is { } gate)
        {
            var dropped = lost with { Text = $"its partition's leader at {leader.Address} has dropped it" };
            gate.Adopt(log, () => root.Send(self, dropped), LocalEntryOf(id));
            Checks.WatchPlain();
        }
        else if (guest.Activation is { Survives: true } survivor)
        {
            _index.Direct[(survivor.Kind, survivor.Identity)] = new DirectGuest(guest.Pid, guest.Leader);
        }
    }

    void Detach(Guest guest)
    {
        if (guest.Leader is not { } leader) return;
        leader.Loss.Unregister();
        _index.Adopted.TryRemove(leader.Id, out _);
        _index.Direct.TryRemove((guest.Activation.Kind, guest.Activation.Identity), out _);
    }

    void Orphan(Guest guest)
    {
        Detach(guest);
        guest.Leader = null;
        _orphans.Add(guest);
    }

    void End(Guest guest, DeactivationReason why, string reason)
    {
        guest.Gate?.Close();
        _host.Stop(guest.Activation, why);
        Forget(guest, GrainEventKind.Deactivated, reason);
    }

    void Forget(Guest guest, GrainEventKind what, string reason)
    {
        var activation = guest.Activation;
        activation.State = ActivationState.Ended;
        _guests.Remove(guest.Pid.Id);
        _index.Count = _guests.Count;
        if (activation.Survives) _survivors.Remove((activation.Kind, activation.Identity));
        _orphans.Remove(guest);
        Detach(guest);
        _host.Remove(activation);
        Publish(activation, what, reason);
    }

    void Publish(Activation activation, GrainEventKind what, string reason) =>
        _context.System.EventStream.Publish(new GrainEvent(what, activation.Kind, activation.Identity, activation.Epoch, reason));

    /// <summary>Notifies the leader that a guest has ended. If the notification is lost, the leader finds out with the next call.</summary>
    void NotifyLeader(Guest guest, GrainEventKind what, string reason)
    {
        if (guest.Leader is not { } leader) return;
        var ended = new PlacedGrain { Id = leader.Id, Ended = new GrainEnded { Text = reason, Idle = what == GrainEventKind.Passivated } };
        _ = leader.Attachment.AskAsync(ended, _node.Options.ActivationTimeout, CancellationToken.None).AsTask();
    }
}
