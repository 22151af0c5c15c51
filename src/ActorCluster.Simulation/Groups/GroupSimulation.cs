using System.Globalization;
using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Simulation.Histories;

namespace ActorCluster.Simulation.Groups;

/// <summary>
/// One simulated run of several Raft groups on several nodes. It uses the real cores and storage code over a simulated network, simulated disks and
/// virtual time, with clients, a nemesis, and an oracle that checks every step. It first checks safety under faults. Then all faults heal and the
/// cluster must make progress again. Finally, every key is read through every node, and the clients' history is checked.
/// </summary>
class GroupSimulation
{
    const long LivenessMicros = 120_000_000;

    /// <summary>The time limit of a safety phase that is measured in core steps, so that a run that does nothing also ends.</summary>
    const long MaxSafetyMicros = 7_200_000_000;

    /// <summary>The amount by which a node's uid increases when it loses its disk.</summary>
    internal const ulong UidsPerDisk = 100;

    readonly List<SimClient> _clients = [];
    readonly List<GroupId> _groups;

    private protected GroupSimulation(SwarmOptions options)
    {
        Options = options;
        World = new SimWorld(options.Seed);
        Network = new SimNetwork(World, options.Nodes + options.Clients + 1, options.Network);
        Oracle = new ClusterOracle(options, Coverage);
        FirstGroups = [.. Enumerable.Range(0, options.Groups).Select(g => new GroupId(GroupId.FirstPartition + (ulong)g))];
        _groups = [.. FirstGroups];
        Nemesis = new Nemesis(this);
        Nodes = [.. Enumerable.Range(0, options.Nodes).Select(i => new SimNode(this, i))];
    }

    internal SwarmOptions Options { get; }

    internal SimWorld World { get; }

    internal SimNetwork Network { get; }

    internal ClusterOracle Oracle { get; }

    internal Nemesis Nemesis { get; }

    internal HistoryRecorder History { get; } = new();

    internal Coverage Coverage { get; } = new();

    /// <summary>
    /// The number of calls into Raft cores so far: messages, ticks, proposals, reads, requested changes, and completions of writes, applies and
    /// snapshots.
    /// </summary>
    internal long CoreSteps { get; set; }

    /// <summary>Whether the run must continue with faults and clients because it has not reached its minimum number of core steps.</summary>
    internal bool NeedsMoreSteps => CoreSteps < Options.MinCoreSteps;

    internal IReadOnlyList<GroupId> Groups => _groups;

    /// <summary>The groups that exist from the start.</summary>
    internal IReadOnlyList<GroupId> FirstGroups { get; }

    internal IReadOnlyList<SimNode> Nodes { get; }

    /// <summary>Runs to the end or to the first violation. A violation is returned in the report and never thrown.</summary>
    public static SimReport Run(SwarmOptions options, Action<SimEvent>? listener = null)
    {
        var simulation = new GroupSimulation(options);
        simulation.World.Trace.Listener = listener;
        string? failure = null;
        try
        {
            simulation.Run();
        }
        // This is the boundary of a run. Report any exception as the run's failure, with the seed that reproduces it.
        catch (Exception e)
        {
            failure = simulation.Describe(e);
        }

        simulation.CountDisks();
        return new SimReport(
            options,
            failure, simulation.World.Trace.Hash, simulation.World.Steps, simulation.CoreSteps, simulation.World.NowMicros, simulation.Coverage);
    }

    /// <summary>Returns whether a node has a replica of a group from the start.</summary>
    internal virtual bool Begins(SimNode node, GroupId group) => FirstGroups.Contains(group);

    /// <summary>Whether the nemesis finally makes every node a voter of every group. Otherwise, another component decides the members.</summary>
    internal virtual bool AllNodesBecomeVoters => true;

    /// <summary>The groups that must be healthy at the end, each with the sorted uids of its voters.</summary>
    private protected virtual IEnumerable<(GroupId Group, IReadOnlyList<NodeUid> Voters)> NeededGroups =>
        _groups.Select(g => (g, (IReadOnlyList<NodeUid>)Everybody));

    /// <summary>Adds a group, which nodes join when they can.</summary>
    private protected void AddGroup(GroupId group) => _groups.Add(group);

    /// <summary>Returns the node that has a uid, or had it with an earlier disk.</summary>
    internal SimNode NodeOf(ulong uid) => Nodes[(int)((uid - 1) % UidsPerDisk)];

