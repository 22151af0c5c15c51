using ActorCluster.Protocol.Links;

namespace ActorCluster.Links;

/// <summary>Decides which responses a <see cref="Responder"/> may send on this node's own link.</summary>
static class SharedResponses
{
    /// <summary>The caller of a grain relies on no order of responses. Its retry avoids that link, which may be losing them silently.</summary>
    public static bool Allows(LinkMessage request) => request.GrainRequest is { Call.Repeated: false };
}
