using System.Globalization;

namespace ActorCluster.Membership;

/// <summary>
/// Creates and compares cluster IDs. An ID is a random number, which from capability level 11 on is followed by the time at which the cluster formed.
/// Every member knows the ID from its first moment, so it can determine which of two clusters is older without asking the coordinator.
/// </summary>
static class ClusterIds
{
    const int RandomDigits = 16;
    const int TimeDigits = 12;

    public static string Create(ulong random, long? formedUnixMs) => formedUnixMs is { } ms
        ? string.Create(CultureInfo.InvariantCulture, $"{random:x16}-{Math.Max(ms, 1):x12}")
        : string.Create(CultureInfo.InvariantCulture, $"{random:x16}");

    /// <summary>Returns whether a cluster formed before another. One without a time is older than all that have one.</summary>
    public static bool IsOlder(string clusterId, string than) => FormedMs(clusterId) < FormedMs(than);

    static long FormedMs(string clusterId) =>
        clusterId.Length == RandomDigits + 1 + TimeDigits
        && long.TryParse(clusterId.AsSpan(RandomDigits + 1), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var ms)
            ? ms
            : 0;
}
