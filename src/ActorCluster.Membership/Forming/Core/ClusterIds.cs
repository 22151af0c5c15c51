using System.Globalization;

namespace ActorCluster.Membership;

/// <summary>
/// Creates and compares cluster IDs. An ID is a random number, followed by the time at which the cluster formed.
/// Every member knows the ID from its first moment, so it can determine which of two clusters is older without asking the coordinator.
/// </summary>
static class ClusterIds
{
    const int RandomDigits = 16;
    const int TimeDigits = 12;

    public static string Create(ulong random, long formedUnixMs) =>
        string.Create(CultureInfo.InvariantCulture, $"{random:x16}-{Math.Max(formedUnixMs, 1):x12}");

    /// <summary>Returns whether a cluster formed before another. An ID of release 0.7.0 or earlier has no time, and is older.</summary>
    public static bool IsOlder(string clusterId, string than) => FormedMs(clusterId) < FormedMs(than);

    static long FormedMs(string clusterId) =>
        clusterId.Length == RandomDigits + 1 + TimeDigits
        && long.TryParse(clusterId.AsSpan(RandomDigits + 1), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var ms)
            ? ms
            : 0;
}