    /// <summary>The current uids of all nodes, sorted.</summary>
    internal List<NodeUid> Everybody => [.. Nodes.Select(n => n.Uid).Order()];

    /// <summary>Whether a uid belongs to a disk that was lost.</summary>
    internal bool IsGone(ulong uid) => NodeOf(uid).Uid.Value != uid;

    internal GroupId GroupOf(string key) => Groups[(int)(StableHash.Of(key) % (ulong)Groups.Count)];

    internal void Trace(string kind, SimNode node, GroupId group, ulong a = 0, ulong b = 0, ulong c = 0) =>
        World.Trace.Add(new SimEvent(World.NowMicros, kind, node.Uid.Value, group.Value, a, b, c));

    /// <summary>Sends a client's request to a node.</summary>
    internal void Send(int client, int node, ClientRequest request)
    {
        var to = Nodes[node];
        var arrived = false;
        Network.Send(Options.Nodes + client, node, () =>
        {
            // Clients use connections, which never deliver twice, but a duplicate with a session must be harmless anyway. However, a session stores
            // no rejections, so only the connection ensures that a write with a failed precondition is never applied (guarantee G6).
            if (arrived && (request.Session == 0 || request.Kind == OperationKind.CompareAndSet)) return;
            arrived = true;
            Trace("request client operation attempt", to, request.Group, (ulong)client, request.Operation, (ulong)request.Attempt);
            to.Receive(request);
        });
    }

    /// <summary>Sends a node's response to the client.</summary>
    internal void Reply(SimNode node, ClientReply reply)
    {
        var client = reply.Request.Client;
        Trace($"answer {reply.Outcome} client operation", node, reply.Request.Group, (ulong)client, reply.Request.Operation);
        Network.Send(node.Index, Options.Nodes + client, () => _clients[client].Receive(reply));
    }

    /// <summary>Creates the empty state machine of a replica.</summary>
    internal virtual IStateMachine MakeMachine(SimNode node, GroupId group) =>
        new SimMachine(Options.Fault == InjectedFault.StateGoesWrong && node.Index > 0 ? InjectedFault.None : Options.Fault);

    /// <summary>Called when a node's process has started and opened its replicas.</summary>
    internal virtual void Started(SimNode node)
    {
    }

    /// <summary>Called when a node's process has ended.</summary>
    internal virtual void Stopped(SimNode node)
    {
    }

    /// <summary>Called when a replica has become the leader and applied the first entry of its term, or has lost leadership.</summary>
    internal virtual void LeadershipChanged(SimNode node, SimReplica replica, bool leads, ulong term)
    {
    }

    private protected virtual void Run()
    {
        foreach (var node in Nodes) node.Start();
        for (var i = 0; i < Options.Clients; i++) _clients.Add(new SimClient(this, i, Options.OperationsPerClient));
        foreach (var client in _clients) client.Begin();
        Nemesis.Begin();

        World.RunUntil(() => false, Options.SafetyMicros);
        if (!World.RunUntil(() => !NeedsMoreSteps, MaxSafetyMicros))
            throw new OracleViolationException(
                $"after {MaxSafetyMicros / 1_000_000} s there were {CoreSteps} core steps; expected at least {Options.MinCoreSteps}");
        Nemesis.Heal();
        Await("the clients' operations end", () => _clients.All(c => c.IsDone));
        Await("every replica has applied everything", IsSettled);
        Scan();
        CompareStates();
        Coverage.Count($"run of {Options.Nodes} nodes");
        if (Options.Groups >= 8) Coverage.Count("run of 8 to 32 groups");
        CheckHistory();
    }

    /// <summary>Returns a group's initial configuration. If not all nodes are voters, groups start on different nodes.</summary>
    internal GroupConfig FirstConfig(GroupId group)
    {
        var first = (int)(group.Value - Groups[0].Value);
        return new GroupConfig { Voters = { Enumerable.Range(first, Options.Voters).Select(i => Nodes[i % Nodes.Count].FirstUid.Value).Order() } };
    }

