using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Links.Access;

/// <summary>Removes the stack traces of application code, which name its methods and files, from the responses to a reader. Deterministic.</summary>
static class StackTraces
{
    /// <summary>Returns the response itself if it has none, and otherwise a copy, because a node may keep a reply for other callers.</summary>
    public static LinkMessage Remove(LinkMessage response)
    {
        if (response is { Failure: null, GrainReply: null or { Failure: null, Transaction: null }, BlockReply: null }) return response;
        var copy = response.Clone();
        Remove(copy.Failure?.Exception);
        Remove(copy.GrainReply);
        Remove(copy.BlockReply?.Failure?.Exception);
        Remove(copy.BlockReply?.Rejection?.Exception);
        Remove(copy.BlockReply?.Reply);
        return copy;
    }

    static void Remove(GrainReply? reply)
    {
        Remove(reply?.Failure?.Exception);
        Remove(reply?.Transaction?.FirstFailure?.Exception);
        Remove(reply?.Transaction?.CallFailure?.Exception);
    }

    static void Remove(ExceptionDetail? exception)
    {
        if (exception is null) return;
        exception.StackTrace = "";
        foreach (var inner in exception.Inner) Remove(inner);
    }
}
