using System.Globalization;
using ActorCluster.Protocol.Access;

namespace ActorCluster.Links.Access;

/// <summary>Parses and formats rate limits such as 100/s, 5000/m and 10/h.</summary>
static class RateText
{
    public const string Shape = "a number of requests and their time, such as 100/s, 5000/m or 10/h";

    /// <summary>The maximum request count in a rate limit, which is more than any client sends.</summary>
    public const uint MaxRequests = 10_000_000;

    static readonly (string Unit, uint Ms)[] Units = [("s", 1000), ("m", 60_000), ("h", 3_600_000)];

    public static bool TryRead(string text, out uint requests, out uint perMs)
    {
        (requests, perMs) = (0, 0);
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0 || !uint.TryParse(text.AsSpan(0, slash), NumberStyles.None, CultureInfo.InvariantCulture, out requests)
            || requests is 0 or > MaxRequests)
            return false;
        perMs = Units.FirstOrDefault(unit => text.AsSpan(slash + 1).SequenceEqual(unit.Unit)).Ms;
        return perMs != 0;
    }

    /// <summary>Formats a token's rate limit. Returns an empty string if it has none.</summary>
    public static string Of(Token token) =>
        token.Requests == 0
            ? ""
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{token.Requests}/{Units.FirstOrDefault(unit => unit.Ms == token.PerMs).Unit ?? $"{token.PerMs}ms"}");
}
