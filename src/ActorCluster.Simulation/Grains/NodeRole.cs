using ActorCluster.Grains.Features.Applications;
using Google.Protobuf;

namespace ActorCluster.Simulation.Grains;

/// <summary>How a simulated process takes part in a cluster with application nodes.</summary>
abstract record NodeRole
{
    /// <summary>A member that accepts application nodes.</summary>
    /// <param name="Builds">Records their builds.</param>
    /// <param name="CountsLosses">Whether it blames their losses on the work in flight.</param>
    public sealed record Storage(IBuildRegistry Builds, bool CountsLosses) : NodeRole;

    /// <summary>An application node.</summary>
    public sealed record Application(string Name, ByteString Secret, IReadOnlyList<string> Seeds) : NodeRole
    {
        /// <inheritdoc cref="ApplicationSettings.WhyUnready"/>
        public Func<string?> WhyUnready { get; init; } = static () => null;

        /// <summary>Gets the action that queues grain code, or null if that never waits for a thread.</summary>
        public Action<Action>? ScheduleCode { get; init; }

        /// <inheritdoc cref="ActorCluster.Grains.Execution.CodeScheduler.IsBehind"/>
        public Func<bool> IsBehind { get; init; } = static () => false;

        /// <inheritdoc cref="ActorCluster.Grains.Execution.CodeScheduler.PausedMs"/>
        public Func<long> PausedMs { get; init; } = static () => 0;
    }
}
