namespace ActorCluster.Grains.Diagnostics;

/// <summary>
/// Estimates which grains of a kind were called most often in the current window and the one before it. The first calls of a window are counted
/// exactly, and later ones are sampled, so that a busy kind rarely takes the lock. This class is thread-safe.
/// </summary>
sealed class HotGrains(TimeProvider time)
{
    const int WindowSeconds = 30;
    const int ExactCalls = 1024;
    const int SampleOneIn = 32;

    readonly long _start = time.GetTimestamp();
    readonly long _window = WindowSeconds * time.TimestampFrequency;
    readonly Lock _gate = new();
    FrequentIdentities _current = new(), _previous = new();
    long _windowEnds = time.GetTimestamp();
    int _counted;
    ulong _calls;

    public void Record(string identity, long now)
    {
        // The sample is scattered, because a fixed stride would always pick the same grain of a caller that goes round in a cycle.
        var isSampled = Volatile.Read(ref _counted) >= ExactCalls && now < Volatile.Read(ref _windowEnds);
        if (isSampled && Scatter(Interlocked.Increment(ref _calls)) % SampleOneIn != 0) return;
        lock (_gate)
        {
            Advance(now);
            _counted++;
            _current.Add(identity, isSampled ? SampleOneIn : 1);
        }
    }

    /// <summary>Returns the grains that stand out, with their calls per second, in no order.</summary>
    public (string Identity, double PerSecond)[] Rates()
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            Advance(now);
            var seconds = Math.Max(1, time.GetElapsedTime(Math.Max(_start, _windowEnds - (2 * _window)), now).TotalSeconds);
            return [.. _current.Counts.Concat(_previous.Counts).GroupBy(c => c.Key, c => c.Value).Select(c => (c.Key, c.Sum() / seconds))];
        }
    }

    /// <summary>Mixes the bits of a number, as the SplitMix64 generator does.</summary>
    static ulong Scatter(ulong number)
    {
        number *= 0x9E3779B97F4A7C15;
        number = (number ^ (number >> 30)) * 0xBF58476D1CE4E5B9;
        number = (number ^ (number >> 27)) * 0x94D049BB133111EB;
        return number ^ (number >> 31);
    }

    void Advance(long now)
    {
        if (now < _windowEnds) return;
        var skipped = (now - _windowEnds) / _window;
        (_previous, _current, _counted) = (skipped == 0 ? _current : new(), new(), 0);
        _windowEnds += (skipped + 1) * _window;
    }
}
