using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Simulation.Groups;

namespace ActorCluster.Simulation.Grains;

/// <summary>
/// Runs the real fitness monitor and leadership transfers of a simulated process. It stands in for gossip and for the priorities of the Raft host.
/// </summary>
sealed class SimFitness(GrainRun run, SimNode node, GrainNode running)
{
    const int StepMicros = 200_000;

    readonly LeaderTransfers _transfers = running.NewLeaderTransfers();

    /// <summary>The newest known report of each node.</summary>
    readonly Dictionary<NodeUid, (long AtMicros, NodeFitness? Report)> _reports = [];

    /// <summary>Starts the periodic work, which ends with the process.</summary>
    public void Start(NodeLinks links, TimeProvider time)
    {
        new FitnessMonitor(links, () => run.KnownTo(node), () => new LogHealth(0, node.IsShortOfSpace), Report, time).Start();
        Report(null);
        Step();
    }

    /// <summary>Publishes this node's fitness. A test can call this to override the monitor's last report.</summary>
    public void Report(NodeFitness? report) => Learn(node.Uid, (run.World.NowMicros, report));

    void Step() => node.After(StepMicros, () =>
    {
        Gossip();
        var isImpaired = run.KnownTo(node).Find(node.Uid)!.IsImpaired;
        foreach (var replica in node.Replicas)
        {
            if (!replica.LeaderReady) _transfers.End(replica.Group);
            replica.EnterCore().ChangePriority(isImpaired ? 0 : 1, yields: !isImpaired);
            replica.Pump();
        }

        _transfers.Start([.. node.Replicas.Where(replica => replica.LeaderReady).Select(replica => replica.Group)]);
        Step();
    });

    void Gossip()
    {
        var reports = _reports.ToArray();
        foreach (var peer in run.Nodes.Where(peer => peer != node))
        {
            run.Network.Send(node.Index, peer.Index, () => peer.After(0, () =>
            {
                foreach (var (subject, report) in reports) run.FitnessOf(peer).Learn(subject, report);
            }));
        }
    }

    void Learn(NodeUid subject, (long AtMicros, NodeFitness? Report) news)
    {
        if (_reports.TryGetValue(subject, out var known) && known.AtMicros >= news.AtMicros) return;
        _reports[subject] = news;
        run.SetFitness(node, subject, news.Report);
    }
}
