namespace ActorCluster.Grains.Model;

/// <summary>Counts the memory of a node's activations: their committed data, but not their fields. This class is thread-safe.</summary>
sealed class ActivationMemory(long limit)
{
    /// <summary>What an idle activation takes in addition to its data (docs/reference/benchmarks.md).</summary>
    public const int OverheadBytes = 3 * 1024;

    long _used;

    /// <summary>Occurs, in the mailbox of an activation, when it grows while the memory is full.</summary>
    public event Action? Exceeded;

    public long Limit => limit;

    public long Used => Volatile.Read(ref _used);

    public bool IsFull => Used >= limit;

    /// <summary>Sets the size of an activation. Only its actor calls this method.</summary>
    public void Resize(Activation activation, int bytes)
    {
        var growth = bytes - activation.Bytes;
        if (growth == 0) return;
        activation.Bytes = bytes;
        if (Interlocked.Add(ref _used, growth) >= limit && growth > 0) Exceeded?.Invoke();
    }
}
