using ActorCluster.Protocol.Membership;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>What an application node needs to attach to its storage nodes.</summary>
/// <param name="FindSeeds">Returns the addresses of some storage nodes. It is called again while the node is attached to none.</param>
sealed record ApplicationSettings(Func<Task<IReadOnlyList<string>>> FindSeeds)
{
    public string Zone { get; init; } = "";

    public IReadOnlyList<string> Roles { get; init; } = [];

    /// <summary>Gets the function that measures the usage of processors and memory since its last call.</summary>
    public Func<NodeLoad> MeasureLoad { get; init; } = static () => new NodeLoad();

    /// <summary>Gets the function that returns why the application is not ready, or null. It must not block.</summary>
    public Func<string?> WhyUnready { get; init; } = static () => null;

    /// <inheritdoc cref="Diagnostics.HandlerLog.OnOutOfMemory"/>
    public Action? OnOutOfMemory { get; init; }
}
