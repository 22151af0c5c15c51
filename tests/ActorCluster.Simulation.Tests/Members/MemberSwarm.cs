using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Simulation.Tests;

/// <summary>
/// Runs randomized clusters with every kind of fault. The seed determines the cluster, its network, and which faults hit which nodes. Afterward, all
/// faults are healed, and all tables must converge to the correct state without intervention. The oracle checks the invariants throughout.
/// </summary>
static class MemberSwarm
{
    static readonly int[] Sizes = [3, 4, 5, 5, 7, 10, 10, 17, 20, 35];

    /// <summary>The time limit from the end of all faults until all tables are equal and correct.</summary>
    const long HealMs = 60_000;

    /// <summary>Performs one run.</summary>
    /// <exception cref="InvariantViolationException">An invariant was violated, or the cluster did not converge.</exception>
    public static MemberSimulation Run(ulong seed)
    {
        var random = new Xoshiro256(seed ^ StableHash.Of("members/swarm"));
        var nodes = Sizes[random.Next(Sizes.Length)];
        var faults = new NetworkFaults(
            200, random.Next(2_000, 50_000),
            Loss: random.Next(3) == 0 ? 0 : random.Next(200) / 1000.0,
            Duplicate: random.Next(50) / 1000.0,
            Straggle: random.Next(20) / 1000.0,
            MaxStraggleMicros: random.Next(1, 3_000_000));
        var options = new MemberSimOptions(nodes, seed)
        {
            Network = faults,
            Policy = random.Next(2) == 0 ? new CoordinatorPolicyOptions() : new CoordinatorPolicyOptions(GraceMs: 8_000, StableMs: 2_000),
            FirstVoter = random.Next(Math.Max(1, nodes - 4)),
            Newcomers = random.Next(4),
        };
        var simulation = new MemberSimulation(options);
        simulation.RunFor(random.Next(5_000));
        for (var moves = random.Next(10, 40); moves > 0; moves--)
        {
            Strike(simulation, random);
            simulation.RunFor(random.Next(10) == 0 ? random.Next(60_000) : random.Next(4_000));
            Relieve(simulation, random);
        }

        Heal(simulation);
        Invariant.Check(simulation.RunUntilConverged(HealMs) is not null, $"not healed after {HealMs / 1000} s: {simulation.Oracle.Describe()}");
        return simulation;
    }

    static void Strike(MemberSimulation simulation, Xoshiro256 random)
    {
        var members = simulation.Members;
        var one = members[random.Next(members.Count)];
        var other = members[random.Next(members.Count)];
        switch (random.Next(10))
        {
            case 0 when one.IsRunning:
                one.Kill();
                break;
            case 1 when one.IsRunning: // A restart before any member detects the failure.
                one.Kill();
                simulation.RunFor(random.Next(1_000));
                simulation.Restart(one);
                break;
            case 2 when one.IsRunning:
                one.Pause();
                break;
            case 3 when one != other:
                simulation.Network.Cut(one.Index, other.Index);
                break;
            case 4: // A one-way partition: the node can only receive, or can only send.
                var deaf = random.Next(2) == 0;
                foreach (var peer in members)
                    if (peer != one) simulation.Network.Cut(deaf ? peer.Index : one.Index, deaf ? one.Index : peer.Index);
                break;
            case 5:
                simulation.Partition(members.Where(_ => random.Next(2) == 0));
                break;
            case 6:
                simulation.Network.Slow(one.Index, other.Index, random.Next(1_000_000));
                break;
            case 7 when one.IsRunning && !one.IsPaused:
                one.Say($"2.0.{random.Next(1000)}");
                break;
            case 8: // Many nodes fail simultaneously, as in a power outage or a bad deployment.
                foreach (var member in members)
                    if (member.IsRunning && random.Next(2) == 0) member.Kill();
                break;
            case 9 when one.IsRunning: // The node leaves permanently. If restarted, it joins again.
                simulation.Coordinator.Propose(new CoordinatorCommand { Leave = new LeaveDecision { Uid = one.Uid.Value } });
                break;
        }
    }

    static void Relieve(MemberSimulation simulation, Xoshiro256 random)
    {
        if (random.Next(4) == 0) simulation.Mend();
        foreach (var member in simulation.Members)
        {
            if (random.Next(3) != 0) continue;
            if (!member.IsRunning) simulation.Restart(member);
            else member.Resume();
        }
    }

    static void Heal(MemberSimulation simulation)
    {
        simulation.Mend();
        simulation.Network.Faults = MemberSimOptions.Quiet;
        foreach (var member in simulation.Members)
        {
            member.Resume();
            if (!member.IsRunning) simulation.Restart(member);
        }
    }
}
