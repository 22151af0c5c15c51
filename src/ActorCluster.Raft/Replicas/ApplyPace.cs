namespace ActorCluster.Raft.Replicas;

/// <summary>
/// Limits the number of entries that the actor applies in one turn. A replica that replays its log has thousands of entries to apply, as do all other
/// replicas on the node. If each held its thread until it finished, the node would be unresponsive for seconds.
/// </summary>
sealed class ApplyPace
{
    /// <summary>The minimum batch size. Fewer entries do not justify a turn, and their duration is a poor predictor for the next batch.</summary>
    const int FewestEntries = 16;

    static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(2);

    public int Entries { get; private set; } = FewestEntries;

    /// <summary>Adjusts the limit from the number of entries that a turn applied and the time that it took.</summary>
    public void Applied(int entries, TimeSpan took)
    {
        if (entries >= FewestEntries) Entries = (int)Math.Clamp(entries * (Turn / took), FewestEntries, int.MaxValue);
    }
}
