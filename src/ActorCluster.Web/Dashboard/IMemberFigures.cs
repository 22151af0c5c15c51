using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Figures;

namespace ActorCluster.Web.Dashboard;

/// <summary>Provides the statistics that each member measures locally.</summary>
interface IMemberFigures
{
    /// <summary>Requests the statistics of a member, which can be this node or another.</summary>
    /// <returns>The statistics, or null if the member did not respond in time or its version does not measure them.</returns>
    ValueTask<NodeFigures?> AskAsync(Member member, GetFigures question, TimeSpan timeout);
}
