using ActorCluster.Protocol.Links;
using Content = ActorCluster.Protocol.Links.LinkMessage.ContentOneofCase;

namespace ActorCluster.Links;

/// <summary>Measures how many bytes of the memory budget a request uses.</summary>
static class RequestSizes
{
    /// <summary>Returns the size of a request's value. Reads and deletions of keys have none, so they proceed when the budget is full.</summary>
    public static int OfRemote(LinkMessage request) => request.ContentCase switch
    {
        Content.KvRequest => request.KvRequest.Put?.Value.Length ?? 0,
        Content.RepairRequest => request.RepairRequest.Replace?.Json.Length ?? 0,
        Content.BlockRequest => request.BlockRequest.Call?.Call?.Message.Length ?? request.BlockRequest.Item?.Value.Length ?? 0,
        Content.GrainRequest => request.GrainRequest.Call?.Message.Length ?? 0,
        Content.PlacedGrain => request.PlacedGrain.Commit?.CalculateSize() ?? request.PlacedGrain.Call?.Message.Length ?? 0,
        Content.TableRequest => request.TableRequest.Write?.CalculateSize() ?? request.TableRequest.Prepare?.CalculateSize() ?? 0,
        _ => 0,
    };

    /// <summary>
    /// Returns the size of a request that a node sends to itself. Its body is already counted, but an expression can use a value several times, so
    /// a write to a table may be many times larger than that body.
    /// </summary>
    public static int OfLocal(LinkMessage request) => request.TableRequest is null ? 0 : OfRemote(request);
}
