using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Simulation.Groups;

namespace ActorCluster.Simulation.Grains;

// Connects the fitness of the members to the simulated network and to each node's view of the cluster.
sealed partial class GrainRun
{
    readonly Dictionary<int, SimFitness> _fitness = [];

    /// <summary>Returns the fitness of a node's latest process. It needs <see cref="GrainSimulationOptions.HasFitness"/>.</summary>
    public SimFitness FitnessOf(SimNode node) => _fitness[node.Index];

    /// <summary>Returns a node's view of the cluster.</summary>
    public MembershipSnapshot KnownTo(SimNode node) => _known[node.Index] with { Self = node.Uid };

    /// <summary>Changes what a running node knows about a member's fitness.</summary>
    public void SetFitness(SimNode node, NodeUid subject, NodeFitness? report)
    {
        var known = _known[node.Index];
        var member = known.Members[subject];
        var info = member.Node.Clone();
        info.Fitness = report;
        _known[node.Index] = known with { Members = known.Members.SetItem(subject, member with { Node = info }) };
        _running[node.Index].Hear(KnownTo(node));
    }

    void StartFitness(SimNode node, SimTime time, Action<long, Action> atSender)
    {
        // A simulated node rejects a ping, which measures the round trip as well.
        var links = new NodeLinks(new LinkOptions(), time)
        {
            Carrier = (to, ping, timeout, ct) => Ask(node.Index, AddressOf(node.Index), atSender, to, ping, timeout, time, ct),
        };
        _fitness[node.Index] = new SimFitness(this, node, _running[node.Index]);
        _fitness[node.Index].Start(links, time);
    }
}
