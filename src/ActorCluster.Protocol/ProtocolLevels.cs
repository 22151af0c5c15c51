namespace ActorCluster.Protocol;

/// <summary>The capability levels that a client needs to know. It has no access to membership, which decides the level of a cluster.</summary>
static class ProtocolLevels
{
    /// <summary>The level of this build, which the greeting of a link names.</summary>
    public const uint Current = 12;

    /// <summary>The lowest level at which a cluster understands all requests of this build.</summary>
    public const uint Oldest = 11;
}
