using System.Collections.Immutable;
using ActorCluster.Calls;
using ActorCluster.Calls.Observers;
using ActorCluster.Grains;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using ActorCluster.Simulation.Applications;
using ActorCluster.Simulation.Groups;
using ActorCluster.Simulation.Indexes;
using ActorCluster.Tables.Typed;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Simulation.Grains;

/// <summary>
/// One run of a scenario on a cluster whose nodes host grains. It builds on the groups, disks and faults of <see cref="GroupSimulation"/> and adds
/// clients, all on one thread.
/// </summary>
sealed partial class GrainRun : GroupSimulation
{
    const long HealMicros = 120_000_000;

    /// <summary>The real time that a failed run waits for code that has left the simulation's thread.</summary>
    static readonly TimeSpan OffThreadWait = TimeSpan.FromSeconds(2);

    readonly Deployments _versions;
    readonly Func<GrainCluster, Task> _scenario;
    readonly GrainSimulationOptions _options;
    readonly SimCoordinator _coordinator;
    readonly SimPartitionHost _partitions;

    /// <summary>The cluster view of each node, followed by that of each client.</summary>
    readonly MembershipSnapshot[] _known;
    readonly GrainOracle _oracle;
    readonly GrainEventLog _story;
    readonly IndexOracle _indexes;
    readonly Dictionary<int, GrainNode> _running = [];
    readonly SimCrashRecord?[] _crashRecords;
    readonly Dictionary<int, SimProgram> _clients = [];
    readonly List<(string What, Func<bool> Holds)> _always = [];
    readonly List<Task> _waits = [];
    readonly ManualResetEventSlim _leftThread = new();
    string? _violation;

    public GrainRun(
        SwarmOptions swarm, GrainSimulationOptions options, Func<TimeProvider, TableClient, GrainKinds> kinds, Func<GrainCluster, Task> scenario)
        : base(swarm)
    {
        (_options, _scenario) = (options, scenario);
        Time = new SimTime(SimTime.Epoch, () => World.NowMicros, Later);
        Random = World.RandomFor("scenario");
        _crashRecords = new SimCrashRecord?[swarm.Nodes];
        ClockErrors = new TimeSpan[swarm.Nodes];
        Applications = new SimApplications(this, options.ApplicationNodes, swarm.Nodes + options.Clients, StartApplication);
        _versions = new Deployments(kinds, HasApplications ? options.ApplicationNodes : swarm.Nodes, Time);
        _indexes = new IndexOracle(_versions, Coverage);
        _story = new GrainEventLog(World);
        _oracle = new GrainOracle(Coverage, group => _coordinator!.PartitionOf(group).Root, turn =>
        {
            _story.Committed(turn);
            _indexes.Committed(turn);
        });
        World.Trace.Listener = _story.Hear;
        var map = PartitionMapView.BuildFirst(swarm.Groups, swarm.Voters, [.. Nodes.Select(n => n.Uid)]);
        _coordinator = new SimCoordinator(this, map);
        _partitions = new SimPartitionHost(this, _coordinator);
        var members = Nodes.Select(n => new Member(
            n.Uid, new NodeInfo { Uid = n.Uid.Value, Incarnation = 1, Name = NameOf(n.Index), Address = AddressOf(n.Index) },
            MemberState.Up, MemberState.Up, Suspected: false, 1, 1, ""));
        var known = MembershipSnapshot.Empty(NodeUid.None) with
        {
            View = 1,
            Members = members.ToImmutableSortedDictionary(m => m.Uid, m => m),
            Partitions = map,
            Capability = Capabilities.Current,
        };
        _known = [.. Enumerable.Repeat(known, swarm.Nodes + options.Clients)];
    }

    public SimTime Time { get; }

    public Xoshiro256 Random { get; }

    public SimCoordinator Coordinator => _coordinator;

    /// <summary>Gets by how much the wall clock of each node is ahead.</summary>
    public TimeSpan[] ClockErrors { get; }

