using System.Runtime.CompilerServices;
using ActorCluster.Grains.Model;

namespace ActorCluster.Grains.Turns;

/// <summary>Lets read-only turns wait for their grain's next commit. This class is thread-safe.</summary>
sealed class CommitSignal
{
    // These change under the lock of this object.
    TaskCompletionSource<bool>? _nextCommit;
    GrainBasis? _lastCommit;

    /// <summary>The waiters continue in their own contexts, and never inside the commit.</summary>
    public void Set(GrainBasis committed)
    {
        TaskCompletionSource<bool>? waiters;
        lock (this)
        {
            _lastCommit = committed;
            waiters = _nextCommit;
            _nextCommit = null;
        }

        waiters?.CompleteWithoutContext(true);
    }

    /// <summary>Waits for a commit if the reader is at the end of the newest committed state, and returns whether it was.</summary>
    public async Task<bool> WaitAsync(Func<bool> isAtEnd, CancellationToken ct)
    {
        var (_, nextCommit) = Register();
        if (!isAtEnd()) return false;
        await WaitBrieflyAsync(Turn.Required, nextCommit, ct);
        return true;
    }

    /// <summary>Waits for a commit for as long as a read can still reply in time.</summary>
    public static ConfiguredTaskAwaitable WaitBrieflyAsync(Turn turn, Task commit, CancellationToken ct) =>
        commit.WaitAsync(LongestWaitOf(turn), TimeOf(turn), ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>Moves a turn from commit to commit until a condition holds, and returns whether it does.</summary>
    public async Task<bool> WaitUntilAsync(Turn turn, Func<bool> condition)
    {
        var expired = new TaskCompletionSource();
        using var timer = TimeOf(turn).CreateTimer(_ => expired.SetResult(), null, LongestWaitOf(turn), Timeout.InfiniteTimeSpan);
        while (turn.Work is { } seen)
        {
            var (lastCommit, nextCommit) = Register();
            lock (seen) seen.Save(); // This fails the call if it has changed its copy.
            if (lastCommit is { } basis && basis != seen.Basis) turn.Bind(new UnitOfWork(turn.Grain, basis, isReadOnly: true));
            if (condition()) return true;
            if (expired.Task.IsCompleted) break;
            await Task.WhenAny(nextCommit, expired.Task);
        }

        return false;
    }

    /// <summary>The other half of the attempt's time is left for the reply to be confirmed and delivered.</summary>
    static TimeSpan LongestWaitOf(Turn turn) => turn.AttemptTime / 2;

    static TimeProvider TimeOf(Turn turn) => turn.Grain.Client!.Time;

    /// <summary>A reader registers before it checks the state, so that it cannot miss a commit in between.</summary>
    (GrainBasis? LastCommit, Task NextCommit) Register()
    {
        lock (this) return (_lastCommit, (_nextCommit ??= new()).Task);
    }
}
