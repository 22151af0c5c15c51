using System.Text.Json;
using Edge.Contracts;
using EdgeAgent.Cache;

namespace EdgeAgent.Sync;

/// <summary>The node's credentials for the control plane. The token is a secret, so only the agent's user can read the file.</summary>
public sealed record NodeIdentity(string NodeId, string Token, DateTimeOffset Since)
{
    /// <summary>The age at which a token is refreshed. Tokens are valid for 90 days, so a node can be disconnected for two months.</summary>
    static readonly TimeSpan Fresh = TimeSpan.FromDays(30);

    public static NodeIdentity? Read(string path) =>
        File.Exists(path) ? JsonSerializer.Deserialize<NodeIdentity>(File.ReadAllBytes(path), EdgeJson.Options) : null;

    public bool IsOld(DateTimeOffset now) => now - Since > Fresh;

    public void Write(string path) => AtomicFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(this, EdgeJson.Options));

    /// <summary>Returns only the node ID, so that the token never appears in logs.</summary>
    public override string ToString() => NodeId;
}
