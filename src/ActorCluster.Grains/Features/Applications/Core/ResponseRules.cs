using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Content = ActorCluster.Protocol.Links.LinkMessage.ContentOneofCase;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>Checks the responses of application nodes, so that the code which has sent a request can treat them like those of members.</summary>
static class ResponseRules
{
    /// <summary>Returns what is wrong with a response, or null.</summary>
    public static string? Check(LinkMessage request, LinkMessage response)
    {
        if (response.Failure is not null) return null;
        return (request.ContentCase, response.ContentCase) switch
        {
            (Content.PlacedGrain, Content.PlacedReply) => Check(request.PlacedGrain.Call, response.PlacedReply.Reply, response.PlacedReply.Failure),
            (Content.DeploymentRequest, Content.DeploymentReply) => Check(request.DeploymentRequest, response.DeploymentReply),
            (Content.ComputeIndexValues, Content.ComputedIndexValues) => Check(request.ComputeIndexValues, response.ComputedIndexValues),
            (Content.ConvertState, Content.ConvertedState) => request.ConvertState.Replace is null ? null : Check(response.ConvertedState),
            (Content.EvaluateStates, Content.GrainQueryReply) => Check(request.EvaluateStates, response.GrainQueryReply),
            (Content.TransferRequest, Content.TransferReply) => Check(request.TransferRequest, response.TransferReply),
            (Content.CommitRequest, Content.CommitReply) or (Content.GetLastFault, Content.LastFault) => null,
            _ => $"{response.ContentCase} is not a response to {request.ContentCase}",
        };
    }

    static string? Check(GrainCall? call, GrainReply? reply, Failure? failure)
    {
        if (call is null) return null;
        if (reply is null) return failure is null ? "reply is missing" : null;
        var followers = reply.FollowersTaken + (reply.FollowerFailure is null ? 0L : 1L);
        return followers > call.Followers.Count ? $"it reports on {followers} followers, but the call has {call.Followers.Count}" : null;
    }

    static string? Check(DeploymentRequest request, DeploymentReply reply) =>
        Check(request.CallWorker?.Call ?? (request.CallNamed is null ? null : new GrainCall()), reply.Reply, reply.Failure);

    static string? Check(ComputeIndexValues request, ComputedIndexValues computed)
    {
        var requested = request.Grains.Select(grain => (grain.Identity, grain.Version)).ToHashSet();
        if (!computed.Values.All(value => requested.Remove((value.Identity, value.Version)))) return "values has a grain that was not requested";
        if (requested.Count > 0) return "values lacks a grain";
        return computed.Values.Any(value => value.Value.Length > IndexLimits.ValueBytes) ? $"a value exceeds {IndexLimits.ValueBytes} bytes" : null;
    }

    static string? Check(EvaluateStates request, GrainQueryReply reply)
    {
        var requested = request.Grains.Select(grain => grain.Identity).ToHashSet(StringComparer.Ordinal);
        return reply.Grains.All(grain => requested.Remove(grain.Identity)) ? null : "grains has one that was not requested";
    }

    static string? Check(TransferRequest request, TransferReply reply)
    {
        var requested = (request.Encode ?? request.Describe)?.Grains.Select(grain => grain.Identity) ?? [];
        var isSame = requested.SequenceEqual(reply.Grains.Select(grain => grain.Identity), StringComparer.Ordinal);
        return isSame || reply.Failure is not null ? null : "grains are not those of the request";
    }

    /// <summary>An oversized state is the operator's mistake, which the repair reports.</summary>
    static string? Check(ConvertedState converted) =>
        converted.IndexValues.Length > 2 * IndexLimits.IndexesPerKind * IndexLimits.ValueBytes ? "index_values is too large" : null;
}
