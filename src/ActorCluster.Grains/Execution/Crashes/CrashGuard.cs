using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft.Actors;

namespace ActorCluster.Grains.Actors;

/// <summary>Work that the runtime retries if it ends the process: a delivery, a call of another handler, or a step of an activation.</summary>
/// <param name="Hash">Identifies the grain, the method and the arguments.</param>
/// <param name="Kind">The grain's kind.</param>
/// <param name="Identity">The grain's identity.</param>
/// <param name="Method">Describes the work.</param>
readonly record struct RetriedWork(ulong Hash, string Kind, string Identity, string Method)
{
    public const string Construction = "the creation";
    public const string ActivationHook = "OnActivateAsync";

    public static RetriedWork OfActivation(Activation activation, string step) =>
        new(StableHash.Of($"{activation.Kind}/{activation.Identity}/{step}") | 1, activation.Kind, activation.Identity, step);
}

/// <summary>
/// Keeps work that ends its process, as a stack overflow does, from ending one node after another. Work that was in progress at a crash is a
/// suspect. The suspects of one grain at a time run, so that a further crash is blamed on no other. This class is thread-safe.
/// </summary>
/// <param name="marks">The marks of this node, or null if it has nowhere to keep them.</param>
/// <param name="log">Logs the rejected work.</param>
/// <param name="nowMs">The node's monotonic clock.</param>
sealed class CrashGuard(CrashMarks? marks, HandlerLog log, Func<long> nowMs)
{
    /// <summary>The number of crashes from which work is rejected, until the node is stopped gracefully.</summary>
    public const int MaxCrashes = 3;

    /// <summary>How long a grain keeps its turn among the suspects between its admission and the start of its code.</summary>
    const long ClaimMs = 1000;

    const int NamedInWarning = 3;

    readonly Lock _gate = new();
    readonly ConcurrentDictionary<ulong, string> _rejected = new();
    (string Kind, string Identity) _isolated;
    int _runningSuspects;
    long _claimEndsMs;

    public NodeCondition Condition => new("grain_crashes", _ => _rejected.IsEmpty
        ? null
        : $"this node rejects {_rejected.Count} call(s) or activation(s), during each of which it has crashed {MaxCrashes} times: "
            + string.Join(", ", _rejected.Values.Order(StringComparer.Ordinal).Take(NamedInWarning)));

    public bool IsSuspect(RetriedWork? work) => work is { } known && marks?.CrashesOf(known.Hash) > 0;

    /// <summary>Returns why work must not start now, or null.</summary>
    /// <param name="work">The work.</param>
    /// <param name="chain">The turns that wait for it.</param>
    /// <param name="code">The code with which it fails if it has ended too many processes.</param>
    public Failure? Check(RetriedWork work, IEnumerable<TurnRef> chain, ErrorCode code)
    {
        var crashes = marks?.CrashesOf(work.Hash) ?? 0;
        if (crashes == 0) return null;
        var name = $"{work.Method} of {work.Kind}/{work.Identity}";
        if (crashes < MaxCrashes)
        {
            return TryIsolate(work, chain)
                ? null
                : Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"{name} was interrupted by a crash, and waits for other such work");
        }

        var failure = Failures.NotExecuted(
            code, $"{name} is rejected, because the process has crashed {crashes} times while it ran; look for a stack overflow or exhausted memory");
        if (_rejected.TryAdd(work.Hash, Printable.Of(name))) log.Stopped(work.Kind, work.Identity, work.Method, failure);
        return failure;
    }

    /// <summary>Marks work until the result is ended.</summary>
    public Running Begin(RetriedWork work)
    {
        if (marks is null) return default;
        var isSuspect = IsSuspect(work);
        if (isSuspect) Interlocked.Increment(ref _runningSuspects);
        return new Running(this, work.Hash, marks.Begin(work.Hash), isSuspect);
    }

    /// <summary>Forgets all crashes. A graceful stop precedes a deployment, whose code gets a new chance.</summary>
    public void Stop() => marks?.Clear();

    bool TryIsolate(RetriedWork work, IEnumerable<TurnRef> chain)
    {
        lock (_gate)
        {
            var isTaken = Volatile.Read(ref _runningSuspects) > 0 || nowMs() < _claimEndsMs;
            if (isTaken && _isolated != (work.Kind, work.Identity)) return chain.Any(turn => _isolated == (turn.Kind, turn.Identity));
            _isolated = (work.Kind, work.Identity);
            _claimEndsMs = nowMs() + ClaimMs;
            return true;
        }
    }

    void End(ulong work, int mark, bool isSuspect, bool hasFinished)
    {
        marks?.End(mark);
        if (!isSuspect) return;
        if (hasFinished) marks?.Acquit(work);
        lock (_gate)
            if (Interlocked.Decrement(ref _runningSuspects) == 0) _claimEndsMs = 0;
    }

    public readonly struct Running(CrashGuard? guard, ulong work, int mark, bool isSuspect)
    {
        /// <param name="hasFinished">Whether the work has run to its end, which shows that it does not end the process.</param>
        public void End(bool hasFinished) => guard?.End(work, mark, isSuspect, hasFinished);
    }
}
