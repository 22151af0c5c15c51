using System.Diagnostics;
using System.Runtime;

namespace ActorCluster.Workflows;

/// <summary>Interrupts the calling thread if workflow code holds it for too long. It uses real time, because virtual time stops meanwhile.</summary>
sealed class BlockingWatch : IDisposable
{
    /// <summary>The watch counts checks instead of reading a clock, so that a pause of the whole process does not count.</summary>
    const int ChecksPerLimit = 10;

    /// <summary>A process may never stop compiling, and code that blocks must still be found.</summary>
    const int MaxExcusedChecks = 4 * ChecksPerLimit;

    readonly Thread _thread = Thread.CurrentThread;
    readonly Action _onBlocked;
    readonly Action _onStuck;
    readonly TimeSpan _interval;
    readonly ITimer _timer;
    Phase _phase;
    int _checks;
    int _excusedChecks;
    TimeSpan? _compiledAtFirstCheck;

    /// <param name="limit">How long the code may run.</param>
    /// <param name="onBlocked">Is called before each interruption.</param>
    /// <param name="onStuck">Is called once if the code ignores the interruptions, as an endless loop does.</param>
    public BlockingWatch(TimeSpan limit, Action onBlocked, Action onStuck)
    {
        _onBlocked = onBlocked;
        _onStuck = onStuck;
        _interval = limit / ChecksPerLimit;
        _timer = TimeProvider.System.CreateTimer(static watch => ((BlockingWatch)watch!).Check(), this, _interval, _interval);
    }

    enum Phase { Running, Checking, Ended }

    public void Dispose()
    {
        // This spins, because the wait for a lock could be interrupted.
        while (Interlocked.CompareExchange(ref _phase, Phase.Ended, Phase.Running) == Phase.Checking) Thread.Yield();
        if (_checks >= ChecksPerLimit) ClearInterruption();
        _timer.Dispose();
    }

    static void ClearInterruption()
    {
        try
        {
            Thread.Sleep(0);
        }
        catch (ThreadInterruptedException)
        {
            return; // The last interruption came after the code's last wait, and must not hit the thread's next work.
        }
    }

    void Check()
    {
        if (Debugger.IsAttached || Interlocked.CompareExchange(ref _phase, Phase.Checking, Phase.Running) != Phase.Running) return;
        var checks = TryExcuse() ? _checks : ++_checks;
        if (checks >= ChecksPerLimit)
        {
            _onBlocked();
            _thread.Interrupt();
        }

        Interlocked.Exchange(ref _phase, Phase.Running);
        if (checks == 2 * ChecksPerLimit) _onStuck();
    }

    /// <summary>
    /// A new process with a small share of a processor compiles for seconds, which is no mistake of the workflow. The time of all threads counts,
    /// because the code may wait for another one that initializes a type.
    /// </summary>
    bool TryExcuse()
    {
        var compiled = JitInfo.GetCompilationTime();
        _compiledAtFirstCheck ??= compiled;
        if (_checks >= ChecksPerLimit || _excusedChecks == MaxExcusedChecks) return false;
        if (compiled - _compiledAtFirstCheck < (_excusedChecks + 1) * _interval) return false;
        _excusedChecks++;
        return true;
    }
}
