using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Content = ActorCluster.Protocol.Links.LinkMessage.ContentOneofCase;

namespace ActorCluster.Links;

/// <summary>Measures how many bytes of the memory budget a request uses.</summary>
static class RequestSizes
{
    /// <summary>The smallest budget holds this much, so no batch of states is rejected forever.</summary>
    const int MaxBytesOfStates = 2 * Limits.MaxValueBytes;

    /// <summary>Returns the size of a request's value. Reads and deletions of keys have none, so they proceed when the budget is full.</summary>
    public static int OfRemote(LinkMessage request) => request.ContentCase switch
    {
        Content.KvRequest => request.KvRequest.Put?.Value.Length ?? 0,
        Content.RepairRequest => request.RepairRequest.Replace?.Json.Length ?? 0,
        Content.BlockRequest => request.BlockRequest.Call?.Call?.Message.Length ?? request.BlockRequest.Item?.Value.Length ?? 0,
        Content.GrainRequest => request.GrainRequest.Call?.Message.Length ?? 0,
        Content.PlacedGrain => Of(request.PlacedGrain),
        Content.EvaluateStates or Content.ComputeIndexValues or Content.ConvertState => Math.Min(request.CalculateSize(), MaxBytesOfStates),
        Content.TableRequest => request.TableRequest.Write?.CalculateSize() ?? request.TableRequest.Prepare?.CalculateSize() ?? 0,
        _ => 0,
    };

    /// <summary>
    /// Returns the size of a request that a node sends to itself. Its body is already counted, but an expression can use a value several times, so
    /// a write to a table may be many times larger than that body.
    /// </summary>
    public static int OfLocal(LinkMessage request) => request.TableRequest is null ? 0 : OfRemote(request);

    /// <summary>The state of a new activation counts here until it counts as that of an active grain.</summary>
    static int Of(PlacedGrain request) => request.Commit?.CalculateSize() ?? request.Call?.Message.Length ?? request.Host?.State?.State.Length ?? 0;
}
