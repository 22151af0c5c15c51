namespace ActorCluster.Membership;

/// <summary>Decides when an impaired node is fit again: after 30 good seconds, which each relapse doubles, up to ten minutes.</summary>
sealed class Recovery
{
    const long FirstMs = 30_000;
    const long LongestMs = 600_000;

    long _durationMs = FirstMs;
    long _badAtMs;
    long? _recoveredAtMs;

    /// <summary>Starts the good time again.</summary>
    /// <param name="nowMs">The current time.</param>
    /// <param name="wasFit">Whether the node becomes impaired only now.</param>
    public void NoteBad(long nowMs, bool wasFit)
    {
        _badAtMs = nowMs;
        if (!wasFit) return;
        var isRelapse = nowMs - _recoveredAtMs < LongestMs;
        _durationMs = isRelapse ? Math.Min(2 * _durationMs, LongestMs) : FirstMs;
    }

    /// <summary>Returns whether an impaired node has been good for long enough, and notes that it is fit if so.</summary>
    public bool TryEnd(long nowMs)
    {
        if (nowMs - _badAtMs < _durationMs) return false;
        _recoveredAtMs = nowMs;
        return true;
    }
}
