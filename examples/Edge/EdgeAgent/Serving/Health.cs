using Edge.Contracts;
using EdgeAgent.Sync;

namespace EdgeAgent.Serving;

/// <summary>The response of /health.</summary>
/// <param name="Status">"ok" if the node serves the control plane's current revision; "behind" if it serves its last known state.</param>
/// <param name="IsConnected">Whether the last call to the control plane succeeded.</param>
/// <param name="Revision">The revision being served.</param>
/// <param name="Functions">The state of each function version on the node.</param>
public sealed record Health(string Status, bool IsConnected, long Revision, IReadOnlyList<FunctionState> Functions)
{
    /// <summary>Gets why the node receives no notices from its MQTT broker, or null.</summary>
    public string? NoticesError { get; init; }

    public static Health Of(Deployer deployer, SyncLoop loop, Notices notices)
    {
        var revision = deployer.Table.State.Revision;
        return new Health(loop.IsConnected && loop.FleetRevision == revision ? "ok" : "behind", loop.IsConnected, revision, deployer.States)
        {
            NoticesError = notices.Error,
        };
    }
}
