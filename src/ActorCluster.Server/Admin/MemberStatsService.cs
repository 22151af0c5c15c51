using ActorCluster.Links;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Links;
using ActorCluster.Web.Dashboard;
using ActorCluster.Web.Dashboard.Figures;

namespace ActorCluster.Admin;

/// <summary>Exchanges statistics between members over their links, so that one open port on one node shows the whole cluster.</summary>
sealed class MemberStatsService(
    NodeLinks links, NodeMeasures measures, DeliveryWarnings deliveries, Func<GetStatistics, Task<NodeStatistics>> statistics) : IMemberFigures
{
    /// <summary>Starts responding to other members' requests.</summary>
    public void Serve() => links.Handlers.Answer(LinkMessage.ContentOneofCase.GetFigures, async (_, message) => new LinkMessage
    {
        NodeFigures = message.GetFigures switch
        {
            { Statistics: { } request } => new NodeFigures { Statistics = await statistics(request) },
            { OnlyDeliveries: true } => deliveries.Own(),
            var request => measures.Tell(request),
        },
    });

    public async ValueTask<NodeFigures?> AskAsync(Member member, GetFigures question, TimeSpan timeout) =>
        (await links.AskAsync(member.Address, new LinkMessage { GetFigures = question }, timeout, CancellationToken.None)).Message?.NodeFigures;
}
