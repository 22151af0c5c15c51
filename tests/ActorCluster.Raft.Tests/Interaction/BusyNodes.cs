using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Core;
using ActorCluster.Raft.Replicas;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft.Tests.Interaction;

/// <summary>Three nodes in virtual time that share many groups. Each has one queue, and completes a limited amount of work per tick.</summary>
sealed class BusyNodes
{
    /// <summary>A change of role is logged, and starts or ends a leader's work. A tick or a message costs one unit.</summary>
    const int CostOfRoleChange = 5;

    readonly Node[] _nodes;
    readonly int _groups;
    long _now;

    /// <param name="groups">The number of groups.</param>
    /// <param name="term">The term in which they start.</param>
    /// <param name="seed">Chooses the election timeouts.</param>
    /// <param name="isPaced">Whether the nodes slow their ticks.</param>
    public BusyNodes(int groups, ulong term, ulong seed, bool isPaced)
    {
        var random = new Xoshiro256(seed);
        _groups = groups;
        _nodes = [.. Enumerable.Range(1, 3).Select(uid => new Node(new NodeUid((ulong)uid), groups, term, random, isPaced))];
    }

    /// <summary>Gets the number of groups without a leader.</summary>
    public int Leaderless =>
        Enumerable.Range(0, _groups).Count(group => !_nodes.Any(node => !node.IsCut && node.Replicas[group].Core.Role == RaftRole.Leader));

    public ulong HighestTerm => _nodes.Max(node => node.Replicas.Max(replica => replica.Core.Term));

    public int LargestStride => _nodes.Max(node => node.Pace.Own);

    public int LedBy(int node) => _nodes[node].Replicas.Count(replica => replica.Core.Role == RaftRole.Leader);

    /// <summary>Drops all messages to a node, and optionally those from it.</summary>
    public void Cut(int node, bool isOneWay) => (_nodes[node].IsCut, _nodes[node].IsMute) = (true, !isOneWay);

    /// <param name="ticks">The number of the nodes' ticks.</param>
    /// <param name="workPerTick">The units of work that each node completes per tick.</param>
    public void Run(int ticks, int workPerTick)
    {
        for (var end = _now + ticks; _now < end; _now++)
        {
            foreach (var node in _nodes) Tick(node);
            foreach (var node in _nodes) Work(node, workPerTick);
        }
    }

    void Tick(Node node)
    {
        var peers = Array.FindAll(_nodes, other => other != node);

        // A message to a node that has had its turn always waits for one tick.
        if (node.IsPaced) node.Pace.Tick(_groups, node.Queue.TryPeek(out var oldest) ? _now - oldest.At - 1 : 0);
        var stride = node.Pace.StrideWith(Array.ConvertAll(peers, peer => peer.Uid));
        var announced = (uint)node.Pace.Own;
        foreach (var peer in peers) Send(node, peer, null, () => peer.Pace.Hear(node.Uid, announced));
        foreach (var replica in node.Replicas)
        {
            if (replica.HasTick || (_now + (long)replica.Core.Group.Value) % stride != 0) continue;
            replica.HasTick = true;
            node.Queue.Enqueue((_now, replica, () => replica.Tick(stride)));
        }
    }

    void Work(Node node, int units)
    {
        while (units-- > 0 && node.Queue.TryDequeue(out var work))
        {
            work.Run();
            if (work.Replica is { Core.HasReady: true } replica && Flush(node, replica)) units -= CostOfRoleChange;
        }
    }

    /// <returns>Whether the replica's role or leader has changed.</returns>
    bool Flush(Node node, Member replica)
    {
        var ready = replica.Core.TakeReady();
        foreach (var message in ready.Messages)
        {
            var to = _nodes[message.To - 1];
            var receiver = to.Replicas[message.Group - GroupId.FirstPartition];
            Send(node, to, receiver, () => receiver.Core.Step(message));
        }

        if (ready.Write is { } write) node.Queue.Enqueue((_now, replica, () => replica.Core.Durable(write)));
        if (ready.Committed.Count > 0) replica.Core.Applied(ready.Committed[^1].Index);
        return ready.LeadershipChange is not null;
    }

    void Send(Node from, Node to, Member? receiver, Action deliver)
    {
        if (!from.IsMute && !to.IsCut) to.Queue.Enqueue((_now, receiver, deliver));
    }

    sealed class Node
    {
        public Node(NodeUid uid, int groups, ulong term, Xoshiro256 random, bool isPaced)
        {
            (Uid, IsPaced) = (uid, isPaced);
            if (isPaced) Pace.Expect(groups);
            Replicas = [.. Enumerable.Range(0, groups).Select(number => Open(new GroupId(GroupId.FirstPartition + (ulong)number)))];

            Member Open(GroupId group)
            {
                var stored = new RecoveredGroup(group, new HardState(term, NodeUid.None, 0), new GroupConfig { Voters = { 1, 2, 3 } }, null, []);
                var core = new RaftNode(new RaftConfig(group, uid), stored, 0, new Xoshiro256(random.NextUInt64()));
                return new Member(core, isPreferred: (group.Value % 3) + 1 == uid.Value);
            }
        }

        public NodeUid Uid { get; }
        public bool IsPaced { get; }
        public Member[] Replicas { get; }
        public TickPace Pace { get; } = new(electionTicks: 10);
        public Queue<(long At, Member? Replica, Action Run)> Queue { get; } = new();
        public bool IsCut { get; set; }
        public bool IsMute { get; set; }
    }

    sealed class Member(RaftNode core, bool isPreferred)
    {
        readonly FirstElection _first = new(core);

        public RaftNode Core => core;

        /// <summary>Gets or sets whether a tick is queued. A mailbox holds at most one.</summary>
        public bool HasTick { get; set; }

        public void Tick(int stride)
        {
            HasTick = false;
            core.Tick();
            _first.Tick(isPreferred && stride > 1);
        }
    }
}
