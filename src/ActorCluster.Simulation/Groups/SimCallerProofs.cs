using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Simulation.Histories;

namespace ActorCluster.Simulation.Groups;

/// <summary>Sends one client's reads as a node makes them, with that node's stamp, or confirms them with the client's own pings.</summary>
/// <param name="simulation">The simulation.</param>
/// <param name="client">The client's number.</param>
/// <param name="release">Receives a reply whose condition is decided.</param>
sealed class SimCallerProofs(GroupSimulation simulation, int client, Action<ClientReply> release)
{
    readonly Xoshiro256 _random = simulation.World.RandomFor($"proofs{client}");
    readonly HeardStamps _heard = new();
    ClientReply? _held;

    /// <summary>A read's number is that of its operation, which rises.</summary>
    public void Send(int node, ClientRequest read)
    {
        if (_random.Chance(0.5))
        {
            SendFrom(simulation.Nodes[_random.Next(simulation.Options.Nodes)], simulation.Nodes[node], read);
            return;
        }

        foreach (var pinged in simulation.Nodes) Ping(pinged, read.Operation);
        simulation.Send(client, node, read with { Proof = new CallerProof(Stamp: null, CallerConfirms: true) });
    }

    /// <summary>Holds a reply until its condition is decided.</summary>
    public void Verify(ClientReply reply)
    {
        _held = null;
        var number = simulation.Options.Fault == InjectedFault.StampOfEarlierPing ? 1 : reply.Request.Operation;
        if (_heard.Holds(reply.Condition!, number) is not { } holds)
        {
            _held = reply;
            return;
        }

        simulation.Coverage.Count(holds ? "read confirmed by its client" : "condition of a read failed");
        release(reply with { Condition = null, Outcome = holds ? reply.Outcome : OperationOutcome.NotExecuted });
    }

    int Self => simulation.Options.Nodes + client;

    void SendFrom(SimNode caller, SimNode to, ClientRequest read) => simulation.Network.Send(Self, caller.Index, () => caller.Receive(() =>
    {
        var stamped = read with { Proof = new CallerProof(caller.Support.StampRequest(), CallerConfirms: false) };
        simulation.Network.Send(caller.Index, to.Index, () => to.Receive(stamped));
    }));

    void Ping(SimNode node, ulong number) => simulation.Network.Send(Self, node.Index, () => node.Receive(() =>
    {
        var stamp = node.Support.Current.ToStamp(node.Uid);
        simulation.Network.Send(node.Index, Self, () =>
        {
            _heard.Hear($"{node.Index}", number, stamp);
            if (_held is { } held) Verify(held);
        });
    }));
}
