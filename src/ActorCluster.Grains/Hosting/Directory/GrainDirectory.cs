using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Decides which activation each identity has in the partitions that this node leads, on whichever node that activation runs. It forwards other
/// lookups once to the leader's node. An entry ends when the node loses leadership, when its activation ends or its node is lost, and when the
/// cluster has removed this node (guarantee G8). This class runs in the host actor.
/// </summary>
sealed class GrainDirectory : IActivationOutcomes
{
    /// <summary>The time after which a lookup gets the location of a plain actor although its node has not confirmed it.</summary>
    static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    readonly IContext _context;
    readonly NodeContext _node;
    readonly KindHosts _hosts;
    readonly DirectoryIndex _index;
    readonly GrainFinder _finder;
    readonly ActivationHost _host;
    readonly Guests _guests;
    readonly ReplicatedActivator _replicated;
    readonly SurvivorSearches _survivors;
    readonly PlainActors _plain;

    /// <summary>The <see cref="ActivationHost"/> has the limits, so this table needs none.</summary>
    readonly ActivationTable _table = new(int.MaxValue);

    readonly Dictionary<Activation, List<PID>> _waiting = [];

    public GrainDirectory(
        IContext context, NodeContext node, KindHosts hosts, DirectoryIndex index, GrainFinder finder, ActivationHost host, Guests guests,
        ReplicatedActivator replicated, SurvivorSearches survivors, PlainActors plain)
    {
        _context = context;
        _node = node;
        _hosts = hosts;
        _index = index;
        _finder = finder;
        _host = host;
        _guests = guests;
        _replicated = replicated;
        _survivors = survivors;
        _plain = plain;
        Singletons = new Singletons(context, node, hosts, _table);
    }

    public Singletons Singletons { get; }

    /// <summary>Responds to a lookup, after activating the grain if necessary.</summary>
    public void Locate(Locate locate, int waits = 0)
    {
        if (_context.Sender is not { } sender) return;
        if (_finder.Check(locate) is { } wrong)
        {
            Reject(wrong);
            return;
        }

        var partition = _node.State.Map!.Find(locate.Identity);
        if (_table.LeaderEpoch(partition.Id) is not { } leaderEpoch)
        {
            AskLeader(sender, locate, partition);
        }
        else if (locate.Kind == WellKnownNames.KvKind)
        {
            var id = KeyspaceState.KvGrainId(partition, leaderEpoch.Term);
            _context.Respond(_finder.Found(partition.Id, id, leaderEpoch with { Generation = partition.Generation }, active: true));
        }
        else
        {
            Activate(sender, locate, partition, waits);
        }
    }

    public void LeadershipChanged(PartitionLeadership change)
    {
        var partition = change.Partition.Id;
        var ended = change.Leads ? _table.Led(partition, change.EpochGeneration, change.Term) : _table.Lost(partition);
        if (!change.Leads) _survivors.LeadershipEnded(partition);
        foreach (var activation in ended) Release(activation);
        if (change.Leads && Singletons.Partition == partition) Singletons.KeepAll();
    }

    /// <summary>A later leader's survey can arrive before this node has noticed that it no longer leads.</summary>
    public void ReleaseSurvivors(SurveySurvivors survey)
    {
        foreach (var activation in _table.All.Where(activation => Orphans.IsSurveyed(survey, activation, activation.Epoch)).ToArray())
        {
            _table.End(activation);
            Release(activation);
        }
    }

    public void Ended(ActivationEnded ended)
    {
        _survivors.Ended(ended.Activation, ended.MayLiveOn);
        End(ended.Activation, ended.What, ended.Reason);
    }

    /// <returns>Whether the grain had an activation.</returns>
    public bool Deactivate(string kind, string identity, DeactivationReason why)
    {
        _survivors.Dismiss(kind, identity);
        if (_table.Find(kind, identity) is not { } activation) return false;
        _survivors.Ended(activation, mayLiveOn: true);
        _host.Stop(activation, why);
        End(activation, GrainEventKind.Deactivated, "an operator deactivated or repaired it");
        return true;
    }

