using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;

namespace ActorCluster.Links.Access;

/// <summary>An authenticated caller and its permissions.</summary>
/// <param name="name">The token's name, or a description of how else the caller authenticated.</param>
/// <param name="role">The caller's role.</param>
/// <param name="limits">The resources that the caller is limited to, or null if it is unrestricted.</param>
/// <param name="ended">Canceled when the caller's credential is no longer valid.</param>
sealed class Caller(string name, AccessRole role, AccessLimits? limits = null, CancellationToken ended = default)
{
    /// <summary>A hosted grain can send to any other, so the limits of an application apply only to what it hosts.</summary>
    readonly AccessLimits? _limits = role == AccessRole.Application || !(limits?.CalculateSize() > 0) ? null : limits;

    public string Name { get; } = name;

    /// <summary>Gets whether the caller has no valid token, and was admitted because the node is open.</summary>
    internal bool IsAnonymous => Name.Length == 0;

    /// <summary>Gets the number that the caller's sessions and idempotency keys are bound to. By default it derives from the name.</summary>
    public ulong Principal { get; init; } = Principals.Of(name);

    /// <summary>Gets the role for calls, in which an application is a writer.</summary>
    public AccessRole Role => role == AccessRole.Application ? AccessRole.Writer : role;

    /// <summary>Gets the kinds that the caller may host, or null if it may host any.</summary>
    internal IReadOnlyCollection<string>? HostableKinds => role == AccessRole.Application && limits?.Kinds.Count > 0 ? limits.Kinds : null;

    /// <summary>Gets the resources that the caller is limited to, or null if it is unrestricted.</summary>
    public AccessLimits? Limits => _limits;

    /// <summary>Gets a token that is canceled when the caller's credential is no longer valid, for long-running requests.</summary>
    public CancellationToken Ended => ended;

    /// <summary>Returns the failure if the caller lacks a right; otherwise, null. The failure does not reveal which resources exist.</summary>
    public Failure? Refusal(in AccessRight right)
    {
        if (Role < right.Role) return Refuse(right, $"it is {TextOf(role)}, not {TextOf(right.Role)}");
        if (_limits is null) return null;
        var name = right.Name;
        var isWithin = right.Scope switch
        {
            AccessScope.Cluster => true,
            AccessScope.Keys => _limits.Keys.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)),
            AccessScope.Tables => _limits.Tables.Contains(name),
            AccessScope.Kinds => _limits.Kinds.Contains(name),
            _ => false,
        };
        return isWithin ? null : Refuse(right, $"it is limited to {TextOf(_limits)}");
    }

    /// <summary>Returns the failure if the caller may not be an application node; otherwise, null.</summary>
    internal Failure? HostingRefusal() => role is AccessRole.Application or AccessRole.Operator
        ? null
        : Failures.NotExecuted(ErrorCode.Refused, $"'{Name}' may not host grains: it is {TextOf(role)}; create a token with the role application");

    /// <summary>Returns a role's human-readable name, with its article.</summary>
    public static string TextOf(AccessRole role) => role switch
    {
        AccessRole.Reader => "a reader",
        AccessRole.Writer => "a writer",
        AccessRole.Operator => "an operator",
        AccessRole.Application => "an application",
        _ => "nobody",
    };

    /// <summary>Returns a human-readable description of limits.</summary>
    public static string TextOf(AccessLimits limits)
    {
        var parts = limits.Keys.Select(k => $"keys {k}*").Concat(limits.Tables.Select(t => $"table {t}")).Concat(
            limits.Kinds.Select(k => $"grains {k}"));
        return Printable.Of(string.Join(", ", parts));
    }

    Failure Refuse(in AccessRight right, string why) => Failures.NotExecuted(ErrorCode.Refused, $"'{Name}' may not {right} here: {why}");
}
