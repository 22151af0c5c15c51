using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft.Actors;

namespace ActorCluster.Grains.Execution;

/// <summary>Work that the runtime retries if it ends the process: a delivery, a call of another handler, or a step of an activation.</summary>
/// <param name="Hash">Identifies the grain, the method and the arguments.</param>
/// <param name="Kind">The grain's kind.</param>
/// <param name="Identity">The grain's identity.</param>
/// <param name="Method">Describes the work.</param>
readonly record struct RetriedWork(ulong Hash, string Kind, string Identity, string Method)
{
    public const string Construction = "the creation";
    public const string ActivationHook = "OnActivateAsync";

    public string Name => $"{Method} of {Kind}/{Identity}";

    public static RetriedWork OfActivation(Activation activation, string step) =>
        new(StableHash.Of($"{activation.Kind}/{activation.Identity}/{step}") | 1, activation.Kind, activation.Identity, step);
}

/// <summary>Applies the <see cref="CrashPolicy"/> to the work that this node has marked in its data directory. This class is thread-safe.</summary>
/// <param name="node">This node.</param>
/// <param name="marks">The marks of this node, or null if it keeps none.</param>
/// <param name="build">The ID of the node's build. It is a part of every mark, so that new code gets a new chance.</param>
sealed class CrashGuard(NodeContext node, CrashMarks? marks, ulong build)
{
    readonly CrashPolicy _policy = new(node, $"the process has crashed {CrashPolicy.RejectAt} times");
    readonly ConcurrentDictionary<ulong, RetriedWork> _rejected = new();
    readonly long _startedMs = node.NowMs;

    public NodeCondition Condition => new("grain_crashes", _ => _policy.WarningAbout(_rejected.Values.Where(work => CrashesOf(work) > 0)));

    public bool IsSuspect(RetriedWork? work) => work is { } known && CrashesOf(known) >= CrashPolicy.SuspectAt;

    /// <summary>Returns why work must not start now, or null.</summary>
    /// <param name="work">The work.</param>
    /// <param name="chain">The turns that wait for it.</param>
    /// <param name="code">The code with which it fails if it has ended too many processes.</param>
    public Failure? Check(RetriedWork work, IEnumerable<TurnRef> chain, ErrorCode code)
    {
        var crashes = CrashesOf(work);
        if (marks is null || crashes < CrashPolicy.SuspectAt) return null;
        if (crashes < CrashPolicy.RejectAt) return _policy.Admit(work, crashes, marks.Suspects, chain);

        var failure = _policy.Reject(work, code);
        if (_rejected.TryAdd(work.Hash, work)) node.FaultLog.Stopped(work.Kind, work.Identity, work.Method, failure);
        return failure;
    }

    /// <summary>Marks work until the result is ended.</summary>
    public Running Begin(RetriedWork work) =>
        marks is null ? default : new Running(this, HashOf(work), marks.Begin(HashOf(work)), IsSuspect(work) ? _policy.Begin(work) : null);

    /// <summary>Forgets all crashes, because the work that a graceful stop interrupts has not ended the process.</summary>
    public void Stop() => marks?.Clear();

    ulong HashOf(RetriedWork work) => (work.Hash ^ build) | 1;

    int CrashesOf(RetriedWork work)
    {
        if (marks is not { HasCounts: true }) return 0;
        if (node.NowMs - _startedMs >= _policy.RememberedMs) marks.AcquitAll();
        return marks.CrashesOf(HashOf(work));
    }

    void End(ulong work, int mark, CrashPolicy.Claim? claim, bool hasFinished)
    {
        marks?.End(mark);
        if (hasFinished) marks?.Acquit(work);
        if (claim is not null) _policy.End(claim);
    }

    public readonly struct Running(CrashGuard? guard, ulong work, int mark, CrashPolicy.Claim? claim)
    {
        /// <param name="hasFinished">Whether the work has run to its end, which shows that it does not end the process.</param>
        public void End(bool hasFinished) => guard?.End(work, mark, claim, hasFinished);
    }
}