    public string[] FindInactive(string kind, IEnumerable<string> identities) =>
        [.. identities.Where(identity => _table.Find(kind, identity) is null)];

    public void EndAll(DeactivationReason why, string reason)
    {
        foreach (var activation in _table.All.ToArray())
        {
            _host.Stop(activation, why);
            End(activation, GrainEventKind.Deactivated, reason);
        }
    }

    public void Activated(Activation activation, PID pid, GrainEventKind what, string reason)
    {
        if (!_table.Activated(activation))
        {
            _context.System.Root.Stop(pid);
            return;
        }

        _host.Activated(activation);
        if (activation.PlacedOn is not null || !activation.IsPlain) activation.Pid = pid;
        _index.Add(activation);
        Publish(activation, what, reason);
        if (!_waiting.Remove(activation, out var waiting)) return;
        var found = Found(activation);
        foreach (var sender in waiting) _context.Send(sender, found);
    }

    public void Failed(Activation activation, Failure failure)
    {
        if (activation.State != ActivationState.Activating || !_table.End(activation)) return;
        Forget(activation, GrainEventKind.ActivationFailed, failure.Message, failure);
    }

    PlacedActivation? PlacedPlain(Activation activation) =>
        activation is { IsPlain: true, PlacedOn: not null } ? _index.Placed.GetValueOrDefault(activation.Address.Id) : null;

    Located Found(Activation activation) => PlacedPlain(activation) is { } plain ? _finder.Found(plain) : _finder.Found(activation);

    /// <summary>Stops an activation whose leadership has ended, or keeps it as a guest if it is a survivor on this node.</summary>
    void Release(Activation activation)
    {
        var gate = activation.Pid is null ? _plain.GateOf(activation) : null;
        if (activation is { Survives: true, PlacedOn: null } && (activation.Pid is not null || gate is not null))
        {
            _index.Remove(activation);
            _guests.TakeOver(activation, gate);
            return;
        }

        _host.Stop(activation, DeactivationReason.LeadershipLost);
        Forget(activation, GrainEventKind.Deactivated, $"this node stopped leading partition {activation.Partition}");
    }

    void Activate(PID sender, Locate locate, PartitionView partition, int waits)
    {
        var activation = _table.Find(locate.Kind, locate.Identity);
        if (activation is { IsPlain: true } && _hosts.IsKnown(locate.Kind))
        {
            _host.Stop(activation, DeactivationReason.Moved);
            End(activation, GrainEventKind.Deactivated, "a deployment has made its kind replicated");
            activation = null;
        }

        if (activation is { State: ActivationState.Active })
        {
            if (HasActor(activation))
            {
                if (!locate.Peek) activation.Used(_node.NowMs);
                _index.Add(activation);
                if (PlacedPlain(activation) is { } plain && !locate.Peek) Probe(plain, locate, waits);
                else _context.Respond(Found(activation));
                return;
            }

            EndMissing(activation);
            activation = null;
        }

        if (locate.Peek) _context.Respond(_finder.Found(partition.Id, activation?.Address.Id ?? "", activation?.Epoch ?? Epoch.None, active: false));
        else if (activation is null) Begin(sender, locate, partition, waits);
        else Wait(sender, activation);
    }

    /// <summary>Responds after the node of a plain actor has confirmed it. A one-way message to an actor that has stopped would be lost.</summary>
    void Probe(PlacedActivation plain, Locate locate, int waits)
    {
        var activation = plain.Activation;
        var request = new PlacedGrain { Id = activation.Address.Id, IsAdopted = true, IsPlain = true, Unload = new() { IdleMs = long.MaxValue } };
        _context.ReenterAfter(plain.Host!.AskAsync(request, ProbeTimeout).AsTask(), async done =>
        {
            if ((await done).Message?.PlacedReply?.Failure?.Code == ErrorCode.StaleEpoch) EndMissing(activation);
            if (activation.State == ActivationState.Active) _context.Respond(Found(activation));
            else Locate(locate, waits);
        });
    }

