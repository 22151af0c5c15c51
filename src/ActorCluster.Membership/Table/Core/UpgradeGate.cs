using System.Globalization;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// While the cluster's committed level is below <see cref="Capabilities.Oldest"/>, a node runs only membership and its admin endpoints. It would
/// otherwise write entries whose fields an older replica ignores, and the replicas would diverge. The gate opens when the coordinator has committed
/// the restart or the removal of the last older member. <see cref="Capabilities.Refusal"/> cannot enforce the minimum, because the replay of an old
/// log calls it for the joins of old nodes.
/// </summary>
static class UpgradeGate
{
    /// <summary>The name of the node's warning.</summary>
    public const string Condition = "upgrade_incomplete";

    const int MostNamed = 8;

    /// <summary>The first level was 1. A node that knows no committed view yet has level 0, and has no partition map either.</summary>
    public static bool IsClosedAt(uint level) => level is > 0 and < Capabilities.Oldest;

    /// <summary>Returns why a node with this member table serves no data, or null.</summary>
    public static Closure? Of(MembershipSnapshot table) => table.IsGated
        ? Describe(table.Capability, table.Members.Values.Select(m => (m.Name, m.State, m.Node.Capability)))
        : null;

    /// <summary>Returns the same for a node's report about the members.</summary>
    public static Closure? Of(Members report) => IsClosedAt(report.Capability)
        ? Describe(report.Capability, report.Members_.Select(m => (m.Name, m.State, m.Capability)))
        : null;

    static Closure Describe(uint level, IEnumerable<(string Name, MemberState State, uint Level)> members)
    {
        string[] older =
        [
            .. members.Where(m => m.State != MemberState.Removed && m.Level < Capabilities.Oldest).Select(m => m.Name).Order(StringComparer.Ordinal),
        ];
        var problem = string.Create(
            CultureInfo.InvariantCulture,
            $"the cluster has capability level {level}, and this release serves data only from level {Capabilities.Oldest} on");
        if (older.Length == 0)
            return new($"{problem}; the upgrade of the members is not committed yet", "keep a majority of the coordinator's voters running");

        var names = string.Join(", ", older.Take(MostNamed)) + (older.Length > MostNamed ? ", …" : "");
        return new(
            $"{problem}; these members are too old: {names}",
            $"stop each of them and start it with this release; if one is permanently lost: actorctl remove {older[0]} --reason TEXT");
    }

    /// <summary>Why the gate is closed, and what opens it.</summary>
    public sealed record Closure(string Problem, string Remedy)
    {
        public string Text => $"{Problem}. To continue, {Remedy}";
    }
}
