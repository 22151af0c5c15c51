using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Membership;
using Member = ActorCluster.Protocol.Admin.Member;

namespace ActorCluster.Web.Admin;

/// <summary>
/// Reports whether this node is ready and whether the cluster is fully healthy, with reasons. A ready node can receive requests, and another node may
/// be taken down. A partition without a leader does not make a node unready, because the node can serve the other partitions.
/// </summary>
/// <param name="Node">The name of the node.</param>
/// <param name="State">The node's membership state.</param>
/// <param name="Formed">Whether the node belongs to a cluster.</param>
/// <param name="WaitingFor">While the cluster is forming, the nodes that are missing.</param>
/// <param name="Reasons">Why the node is not ready.</param>
/// <param name="Broken">Why the cluster is not fully healthy.</param>
/// <param name="Warnings">Other conditions that need an operator's attention.</param>
sealed record HealthReport(
    string Node, string State,
    bool Formed, IReadOnlyList<string> WaitingFor, IReadOnlyList<string> Reasons, IReadOnlyList<string> Broken, IReadOnlyList<string> Warnings)
{
    public bool IsReady => Reasons.Count == 0;

    public bool IsWhole => IsReady && Broken.Count == 0;

    /// <summary>Gets the attached application nodes, if the caller may see them.</summary>
    internal IReadOnlyList<DeployedNode> ApplicationNodes { get; init; } = [];

    /// <summary>Creates the report of a starting node, which does not know yet whether it is a member.</summary>
    public static HealthReport OfStarting(string self, string reason) =>
        new(self, nameof(MemberState.Joining), Formed: false, WaitingFor: [], [reason], Broken: [], Warnings: []);

    /// <param name="self">The name of the node.</param>
    /// <param name="members">The members, as the node knows them.</param>
    /// <param name="partitions">The partitions, as the node knows them, or null if the cluster has not formed.</param>
    /// <param name="groups">The node's replicas.</param>
    /// <param name="wasReady">Whether the node has been ready since it started. If so, replicas that it still lacks do not make it unready.</param>
    public static HealthReport From(string self, Members members, Partitions? partitions, Groups groups, bool wasReady)
    {
        var me = members.Members_.FirstOrDefault(m => m.Uid == members.AnsweredByUid);
        var state = me?.State ?? MemberState.Joining;
        var reasons = new List<string>();
        if (NotAMember(self, members, me) is { } outside) reasons.Add(outside);
        if (members.Stopping.Length > 0) reasons.Add(members.Stopping);
        var broken = new List<string>();
        if (partitions is not null)
        {
            var leaderless = partitions.Partitions_.Where(p => new NodeUid(p.Leader).IsNone).ToList();
            if (Membership.UpgradeGate.Of(members) is { } gate) reasons.Add(gate.Text);
            else if (partitions.Partitions_.Count == 0) reasons.Add("the partition map has not arrived yet");
            else if (leaderless.Count == partitions.Partitions_.Count) reasons.Add("this node knows no leader for any partition");
            else if (!wasReady) reasons.AddRange(members.Lacking);
            broken.AddRange(
                leaderless.Select(p => $"partition {p.Partition?.Id ?? 0} has no leader (replicas: {string.Join(", ", p.ReplicaNames)})"));
            broken.AddRange(members.Members_.Where(m => m.State == MemberState.Unreachable).Select(m => $"{m.Name} is Unreachable: {m.Evidence}"));
            if (partitions.Loss.Length > 0) broken.Add(partitions.Loss);
            broken.AddRange(groups.Groups_.Where(g => g.Suspicion.Length > 0 || g.Diverged).Select(g => $"{g.Name} has no intact replica on {self}"));
            broken.AddRange(members.Members_.Where(IsStalled).Select(ImpairmentOf));
            broken.AddRange(partitions.Partitions_.Where(p => p.Partition?.Holders.Count > 0).Select(
                p => $"partition {p.Partition.Id} is moving to {string.Join(", ", p.ReplicaNames)}"));
        }

        var warnings = groups.Groups_.Where(g => g.Divergence.Length > 0).Select(g => $"replicas of {g.Name} have diverged: {g.Divergence}");

        // While the cause of its own impairment lasts, the node has a warning that names it.
        var impaired = members.Members_.Where(m => m.Fitness is { } fitness && (m.Uid != members.AnsweredByUid || fitness.IsRecovering));
        warnings = warnings.Concat(impaired.Select(ImpairmentOf).Except(broken));
        return new HealthReport(self, state.ToString(), members.Formed, [.. members.WaitingFor], Short(reasons), Short(broken), Short([.. warnings]));
    }

    /// <summary>A member that cannot write counts toward no majority, so the cluster tolerates one failure fewer.</summary>
    static bool IsStalled(Member member) => member.Fitness is { Impairment: Impairment.LogStalled, IsRecovering: false };

    static string ImpairmentOf(Member member) => $"{member.Name} is impaired: {member.Impaired}";

    static string? NotAMember(string self, Members members, Member? me)
    {
        if (!members.Formed)
            return members.WaitingFor.Count == 0
                ? "the cluster is forming"
                : "the cluster is forming: waiting for " + string.Join(", ", members.WaitingFor);
        if (me is null) return $"{self} is not a member yet: a coordinator with a majority must admit it";
        if (me.State == MemberState.Up) return null;
        return $"{self} is {me.State}: {(me.Evidence.Length > 0 ? me.Evidence : "no reason is known")}{(me.Note.Length > 0 ? $"; {me.Note}" : "")}";
    }

    /// <summary>Truncates a list of messages, because a cluster may have thousands of partitions.</summary>
    internal static IReadOnlyList<string> Short(List<string> texts)
    {
        const int most = 20;
        return texts.Count <= most ? texts : [.. texts.Take(most), $"and {texts.Count - most} more"];
    }
}