    void Await(string what, Func<bool> condition)
    {
        // Check only every few steps, because the condition reads every replica.
        var steps = 0;
        if (World.RunUntil(() => steps++ % 16 == 0 && condition(), World.NowMicros + LivenessMicros)) return;
        var text = new StringBuilder($"liveness: not reached {LivenessMicros / 1_000_000} s after all faults ended: {what}\n");
        foreach (var client in _clients.Where(c => !c.IsDone)) text.AppendLine(client.ToString());
        foreach (var node in Nodes)
        {
            foreach (var replica in node.Replicas)
            {
                var core = replica.Core;
                text.AppendLine(
                    CultureInfo.InvariantCulture,
                    $"node {node.Uid.Value} group {core.Group} {core.Config}: {core.Role} term {core.Term} leader {core.Leader} commit "
                        + $"{core.CommitIndex} applied {core.AppliedIndex} durable {core.DurableIndex} last {core.LastIndex}");
            }
        }

        throw new OracleViolationException(text.ToString());
    }

    private protected bool IsSettled() => NeededGroups.All(needed =>
    {
        var replicas = needed.Voters.Select(v => NodeOf(v.Value).Replica(needed.Group)).ToList();
        return replicas.All(r => r is { IsIdle: true })
            // After all replicas have restarted, they agree on an old commit index until the new leader has committed an entry.
            && replicas.Any(r => r!.LeaderReady)
            && replicas.All(r => r!.Core.Voters.SequenceEqual(needed.Voters) && r.Core.Config.OutgoingVoters.Count == 0)
            && replicas.Select(r => r!.Core.CommitIndex).Distinct().Count() == 1
            && replicas.Select(r => r!.Core.LastIndex).Distinct().Count() == 1
            && replicas.Select(r => r!.Core.Term).Distinct().Count() == 1;
    });

    void Scan()
    {
        var scanner = new SimClient(this, _clients.Count, operations: 0);
        _clients.Add(scanner);
        foreach (var key in History.Operations.Select(o => o.Key).Distinct().Order(StringComparer.Ordinal).ToList())
        {
            for (var node = 0; node < Options.Nodes; node++)
            {
                scanner.Scan(key, node);
                Await($"{key} is readable through node {node + 1}", () => scanner.IsScanned);
            }
        }
    }

    private protected void CompareStates()
    {
        foreach (var (group, voters) in NeededGroups)
        {
            var states = voters.Select(v => NodeOf(v.Value))
                .Select(n => (Node: n, n.Replica(group)!.AppliedIndex, Bytes: n.Replica(group)!.State.ToBytes())).ToList();
            foreach (var other in states.Skip(1))
            {
                ClusterOracle.Check(
                    other.AppliedIndex == states[0].AppliedIndex && other.Bytes.AsSpan().SequenceEqual(states[0].Bytes),
                    group,
                    $"the states of {states[0].Node.Uid} and {other.Node.Uid} differ at the end");
            }

            Coverage.Count("entries committed", (long)Oracle.CommittedTo(group));
        }
    }

    private protected void CheckHistory()
    {
        var operations = History.Operations;
        Coverage.Count("client operations", operations.Count);
        Coverage.Count("client operations answered", operations.Count(o => o.Outcome == OperationOutcome.Ok));
        var result = LinearizabilityChecker.Check(operations);
        if (!result.Ok) throw new OracleViolationException($"the history of {result.Key} is {result.Verdict}: {result.Explanation}");
    }

    void CountDisks()
    {
        foreach (var node in Nodes)
        {
            Coverage.Count("crash that lost unsynced writes", node.Disk.CrashesThatLost);
            Coverage.Count("torn write", node.Disk.TornWrites);
            Coverage.Count("sync", node.Disk.Syncs);
            foreach (var (fault, times) in node.Disk.Faults) Coverage.Count($"disk: {fault}", times);
        }

        Coverage.Count("message", Network.Sent);
        Coverage.Count("message lost", Network.Lost);
        Coverage.Count("message duplicated", Network.Duplicated);
    }

    private protected string Describe(Exception e)
    {
        var text = new StringBuilder();
        text.AppendLine(CultureInfo.InvariantCulture, $"{e.GetType().Name}: {e.Message}");
        text.AppendLine(Options.ToString());
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"at {World.NowMicros / 1000.0:F3} ms, step {World.Steps}, core step {CoreSteps}. The last events:");
        text.Append(World.Trace.Tail(60));
        if (e is not OracleViolationException) text.AppendLine(e.StackTrace);
        return text.ToString();
    }
}
