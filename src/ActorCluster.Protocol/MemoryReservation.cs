namespace ActorCluster.Protocol;

/// <summary>
/// The memory that one request or connection uses of a <see cref="MemoryShare"/>, until the reservation is disposed. The first bytes are not
/// counted, so small requests succeed while large ones fill the share. It is thread-safe.
/// </summary>
/// <param name="share">The share that pays for the bytes.</param>
/// <param name="allowance">The number of bytes that are not counted.</param>
sealed class MemoryReservation(MemoryShare share, int allowance = MemoryReservation.DefaultAllowance) : IDisposable
{
    /// <summary>A quarter of the bytes that the HTTP server reads ahead on each connection, which are not counted either.</summary>
    public const int DefaultAllowance = 16 * 1024;

    readonly Lock _lock = new();
    long _used;
    long _held;
    bool _isDisposed;

    /// <summary>Counts more bytes. Returns null, or the failure to report if they do not fit; in that case nothing changes.</summary>
    /// <param name="bytes">The bytes that the owner is about to use.</param>
    /// <param name="headroom">Further bytes to reserve for later calls.</param>
    public Failure? TryAdd(long bytes, long headroom = 0)
    {
        lock (_lock)
        {
            if (_isDisposed) return share.Refusal();
            var needed = _used + bytes + headroom - allowance;
            if (needed > _held)
            {
                if (!share.TryTake(needed - _held)) return share.Refusal(needed);
                _held = needed;
            }

            _used += bytes;
            return null;
        }
    }

    /// <summary>Waits for the first bytes of a new reservation. An estimate above the share's limit reserves the whole share.</summary>
    /// <returns>Null, or the failure to report if the wait was canceled.</returns>
    public async ValueTask<Failure?> WaitAsync(long bytes, CancellationToken ct)
    {
        var needed = Math.Min(bytes - allowance, share.Limit);
        if (needed <= 0) return null;
        if (!await share.TakeAsync(needed, ct).ConfigureAwait(false)) return share.Refusal();
        lock (_lock) _held += needed;
        return null;
    }

    /// <summary>Stops counting bytes. They stay reserved for <see cref="TryAdd"/> until <see cref="Trim"/> is called.</summary>
    public void Remove(long bytes)
    {
        lock (_lock) _used -= bytes;
    }

    /// <summary>Releases the reserved bytes that are not in use.</summary>
    public void Trim()
    {
        lock (_lock) ShrinkTo(Math.Max(_used - allowance, 0));
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            ShrinkTo(0);
        }
    }

    void ShrinkTo(long bytes)
    {
        if (bytes >= _held) return;
        share.Give(_held - bytes);
        _held = bytes;
    }
}