    /// <summary>Ends an activation whose own report is still to come. Its node may still have the grain, and wait for an adoption.</summary>
    void EndMissing(Activation activation)
    {
        _survivors.Ended(activation, mayLiveOn: true);
        if (HasActor(activation)) _host.Stop(activation, DeactivationReason.LeadershipLost);
        End(activation, GrainEventKind.Deactivated, "its actor no longer exists");
    }

    void Begin(PID sender, Locate locate, PartitionView partition, int waits)
    {
        var isPlain = !_hosts.IsKnown(locate.Kind);
        if (isPlain && _hosts.MayBeReplicated(locate.Kind))
        {
            Reject(Failures.NotExecuted(ErrorCode.NotAMember, $"a node with kind '{locate.Kind}' has not advertised its code yet"));
            return;
        }

        var plain = _hosts.PlainKind(locate.Kind);
        var runsHere = plain is not null || _hosts.HasCode(locate.Kind);
        if (!_host.HasRoom(runsHere, waits, () => Locate(locate, waits + 1), Reject)) return;

        var activation = _table.Begin(locate.Kind, locate.Identity, partition.Id, _node.NowMs);
        activation.IsPlain = isPlain;
        _host.Add(activation, runsHere);
        _waiting[activation] = [sender];
        if (isPlain) _replicated.BeginPlain(activation, partition, plain, this);
        else _replicated.Begin(activation, partition, locate.Caller, this);
    }

    void Wait(PID sender, Activation activation)
    {
        var waiting = _waiting[activation];
        if (waiting.Count < _node.Options.MaxWaiting)
        {
            waiting.Add(sender);
            return;
        }

        Reject(Failures.NotExecuted(
            ErrorCode.Overloaded, $"{waiting.Count} requests are already waiting for {activation.Address} to activate; retry later"));
    }

    /// <summary>Forwards the lookup to the leader's node.</summary>
    void AskLeader(PID sender, Locate locate, PartitionView partition)
    {
        if (_finder.LeaderOf(locate, partition) is not { } leader) Reject(_node.State.NotLeader(partition));
        else _context.ReenterAfter(_finder.AskAsync(leader, locate), async located => _context.Send(sender, await located));
    }

    void Reject(Failure failure) => _context.Respond(new Located { Failure = failure });

    void End(Activation activation, GrainEventKind what, string reason)
    {
        if (_table.End(activation)) Forget(activation, what, reason);
    }

    void Forget(Activation activation, GrainEventKind what, string reason, Failure? failure = null)
    {
        _index.Remove(activation);
        _host.Remove(activation);
        _survivors.Ended(activation, mayLiveOn: false);
        if (activation.PlacedOn is not null) _index.Placed.TryRemove(activation.Address.Id, out _);
        Publish(activation, what, reason);
        if (what == GrainEventKind.Deactivated && _hosts.OptionsOf(activation.Kind).IsSingleton) Singletons.KeepLater(activation.Kind);
        if (!_waiting.Remove(activation, out var waiting)) return;
        failure ??= Failures.NotExecuted(ErrorCode.NotLeader, reason);
        foreach (var sender in waiting) _context.Send(sender, new Located { Failure = failure });
    }

    void Publish(Activation activation, GrainEventKind what, string reason) =>
        _context.System.EventStream.Publish(new GrainEvent(what, activation.Kind, activation.Identity, activation.Epoch, reason));

    bool HasActor(Activation activation) =>
        !ReferenceEquals(_context.System.ProcessRegistry.Get(_host.PidOf(activation)), _context.System.DeadLetter);
}
