namespace ActorCluster.Grains.Turns;

/// <summary>The cluster information that handlers need in order to send messages and set reminders.</summary>
/// <param name="PartitionOf">Returns the partition of an identity in the initial partition map.</param>
sealed record EffectsScope(Func<string, uint> PartitionOf)
{
    /// <summary>The scope of a grain that is tested without a cluster.</summary>
    public static readonly EffectsScope None = new(static _ => 0);

    public Func<string> ClusterId { get; init; } = static () => "";

    /// <summary>Gets the node's default for <see cref="GrainKindOptions.AllowRepeatedCalls"/>.</summary>
    public bool AllowsRepeatedCalls { get; init; }

    /// <summary>Gets the function that opens a reservation for the values that a turn holds, or null if they are unlimited.</summary>
    public Func<IRowReservation>? ReserveRows { get; init; }
}
