using System.Collections.Immutable;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership.Tests;

/// <summary>Runs the fitness of several nodes that share a group, in virtual time. Nodes are numbered from 1, and check at different times.</summary>
sealed class FitnessWorld
{
    readonly Dictionary<int, Fitness> _nodes;
    readonly PriorityQueue<Action, long> _responses = new();
    MembershipSnapshot _members;

    /// <param name="count">The number of nodes.</param>
    /// <param name="usualMs">The round trip of all links during the first ten seconds, which have passed when the constructor returns.</param>
    public FitnessWorld(int count, long usualMs = 1)
    {
        _nodes = Enumerable.Range(1, count).ToDictionary(node => node, _ => new Fitness());
        var members = _nodes.Keys.Select(node => new Member(
            Uid(node), new NodeInfo { Uid = (ulong)node, Name = $"n{node}" }, MemberState.Up, MemberState.Up, Suspected: false, 1, 1, ""));
        var map = new PartitionMap { Partitions = { new Partition { Replicas = { _nodes.Keys.Select(node => (ulong)node) } } } };
        _members = new MembershipSnapshot(NodeUid.None, "c", 1, members.ToImmutableSortedDictionary(m => m.Uid, m => m), [], map);
        TripMs = (_, _) => usualMs;
        Run(seconds: 10);
    }

    public long NowMs { get; private set; }

    /// <summary>Gets or sets the round trip from one node to another, which is null for a lost ping.</summary>
    public Func<int, int, long?> TripMs { get; set; }

    public Func<int, LogHealth> Log { get; set; } = static _ => default;

    /// <summary>Gets the number of reports that the nodes have gossiped.</summary>
    public int Reports { get; private set; }

    public SortedSet<int> EverImpaired { get; } = [];

    /// <summary>Gets the impaired nodes with their reasons.</summary>
    public List<string> Impaired =>
        [.. _members.Members.Values.Where(m => m.IsImpaired).Select(m => $"{m.Name}: {ImpairmentText.Of(m.Node.Fitness, _members)}")];

    public NodeFitness? ReportOf(int node) => _nodes[node].Report;

    public void SetState(int node, MemberState state) => Change(node, member => member with { State = state });

    public void Suspect(int node) => Change(node, member => member with { Suspected = true });

    public void Run(int seconds)
    {
        for (var end = NowMs + (seconds * 1000L); NowMs < end; NowMs += 10)
        {
            while (_responses.TryPeek(out _, out var due) && due <= NowMs) _responses.Dequeue()();
            foreach (var node in _nodes.Keys.Where(node => NowMs % 1000 == node * 310 % 1000)) Check(node);
        }
    }

    static NodeUid Uid(int node) => new((ulong)node);

    void Check(int node)
    {
        var (fitness, sentAt) = (_nodes[node], NowMs);
        var peers = BadLinks.PeersOf(Uid(node), _members);
        if (fitness.Check(NowMs, _members with { Self = Uid(node) }, peers, Log(node)))
        {
            Reports++;
            Change(node, member => member with { Node = new NodeInfo(member.Node) { Fitness = fitness.Report } });
        }

        if (_members.Find(Uid(node))!.IsImpaired) EverImpaired.Add(node);
        foreach (var peer in peers)
        {
            if (TripMs(node, (int)peer.Value) is not { } trip) continue;
            _responses.Enqueue(() => fitness.Links.Responded(peer, sentAt, sentAt + trip), sentAt + trip);
        }
    }

    void Change(int node, Func<Member, Member> change) =>
        _members = _members with { Members = _members.Members.SetItem(Uid(node), change(_members.Members[Uid(node)])) };
}
