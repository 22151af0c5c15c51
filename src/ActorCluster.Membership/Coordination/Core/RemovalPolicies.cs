using System.Globalization;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// Parses and resolves the policies that determine how and when Unreachable members are removed. Every node advertises its configured policy. The
/// policy in effect, which is part of the committed view, is the last one that all non-removed members agreed on. Nodes with different settings
/// therefore do not conflict, and a change takes effect with the last restart of a rolling restart. If the members have never agreed, only an
/// operator can remove a member.
/// </summary>
static class RemovalPolicies
{
    public const string Texts = "grace-period, manual, or static-quorum:N with N from 1 to 1000";

    const string StaticQuorum = "static-quorum:";
    const uint MaxQuorum = 1000;

    /// <summary>Parses "grace-period", "manual" or a static quorum such as "static-quorum:3". Returns null for any other text.</summary>
    public static RemovalPolicy? Parse(string text)
    {
        if (text == "grace-period") return new RemovalPolicy { Mode = RemovalMode.GracePeriod };
        if (text == "manual") return new RemovalPolicy { Mode = RemovalMode.Manual };
        if (!text.StartsWith(StaticQuorum, StringComparison.Ordinal)) return null;
        return uint.TryParse(text.AsSpan(StaticQuorum.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var quorum)
            && quorum is > 0 and <= MaxQuorum
            ? new RemovalPolicy { Mode = RemovalMode.StaticQuorum, Quorum = quorum }
            : null;
    }

    /// <summary>Formats a policy in the form that <see cref="Parse"/> accepts.</summary>
    public static string Text(RemovalPolicy? policy) => policy switch
    {
        { Mode: RemovalMode.Manual } => "manual",
        { Mode: RemovalMode.StaticQuorum } => string.Create(CultureInfo.InvariantCulture, $"{StaticQuorum}{policy.Quorum}"),
        _ => "grace-period",
    };

    /// <summary>Returns the policy in effect for the given members.</summary>
    /// <param name="members">The committed member records.</param>
    /// <param name="before">The policy previously in effect, or null if there was none.</param>
    public static RemovalPolicy Agreed(IEnumerable<MemberRecord> members, RemovalPolicy? before)
    {
        var wanted = members.Where(m => m.State != MemberState.Removed).Select(m => m.Node.Removal ?? new RemovalPolicy()).Distinct().Take(2)
            .ToArray();
        return wanted.Length == 1 ? wanted[0] : before ?? new RemovalPolicy { Mode = RemovalMode.Manual };
    }
}
