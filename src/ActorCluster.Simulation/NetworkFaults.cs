namespace ActorCluster.Simulation;

/// <summary>The faults that the simulated network applies to messages. Probabilities are per message.</summary>
/// <param name="MinDelayMicros">The minimum delay of a link.</param>
/// <param name="MaxDelayMicros">The maximum normal delay. Messages can be reordered within it.</param>
/// <param name="Loss">The probability that a message is lost.</param>
/// <param name="Duplicate">The probability that a message arrives twice.</param>
/// <param name="Straggle">The probability that a message arrives up to <paramref name="MaxStraggleMicros"/> late.</param>
/// <param name="MaxStraggleMicros">The maximum extra delay of a straggler.</param>
sealed record NetworkFaults(
    int MinDelayMicros,
    int MaxDelayMicros,
    double Loss,
    double Duplicate,
    double Straggle,
    int MaxStraggleMicros)
{
    /// <summary>A local network without faults.</summary>
    public static readonly NetworkFaults None = new(50, 500, 0, 0, 0, 0);
}
