using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;

namespace ActorCluster.Grains;

/// <summary>The context of code that a grain has started with <c>RunInBackground</c>. This class is thread-safe.</summary>
public sealed class BackgroundWork
{
    readonly Func<Action, Task<Failure?>> _runTurn;
    readonly HandoverGate _gate;
    readonly DrainedCall _description;
    readonly Func<ICrashWatch> _watchCrashes;

    internal BackgroundWork(
        Func<Action, Task<Failure?>> runTurn, HandoverGate gate, DrainedCall description, Func<ICrashWatch> watchCrashes, TimeProvider time,
        CancellationToken ended)
    {
        _runTurn = runTurn;
        _gate = gate;
        _description = description;
        _watchCrashes = watchCrashes;
        Time = time;
        CancellationToken = ended;
    }

    /// <summary>Gets a token that is canceled when the activation ends.</summary>
    public CancellationToken CancellationToken { get; }

    /// <summary>Gets the node's clock, which is virtual in a test or a simulation.</summary>
    public TimeProvider Time { get; }

    /// <summary>Gets whether the node has begun a graceful shutdown, so that work that takes long should be left to the next activation.</summary>
    public bool IsShuttingDown => _gate.IsStopping;

    /// <summary>
    /// Makes a graceful shutdown of the node wait until the result is disposed, for at most <c>ShutdownTimeout</c>. The activation may still move to
    /// another node meanwhile, so the work must report its result through a grain call.
    /// </summary>
    public IDisposable DelayShutdown()
    {
        var delay = new ShutdownDelay(_gate);
        _gate.EnterLocal(delay, _description);
        return delay;
    }

    /// <summary>Has crashes count against this work, for a grain that starts it again in its next activation.</summary>
    internal ICrashWatch WatchCrashes() => _watchCrashes();

    /// <summary>
    /// Runs a function as a turn of this activation, and returns its result after the commit. Only such a function can use the state, collections,
    /// sends and reminders. It is not retried, and bypasses filters.
    /// </summary>
    /// <exception cref="ArgumentException">The function is asynchronous.</exception>
    /// <exception cref="GrainCallException">The function threw, or the turn was not committed.</exception>
    /// <exception cref="OperationCanceledException">The activation has ended. The turn may have committed.</exception>
    public async Task<T> RunTurnAsync<T>(Func<T> turn)
    {
        if (Awaitable<T>.Is) throw new ArgumentException("The function cannot be asynchronous. Await before the turn or after it.", nameof(turn));
        T result = default!;
        Check(await _runTurn(() => result = turn()));
        return result;
    }

    /// <summary>Runs an action as a turn of this activation, and waits for its commit.</summary>
    /// <inheritdoc cref="RunTurnAsync{T}" path="/exception"/>
    public async Task RunTurnAsync(Action turn) => Check(await _runTurn(turn));

    void Check(Failure? failure)
    {
        if (failure is null) return;
        CancellationToken.ThrowIfCancellationRequested();
        throw new GrainCallException(failure);
    }

    sealed class ShutdownDelay(HandoverGate gate) : IDisposable
    {
        public void Dispose() => gate.Leave(this);
    }

    static class Awaitable<T>
    {
        public static readonly bool Is = typeof(T).GetMethods().Any(method => method.Name == nameof(Task.GetAwaiter));
    }
}
