using System.Diagnostics;
using ActorCluster.Grains.Execution;

namespace ActorCluster.Hosting;

/// <summary>
/// The clock of development and test nodes. Its timestamps and timers leave out the time at a breakpoint, so that no deadline passes there. Its date
/// is the system's. It is safe only for a one-node cluster, because the time of other nodes would continue. This class is thread-safe.
/// </summary>
sealed class DevelopmentClock : TimeProvider
{
    /// <summary>Time slows down instead of stopping for a held thread, because a handler may also block on something that needs a timer.</summary>
    const int HeldSlowdown = 100;

    static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>A longer gap between two samples means that the process was frozen.</summary>
    static readonly TimeSpan LongestGap = 4 * SampleInterval;

    static readonly Lazy<DevelopmentClock> OfProcess = new(() => new DevelopmentClock(() => Debugger.IsAttached));

    readonly Lock _gate = new();
    readonly Func<bool> _isDebuggerAttached;
    long _sampledAt = System.GetTimestamp();
    long _timestamp = System.GetTimestamp();

    /// <summary>Whether a debugger may be holding the thread of a handler while the other threads run.</summary>
    volatile bool _isHandlerHeld;

    /// <summary>Creates a clock that runs until the process exits.</summary>
    public DevelopmentClock(Func<bool> isDebuggerAttached)
    {
        _isDebuggerAttached = isDebuggerAttached;
        _ = new TickThread(Sample, SampleInterval);
    }

    /// <summary>Returns the process's instance in place of the system clock. Any other provider is the application's choice, and stays.</summary>
    public static TimeProvider For(TimeProvider time) => time == System ? OfProcess.Value : time;

    public override long GetTimestamp()
    {
        lock (_gate)
        {
            var now = System.GetTimestamp();
            var wasFrozen = System.GetElapsedTime(_sampledAt, now) > LongestGap;
            if (!wasFrozen) _timestamp += (now - _sampledAt) / (_isHandlerHeld ? HeldSlowdown : 1);
            _sampledAt = now;
            return _timestamp;
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new DevelopmentTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    void Sample()
    {
        GetTimestamp();
        _isHandlerHeld = _isDebuggerAttached() && GrainScheduler.CountHeldFor(SampleInterval) > 0;
    }
}
