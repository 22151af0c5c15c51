using ActorCluster.Protocol;

namespace ActorCluster.Membership;

/// <summary>Matches the identifiers by which users refer to a node.</summary>
static class Names
{
    /// <summary>Returns whether a text identifies the given node by name, address or uid.</summary>
    public static bool Mean(string text, ulong uid, string name, string address) =>
        string.Equals(name, text, StringComparison.Ordinal) || string.Equals(address, text, StringComparison.Ordinal)
        || string.Equals(new NodeUid(uid).ToString(), text, StringComparison.Ordinal);
}
