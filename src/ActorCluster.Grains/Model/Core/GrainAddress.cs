using System.Diagnostics.CodeAnalysis;

namespace ActorCluster.Grains.Model;

/// <summary>
/// The id of an activation's PID, in the form <c>{kind}/{identity}@{epoch}</c>. The kind contains no '/'. The identity may contain any character,
/// including '/' and '@'. The epoch follows the last '@'.
/// </summary>
sealed record GrainAddress(string Kind, string Identity, Epoch Epoch)
{
    /// <summary>Gets the id of the PID.</summary>
    public string Id => $"{Kind}/{Identity}@{Epoch}";

    public override string ToString() => Id;

    /// <summary>Parses the id of a PID.</summary>
    /// <param name="id">The id to parse.</param>
    /// <param name="address">The parsed address, if the id is valid.</param>
    /// <param name="error">The error, if the id is invalid.</param>
    public static bool TryParse(string id, [NotNullWhen(true)] out GrainAddress? address, [NotNullWhen(false)] out string? error)
    {
        address = null;
        var at = id.LastIndexOf('@');
        var slash = id.IndexOf('/', StringComparison.Ordinal);
        if (at < 0) error = $"'{id}' has no '@' before an epoch";
        else if (slash < 0 || slash > at) error = $"'{id}' has no '/' between kind and identity";
        else if (slash == 0) error = $"'{id}' has an empty kind";
        else if (slash + 1 == at) error = $"'{id}' has an empty identity";
        else if (!Epoch.TryParse(id.AsSpan(at + 1), out var epoch)) error = $"'{id[(at + 1)..]}' is not an epoch (generation.term.activation)";
        else
        {
            error = null;
            address = new GrainAddress(id[..slash], id[(slash + 1)..at], epoch);
        }

        return error is null;
    }

    /// <summary>Validates the name of a kind. Returns the error, or null if the name is valid.</summary>
    public static string? CheckKind(string kind) =>
        kind.Length is 0 or > 64 ? "kind must have 1 to 64 characters"
        : kind.AsSpan().ContainsAny('/', '@', '$') ? $"kind '{kind}' must not contain '/', '@' or '$'"
        : null;
}