    public int ClientCount => _options.Clients;

    public IReadOnlyList<SentMessage> Sent => [.. Parts.SelectMany(part => part.Outbox.Messages).Select(m => SentMessage.Of(m.Message))];

    public IReadOnlyList<DeadLetter> DeadLetters =>
        [.. Parts.SelectMany(part => part.AllDeadLetters()).DistinctBy(letter => letter.Id).OrderBy(letter => letter.Id, StringComparer.Ordinal)];

    /// <summary>Gets the grains of each live partition, as its newest replica has them.</summary>
    IEnumerable<GrainStatePart> Parts => Groups.Where(HasBegun).Select(Newest).Where(m => !m.Place.HasEnded).Select(m => m.Part<GrainStatePart>());

    /// <summary>Runs the scenario to the end. Throws the scenario's exception or the violation that a check finds.</summary>
    public void Go()
    {
        try
        {
            SimActors.WithoutContext(Run);
        }
        catch (Exception e) when (_waits.Exists(t => !t.IsCompleted) && _leftThread.Wait(OffThreadWait))
        {
            // A handler that awaits real work returns too late for virtual time. Report that as the cause, whatever the symptom was.
            throw new OracleViolationException($"{_violation}. It ended with: {e.Message}");
        }
        finally
        {
            foreach (var node in _running.Values.Concat(Applications.Running.Select(process => process.Node))) node.Dispose();
        }
    }

    /// <summary>Describes the run and its most recent events.</summary>
    public string Describe() => string.Create(
        System.Globalization.CultureInfo.InvariantCulture,
        $"{Options.Nodes} nodes, {Options.Groups} partitions, faults: {(Options.Moves.Count == 0 ? "none" : string.Join(' ', Options.Moves))}; "
            + $"ended at {World.NowMicros / 1000.0:F3} ms. Most recent events:\n{_story}");

    public void Always(string what, Func<bool> holds) => _always.Add((what, holds));

    public object State(string kind, string identity) =>
        _versions.StateOf(kind, _oracle.Transactions.CommittedOf(Newest(GroupOfGrain(identity)).Part<GrainStatePart>(), kind, identity));

