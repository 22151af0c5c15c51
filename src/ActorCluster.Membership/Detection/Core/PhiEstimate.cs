namespace ActorCluster.Membership;

/// <summary>
/// Estimates how unusual a member's current silence is from the intervals between its recent acks, using phi accrual (Hayashibara, Défago, Yared,
/// Katayama 2004). At phi = n, a live member is silent for this long once in 10ⁿ times. The estimate is only evidence and decides nothing, because
/// the intervals reflect this node's probe timing as much as the member's behavior.
/// </summary>
sealed class PhiEstimate
{
    /// <summary>The number of intervals kept.</summary>
    public const int Window = 32;

    /// <summary>The minimum number of intervals needed for an estimate.</summary>
    public const int Fewest = 4;

    /// <summary>The maximum value of phi. Larger values carry no more information.</summary>
    public const double Most = 50;

    /// <summary>
    /// The minimum standard deviation. Acks cannot be more regular than the ticks that send the probes, and without this floor, one late tick would
    /// produce a high phi.
    /// </summary>
    const double MinDeviationMs = 50;

    int[] _intervals = [];
    int _next;

    /// <summary>Gets the number of intervals currently kept.</summary>
    public int Count { get; private set; }

    /// <summary>Records an interval between two acks.</summary>
    public void Add(long intervalMs)
    {
        if (_intervals.Length == 0) _intervals = new int[Window];
        _intervals[_next] = (int)Math.Clamp(intervalMs, 0, int.MaxValue);
        _next = (_next + 1) % Window;
        Count = Math.Min(Count + 1, Window);
    }

    /// <summary>
    /// Returns the estimate for a silence of the given length, in [0, <see cref="Most"/>], or null if there have been too few acks.
    /// </summary>
    public double? Phi(long silentMs)
    {
        if (Count < Fewest) return null;
        double sum = 0, squares = 0;
        for (var i = 0; i < Count; i++) sum += _intervals[i];
        var mean = sum / Count;
        for (var i = 0; i < Count; i++) squares += (_intervals[i] - mean) * (_intervals[i] - mean);
        var deviation = Math.Max(Math.Sqrt(squares / Count), MinDeviationMs);

        // Approximate the normal distribution's tail with a logistic function (error below 0.0002), in a form that keeps a far tail from rounding to
        // 0.
        var y = (silentMs - mean) / deviation;
        var exponent = y * (1.5976 + (0.070566 * y * y));
        var phi = exponent > 30 ? exponent / Math.Log(10) : Math.Log10(1 + Math.Exp(exponent));
        return Math.Clamp(phi, 0, Most);
    }
}
