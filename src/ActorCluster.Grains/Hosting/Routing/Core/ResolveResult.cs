using System.Diagnostics.CodeAnalysis;

namespace ActorCluster.Grains.Hosting;

/// <summary>The outcome of resolving an identity or a PID.</summary>
enum ResolveStatus
{
    /// <summary>Messages may be sent to the path.</summary>
    Ready,

    /// <summary>The node at that authority is Unreachable or Removed, or no member has that address. Nothing may be sent.</summary>
    Unreachable,

    /// <summary>The authority is quarantined. Nothing may be sent until the quarantine ends.</summary>
    Quarantined,

    /// <summary>The text is not a valid PID.</summary>
    InvalidFormat,

    /// <summary>The identity is not cached, or is no longer cached, and must be looked up.</summary>
    NotFound,
}

/// <summary>The canonical path of an actor, which is Proto.Actor's text form of a PID: <c>{host}:{port}/{id}</c>.</summary>
/// <param name="Authority">The host:port of the node's cluster endpoint.</param>
/// <param name="Id">The id of the PID.</param>
sealed record ActorPath(string Authority, string Id)
{
    public override string ToString() => $"{Authority}/{Id}";

    /// <summary>Parses a path in the form <c>{host}:{port}/{id}</c>.</summary>
    /// <param name="text">The text to parse.</param>
    /// <param name="path">The parsed path, if the text is valid.</param>
    /// <param name="error">The error, if the text is invalid.</param>
    public static bool TryParse(string text, [NotNullWhen(true)] out ActorPath? path, [NotNullWhen(false)] out string? error)
    {
        path = null;
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        var authority = slash < 0 ? text : text[..slash];
        var colon = authority.LastIndexOf(':');
        if (slash < 0) error = $"'{text}' has no '/' between address and id";
        else if (slash + 1 == text.Length) error = $"'{text}' has an empty id";
        else if (colon <= 0) error = $"'{authority}' is not host:port";
        else if (!ushort.TryParse(
            authority.AsSpan(colon + 1), System.Globalization.NumberStyles.None, System.Globalization.CultureInfo.InvariantCulture, out var port)
            || port == 0)
            error = $"'{authority[(colon + 1)..]}' is not a port";
        else
        {
            error = null;
            path = new ActorPath(authority, text[(slash + 1)..]);
        }

        return error is null;
    }
}

/// <summary>The result of resolving an identity or a PID.</summary>
/// <param name="Status">The outcome.</param>
/// <param name="Path">The path to send to, if the status is <c>Ready</c>.</param>
/// <param name="Epoch">The activation's epoch, if the status is <c>Ready</c> and the epoch is known.</param>
/// <param name="Reason">A human-readable reason for any other status.</param>
/// <param name="MembershipVersion">The membership version that the result is based on, which is always the latest one seen.</param>
sealed record ResolveResult(ResolveStatus Status, ActorPath? Path, Epoch Epoch, string Reason, ulong MembershipVersion)
{
    public bool IsReady => Status == ResolveStatus.Ready;
}

/// <summary>Identifies a change to an entry or an authority in an <see cref="IdentityTable"/>.</summary>
enum IdentityEventKind
{
    /// <summary>The location of an identity was learned.</summary>
    Learned,

    /// <summary>A newer epoch replaced the known one.</summary>
    Moved,

    /// <summary>The node left, became Unreachable, or has a new incarnation.</summary>
    Invalidated,

    /// <summary>The target rejected the epoch.</summary>
    Refused,

    /// <summary>The entry was evicted because the table was full or the entry expired.</summary>
    Evicted,

    /// <summary>An authority was quarantined.</summary>
    Quarantined,

    /// <summary>An authority's quarantine ended.</summary>
    QuarantineEnded,
}

/// <summary>An event of an <see cref="IdentityTable"/>.</summary>
/// <param name="Kind">The type of the event.</param>
/// <param name="Subject">The grain, as <c>{kind}/{identity}</c>, or the authority.</param>
/// <param name="Path">The former or current location of the identity.</param>
/// <param name="Reason">A human-readable reason.</param>
/// <param name="AtMs">The time of the event, on the clock that was passed to the table.</param>
sealed record IdentityEvent(IdentityEventKind Kind, string Subject, ActorPath? Path, string Reason, long AtMs);