    /// <summary>Kills a node and starts it with another version of the application. A node that is down starts with that version later.</summary>
    public Task DeployAsync(int node, Func<TimeProvider, TableClient, GrainKinds> kinds)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(node);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(node, HasApplications ? Applications.Slots : Options.Nodes);
        if (HasApplications) return DeployApplicationAsync(node, kinds);
        return RestartAsync(Nodes[node], () =>
        {
            _versions.Set(node, kinds);
            Coverage.Count("node redeployed");
        });
    }

    /// <summary>Kills a node and starts it again, unless it is down.</summary>
    public Task RestartAsync(SimNode node, Action? prepare = null)
    {
        var restarted = new TaskCompletionSource();
        Later(0, () =>
        {
            prepare?.Invoke();
            if (node.IsUp)
            {
                node.Stop(powerLoss: false);
                node.Start();
            }

            restarted.SetResult();
        });
        return restarted.Task;
    }

    /// <summary>Returns the node that leads the partition of a key and is ready, or null during an election.</summary>
    public SimNode? LeaderOf(string key) =>
        Nodes.Where(n => n.Replica(GroupOfGrain(key)) is { LeaderReady: true }).MaxBy(n => n.Replica(GroupOfGrain(key))!.Core.Term);

    /// <summary>Asks the leader of a key's partition, if there is one, to transfer leadership to a node.</summary>
    public void TransferLeadership(string key, SimNode to)
    {
        if (LeaderOf(key) is { } leader) leader.After(0, () => GroupOf(leader, leader.Replica(GroupOfGrain(key))!).HandLeadershipTo(to.Uid));
    }

    /// <summary>Does the same as <see cref="TransferLeadership"/>, after the calls in progress.</summary>
    public void PlanTransfer(string key, SimNode to)
    {
        if (LeaderOf(key) is { } leader) leader.After(0, () => Running(leader)?.PlanTransfer(GroupOfGrain(key), to.Uid));
    }

    public SimGroup GroupOf(SimNode node, SimReplica replica) => new(node, replica, _options);

    /// <summary>Returns a client outside the cluster.</summary>
    public SimProgram Client(int number)
    {
        if (number < 0 || number >= _options.Clients)
            throw new ArgumentOutOfRangeException(
                nameof(number),
                number,
                $"the client number must be 0 to {_options.Clients - 1}; for more clients, raise {nameof(GrainSimulationOptions.Clients)}");
        if (_clients.TryGetValue(number, out var client)) return client;
        var state = new KeyspaceState(new NodeUid(1_000_000 + (ulong)number));
        state.Update(_known[Options.Nodes + number]);
        var endpoint = Options.Nodes + number;
        var links = new NodeLinks(new LinkOptions(), Time)
        {
            Carrier = (to, question, timeout, ct) => DelayAsync(question, () => Ask(endpoint, "", Later, to, question, timeout, Time, ct)),
        };
        var caller = SimCaller.Make(links, state, new CallOptions { WaitsForRoom = true }, Time, World.RandomFor($"client{number}"));
        client = new SimProgram(caller, state, StartObservers(links, World.RandomFor($"observers{number}")));
        client.Grains.Caller.HostedKindOf = kind =>
            _running.Values.Select(node => node.Grains.Caller.HostedKindOf(kind)).FirstOrDefault(hosted => hosted is not null);
        _clients.Add(number, client);
        return client;
    }

    ValueTask<LinkAnswer> DelayAsync(LinkMessage request, Func<ValueTask<LinkAnswer>> send)
    {
        return _options.MaxDelayMs?.Invoke(request) is int longestMs and > 0 ? SendLaterAsync(Random.Next(longestMs)) : send();

        async ValueTask<LinkAnswer> SendLaterAsync(int delayMs)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(delayMs), Time);
            return await send();
        }
    }

    public Task HealAsync()
    {
        Nemesis.Heal();
        Applications.Heal();
        Array.Clear(ClockErrors);
        var healed = new TaskCompletionSource();
        var until = World.NowMicros + HealMicros;
        Look();
        return healed.Task;

        void Look()
        {
            if (IsSettled() && _partitions.IsIdle && Applications.IsSettled && _oracle.Transactions.Locks == 0 && Sent.Count == 0) healed.SetResult();
            else if (World.NowMicros < until) World.After(50_000, Look);
            else if (!Applications.IsSettled) _violation = "the application nodes are not attached long after all faults ended";
            else if (_oracle.Transactions.Locks > 0) _violation = $"{_oracle.Transactions.Locks} grains are still locked long after all faults ended";
            else
                _violation = $"{HealMicros / 1_000_000} s after all faults ended, {Sent.Count} messages are still undelivered: "
                    + $"{string.Join(", ", Sent.Take(5).Select(m => $"{m.MessageType} to {m.Kind}/{m.Identity}"))}";
        }
    }

    /// <summary>
    /// A group that was merged may never have started on some nodes, and the result of a planned merge may not have started on any.
    /// </summary>
    private protected override IEnumerable<(GroupId Group, IReadOnlyList<NodeUid> Voters)> NeededGroups =>
        _coordinator.Map.Partitions.Select(p => (p.Group, (IReadOnlyList<NodeUid>)[.. p.Replicas.Order()]));

    internal override bool AllNodesBecomeVoters => false;

    internal override bool Begins(SimNode node, GroupId group) => base.Begins(node, group) && FirstConfig(group).Voters.Contains(node.FirstUid.Value);

    /// <summary>Returns the runtime of a node, or null if the node is down.</summary>
    public GrainNode? Running(SimNode node) => _running.GetValueOrDefault(node.Index);

    public static PartitionStateMachine StateOf(SimReplica replica) => ((CheckedMachine)replica.Machine).Inner;

    /// <summary>Creates a partition that the coordinator has decided on.</summary>
    public void Begin(PartitionView partition) => AddGroup(partition.Group);

    /// <summary>Delivers the coordinator's decisions to a node or a client.</summary>
    public void Hear(int member, ulong view, PartitionMap map, ApplicationBuilds? builds)
    {
        if (_known[member].View >= view) return;
        var known = _known[member] = _known[member] with { View = view, Partitions = map, Applications = builds };
        if (member >= Options.Nodes)
        {
            if (_clients.TryGetValue(member - Options.Nodes, out var client)) client.State.Update(known);
            return;
        }

        var node = Nodes[member];
        node.After(0, () =>
        {
            _running[member].Hear(known with { Self = node.Uid });
            _partitions.Look(node);
        });
    }

    internal override IStateMachine MakeMachine(SimNode node, GroupId group) => new CheckedMachine(
        new PartitionStateMachine(_coordinator.PartitionOf(group).Id, new GrainStatePart(), new TableStore.TablePart(new MemoryRowStore()))
        {
            Observer = new KeyFeed(maxChanges: 1, maxBytes: 1, Time),
            Journal = _options.JournalBytes > 0 ? new ChangeJournal(() => _options.JournalBytes) : null,
            PlaceChanged = () => node.After(0, () =>
            {
                _running[node.Index].Renew(group);
                _partitions.Look(node);
            }),
        },
        (entry, result, state) =>
        {
            if (!_oracle.Applied(group, entry, result, state)) return;
            _indexes.Applied(state);
            foreach (var (what, holds) in _always) ClusterOracle.Check(holds(), group, $"invariant violated after entry {entry.Index}: {what}");
        });

    internal override void Started(SimNode node)
    {
        var time = new SimTime(SimTime.Epoch, () => World.NowMicros, (delay, action) => Later(delay, action, node))
        {
            WallError = () => ClockErrors[node.Index],
        };
        var life = node.Life;
        GrainNode running = null!;
        running = new GrainNode(
            node.Uid,
            HasApplications ? new GrainKinds() : _versions[node.Index](time, new TableClient(_ => ValueTask.FromResult(running.Tables), time)),
            _options.Grains,
            _known[node.Index] with { Self = node.Uid }, time, node.RandomFor("calls"), Soon, Waits,
            (to, question, timeout, ct) => Ask(node.Index, AddressOf(node.Index), Within, to, question, timeout, time, ct),
            new CallOptions(),
            _options.Memory(),
            _options.RecordsCrashes ? _crashRecords[node.Index] ??= new() : null,
            HasApplications ? new NodeRole.Storage(new SimBuildRegistry(node, _coordinator), _options.RecordsCrashes) : null);
        running.Peers = _running.Values;
        _versions.Advertise(running, _running.Values);
        _running.Add(node.Index, running);
        if (_options.JournalBytes > 0) running.ServeBackups();
        if (_options.ClockFaults || _options.ComparesClocks) running.CompareClocks();
        foreach (var replica in node.Replicas)
            if (running.Map!.ByGroup(replica.Group) is { } partition && partition.MayHaveReplica(node.Uid))
                running.Add(partition, GroupOf(node, replica), StateOf(replica));
        _partitions.Started(node);
        if (_options.HasFitness) StartFitness(node, time, Within);

        // Code of a process that has ended never continues, even if it has awaited a task of the scenario.
        void Soon(Action action)
        {
            if (node.Life == life) Later(0, action, node);
        }

        // A response to a process that has ended is dropped.
        void Within(long delay, Action action)
        {
            if (node.Life == life) node.After(delay, action);
        }
    }

    internal override void Stopped(SimNode node)
    {
        _crashRecords[node.Index] = _crashRecords[node.Index]?.Copy();
        if (_running.Remove(node.Index, out var running)) running.Dispose();
    }

    internal override void LeadershipChanged(SimNode node, SimReplica replica, bool leads, ulong term) =>
        node.After(0, () =>
        {
            _running[node.Index].Heard(replica.Group, leads, term);
            _partitions.Look(node);
        });

    private protected override void Run()
    {
        foreach (var node in Nodes) node.Start();
        if (HasApplications) Await(AttachFirstAsync());
        new ApplicationNemesis(this, Applications, _options.ApplicationFaults, _options.FaultEvery).Begin();
        Nemesis.Begin();
        if (_options.ClockFaults) DisturbClocks(World.RandomFor("clocks"));
        _coordinator.Begin(_options);
        var scenario = _scenario(new GrainCluster(this));
        Await(scenario);
        if (!Nemesis.HasHealed) Await(HealAsync());
        Await(HealAsync());
        Await(CheckIndexesAsync());
        _oracle.Deliveries.Check(DeadLetters, StoredOf, _versions.LeavesNoTrace);
        CompareStates();
        CheckHistory();
    }

    /// <summary>Waits for the indexes to be built and dropped, and checks them on every replica.</summary>
    async Task CheckIndexesAsync()
    {
        var until = World.NowMicros + HealMicros;
        var states = Nodes.SelectMany(node => node.Replicas).Select(StateOf).Where(state => !state.Place.HasEnded);
        while (states.Select(_indexes.WorkLeftIn).OfType<string>().FirstOrDefault() is { } left)
        {
            if (World.NowMicros >= until) throw new OracleViolationException($"{HealMicros / 1_000_000} s after all faults ended, {left}");
            await Task.Delay(TimeSpan.FromMilliseconds(100), Time);
            await HealAsync();
        }

        foreach (var state in states) _indexes.Check(state);
    }

    /// <summary>Creates a client's registry and its polls. The IDs of observers follow from the seed, because grains store them.</summary>
    ObserverRegistry StartObservers(NodeLinks links, Xoshiro256 random)
    {
        var observers = new ObserverRegistry(NullLoggerFactory.Instance, Time, NextBytes) { Schedule = action => Later(0, action) };
        var polls = new ObserverPolls(observers, links);
        polls.Update(Nodes.Select(node => AddressOf(node.Index)));
        polls.Start();
        return observers;

        byte[] NextBytes(int count) => [.. Enumerable.Range(0, count).Select(_ => (byte)random.Next(256))];
    }

    void DisturbClocks(Xoshiro256 random)
    {
        if (Nemesis.HasHealed) return;
        var error = TimeSpan.FromDays(random.Next(731) - 365);
        Array.Fill(ClockErrors, error, 0, (ClockErrors.Length - 1) / 2);
        Coverage.Count("clocks jumped");
        World.After(1 + random.Next(5_000_000), () => DisturbClocks(random));
    }

    void Await(Task task)
    {
        var ended = World.RunUntil(() => task.IsCompleted || Volatile.Read(ref _violation) is not null, (long)_options.Limit.TotalMicroseconds);
        if (_violation is { } wrong) throw new OracleViolationException(wrong);
        if (!ended) throw new OracleViolationException($"the scenario did not end within {_options.Limit} of virtual time");
        task.GetAwaiter().GetResult();
    }

    /// <summary>Sends a request and its response over the simulated network.</summary>
    ValueTask<LinkAnswer> Ask(
        int from, string sender, Action<long, Action> atSender, string to, LinkMessage question, TimeSpan timeout, SimTime time, CancellationToken ct)
    {
        var answer = new TaskCompletionSource<LinkMessage>();
        var tamper = _options.Tamper;
        var member = Nodes.FirstOrDefault(n => AddressOf(n.Index) == to);
        var application = Applications.Find(to);
        var (sent, arrived, answered) = (question.Clone(), false, false);

        // A storage node closes the connection together with the attachment, which ends the requests on it.
        var connection = member is null && _running.TryGetValue(from, out var storage) ? storage.AttachmentLost(to) : CancellationToken.None;
        if (connection is not { } closed || Applications.IsClosed(to))
            return new(new LinkAnswer(LinkOutcome.NotSent, null, "it is not connected to this node"));

        // Nothing responds for an application node that has ended.
        if ((member?.Index ?? application?.Endpoint) is not { } target) return SimCaller.WaitAsync(answer.Task, time, timeout, ct, closed);
        if (sent.GrainRequest is { } call) _oracle.Deliveries.Requested(call);
        if (member is not null) Trace($"question {sent.ContentCase} from", member, default, (ulong)from);
        Carry(from, target, () =>
        {
            // Connections never deliver a message twice.
            if (arrived) return;
            arrived = true;
            if (member is null) application!.After(0, () => _ = AnswerAsync(application.Node));
            else if (member.IsUp) member.After(0, () => _ = AnswerAsync(_running[target]));
            else Reply(new LinkMessage { Failure = Failures.NotExecuted(ErrorCode.NotLeader, $"{to} is not listening") });
        });
        return SimCaller.WaitAsync(answer.Task, time, timeout, ct, closed);

        async Task AnswerAsync(GrainNode node)
        {
            try
            {
                var reply = (await node.AnswerAsync(sender, sent).ConfigureAwait(false)).Clone();
                tamper?.Invoke(sent, reply);
                if (application?.IsUp != false && _options.LosesResponse?.Invoke(sent) != true) Reply(reply);
            }
            catch (Exception e)
            {
                // Nothing awaits this task, so record the exception as the run's failure.
                _violation = $"{to} threw while handling a request: {e}";
            }
        }

        void Reply(LinkMessage reply) => Carry(target, from, () =>
        {
            if (answered) return;
            answered = true;
            if (member is not null) Trace($"answer {reply.ContentCase} to", member, default, (ulong)from);
            atSender(0, () => answer.TrySetResult(reply));
        });
    }

    void Carry(int from, int to, Action arrive)
    {
        if (from == to) World.After(0, arrive);
        else Network.Send(from, to, arrive);
    }

    void Later(long delay, Action action) => Later(delay, action, null);

    void Later(long delay, Action action, SimNode? node)
    {
        if (!IsOnThread()) return;
        if (node is null) World.After(delay, action);
        else node.After(delay, action);
    }

    /// <summary>Grain code that has left the simulation's thread schedules actions too. It is reported, and must touch nothing.</summary>
    bool IsOnThread()
    {
        if (World.IsHere) return true;
        Volatile.Write(
            ref _violation,
            "code of a grain or of the scenario continued on another thread: in a simulation, it may await only grains and virtual time, "
                + "not Task.Run, I/O or real time" + RuntimeAsync.Advice);
        _leftThread.Set();
        return false;
    }

    void Waits(Task task)
    {
        _waits.RemoveAll(t => t.IsCompleted);
        _waits.Add(task);
    }

    StoredGrain StoredOf(string kind, string identity) => Newest(GroupOfGrain(identity)).Part<GrainStatePart>().Find(kind, identity);

    bool HasBegun(GroupId group) => Nodes.Any(n => n.Replica(group) is not null);

    /// <summary>Returns the group that holds a grain. Until a partition that was split off has a replica, its parent holds its grains.</summary>
    public GroupId GroupOfGrain(string identity)
    {
        var partition = _coordinator.Map.Find(identity);
        return partition.CarriedBy is { } parent && !HasBegun(partition.Group) ? parent : partition.Group;
    }

    PartitionStateMachine Newest(GroupId group) =>
        ((CheckedMachine)(Nodes.Select(n => n.Replica(group)).OfType<SimReplica>().MaxBy(r => r.AppliedIndex)
            ?? throw new InvalidOperationException(
                "no running node has a replica of the partition; try again after a node has restarted")).Machine).Inner;

    static string NameOf(int index) => $"node-{index + 1}";

    static string AddressOf(int index) => $"{NameOf(index)}:1";
}
