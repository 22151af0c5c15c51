namespace ActorCluster.Workflows;

/// <summary>Counts the grants of a limit, so that no period, wherever it begins, has more than its rate.</summary>
sealed class RateWindow
{
    /// <summary>A bucket expires with its last grant, so more buckets come closer to the full rate.</summary>
    const int Buckets = 50;

    readonly LimitState _state;
    readonly long _nowMs;

    public RateWindow(LimitState state, long nowMs)
    {
        _state = state;
        _nowMs = nowMs;
        while (state.Granted is [var oldest, ..] && oldest.LastMs + state.Rule.PeriodMs <= nowMs) state.Granted.RemoveAt(0);
    }

    public bool IsEmpty => _state.Granted.Count == 0;

    /// <summary>Gets the earliest time at which <see cref="TryAdd"/> can succeed.</summary>
    public long NextFreeMs => IsFull ? _state.Granted[0].LastMs + _state.Rule.PeriodMs : _nowMs;

    bool IsFull => _state.Rule.Rate > 0 && _state.Granted.Sum(bucket => bucket.Count) >= _state.Rule.Rate;

    public bool TryAdd()
    {
        if (_state.Rule.Rate == 0) return true;
        if (IsFull) return false;
        if (IsEmpty || _nowMs - _state.Granted[^1].FirstMs > _state.Rule.PeriodMs / Buckets) _state.Granted.Add(new RateBucket { FirstMs = _nowMs });
        _state.Granted[^1].LastMs = _nowMs;
        _state.Granted[^1].Count++;
        return true;
    }
}
