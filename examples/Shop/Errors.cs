using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;

namespace Shop;

public static class Errors
{
    /// <summary>What a grain throws is about the request; everything else says that the cluster did not answer.</summary>
    public static int StatusOf(Exception error) => error is GrainCallException { Error: ErrorCode.GrainFailed, IsTransient: false }
        ? StatusCodes.Status400BadRequest
        : StatusCodes.Status503ServiceUnavailable;
}
