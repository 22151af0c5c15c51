namespace ActorCluster.Grains.Turns;

/// <summary>The part of a node's memory in which one turn holds the values of its collections. Any thread may dispose it.</summary>
interface IRowReservation : IDisposable
{
    /// <summary>Gets the number of bytes that are reserved.</summary>
    long Bytes { get; }

    /// <summary>Reserves more, or returns false if other turns hold the memory.</summary>
    bool TryGrowTo(long bytes);
}
