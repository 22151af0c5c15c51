using System.Collections.Concurrent;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;

namespace ActorCluster.Grains.Execution;

/// <summary>Work that is retried if it ends the process: a delivery, a call of a handler, a step of an activation, or background work.</summary>
/// <param name="Hash">Identifies the grain, the method and the arguments.</param>
/// <param name="Kind">The grain's kind.</param>
/// <param name="Identity">The grain's identity.</param>
/// <param name="Method">Describes the work.</param>
readonly record struct RetriedWork(ulong Hash, string Kind, string Identity, string Method)
{
    public const string Construction = "the creation";
    public const string ActivationHook = "OnActivateAsync";
    public const string Background = "background work";

    /// <summary>Gets whether it is a message or a reminder.</summary>
    public bool IsDelivery { get; init; }

    /// <summary>Gets the ID that all deliveries of its method share, or 0 if it is not a delivery.</summary>
    public uint Crowd => IsDelivery ? ((uint)(StableHash.Of(Kind) + StableHash.Of(Method)) & Execution.Crowd.IdMask) | 1 : 0;

    public string Name => $"{Method} of {Kind}/{Identity}";

    public static RetriedWork OfActivation(Activation activation, string step) =>
        new(StableHash.Of($"{activation.Kind}/{activation.Identity}/{step}") | 1, activation.Kind, activation.Identity, step);
}

/// <summary>
/// Applies the <see cref="CrashPolicy"/> to the work that runs on this node. A member finds the crashes in the marks in its data directory, and an
/// application node learns them from the leaders. This class is thread-safe.
/// </summary>
sealed class CrashGuard
{
    readonly NodeContext _node;
    readonly CrashMarks? _marks;
    readonly ulong _build;
    readonly CrashPolicy _policy;
    readonly ConcurrentDictionary<ulong, RetriedWork> _rejected = new();
    readonly long _startedMs;

    /// <param name="node">This node.</param>
    /// <param name="marks">The marks of this node, or null if it keeps none.</param>
    /// <param name="build">The ID of the node's build. It is a part of every mark, so that new code gets a new chance.</param>
    public CrashGuard(NodeContext node, CrashMarks? marks, ulong build)
    {
        (_node, _marks, _build, _startedMs) = (node, marks, build, node.NowMs);
        _policy = new(node, $"the process has crashed {CrashPolicy.RejectAt} times");
        foreach (var (crowd, size) in marks?.Crowds ?? []) _policy.Limit(crowd, size);
    }

    public NodeCondition Condition => new("grain_crashes", _ => _policy.WarningAbout(_rejected.Values.Where(work => CrashesOf(work) > 0)));

    /// <summary>An application node does not know the size of a group, which its leaders divide.</summary>
    int Suspects => _marks?.Suspects ?? int.MaxValue;

    public bool IsSuspect(RetriedWork? work) => work is { } known && CrashesOf(known) >= CrashPolicy.SuspectAt;

    /// <summary>Returns why work must not start now, or null.</summary>
    /// <param name="work">The work.</param>
    /// <param name="call">Its call, or null.</param>
    /// <param name="code">The code with which it fails if it has ended too many processes.</param>
    public Failure? Check(RetriedWork work, GrainCall? call, ErrorCode code)
    {
        var crashes = CrashesOf(work, call);
        if (crashes < CrashPolicy.SuspectAt && !_policy.HasCrowds) return null;
        if (crashes < CrashPolicy.RejectAt) return _policy.Admit(work, crashes, Suspects, call);

        var failure = _policy.Reject(work, code);
        if (_rejected.TryAdd(work.Hash, work)) _node.FaultLog.Stopped(work.Kind, work.Identity, work.Method, failure);
        return failure;
    }

    /// <summary>Marks work until the result is ended.</summary>
    public Running Begin(RetriedWork work, GrainCall? call = null)
    {
        var claim = _policy.Begin(work, CrashesOf(work, call));
        return _marks is null && claim is null ? default : new Running(this, HashOf(work), _marks?.Begin(HashOf(work)) ?? CrashMarks.NoMark, claim);
    }

    /// <summary>Marks the background work of an activation until the result is disposed.</summary>
    public ICrashWatch Watch(Activation activation) => new BackgroundWatch(this, activation);

    /// <summary>Forgets all crashes, because the work that a graceful stop interrupts has not ended the process.</summary>
    public void Stop() => _marks?.Clear();

    /// <summary>The low bits are the ID of the crowd, and the next one distinguishes the result from such an ID.</summary>
    ulong HashOf(RetriedWork work) => ((work.Hash ^ _build) & ~(ulong)Crowd.IdMask) | (Crowd.IdMask + 1) | work.Crowd;

    /// <summary>A leader rejects work itself.</summary>
    int CrashesOf(RetriedWork work, GrainCall? call) => Math.Max(CrashesOf(work), (int)Math.Min(call?.Crashes ?? 0, CrashPolicy.AloneAt));

    int CrashesOf(RetriedWork work)
    {
        if (_marks is not { HasCounts: true }) return 0;
        if (_node.NowMs - _startedMs >= _policy.RememberedMs) _marks.AcquitAll();
        return _marks.CrashesOf(HashOf(work));
    }

    void End(ulong work, int mark, CrashPolicy.Claim? claim, bool hasFinished)
    {
        _marks?.End(mark);
        if (hasFinished) _marks?.Acquit(work);
        if (claim is not null) _policy.End(claim, hasFinished);
    }

    public readonly struct Running(CrashGuard? guard, ulong work, int mark, CrashPolicy.Claim? claim)
    {
        /// <param name="hasFinished">Whether the work has run to its end, which shows that it does not end the process.</param>
        public void End(bool hasFinished) => guard?.End(work, mark, claim, hasFinished);
    }

    sealed class BackgroundWatch : ICrashWatch
    {
        readonly CrashGuard _guard;
        readonly Activation _activation;
        readonly RetriedWork _work;
        int _mark;
        CrashPolicy.Claim? _claim;

        public BackgroundWatch(CrashGuard guard, Activation activation)
        {
            (_guard, _activation, _work) = (guard, activation, RetriedWork.OfActivation(activation, RetriedWork.Background));
            _mark = guard._marks?.Begin(guard.HashOf(_work)) ?? CrashMarks.NoMark;
        }

        int ReportedCrashes => _guard._node.NowMs - _activation.BeganMs < _guard._policy.RememberedMs ? _activation.Crashes : 0;

        public CrashVerdict Resume(int interruptions)
        {
            // The node also counts the crashes during which the work has only waited, or after which it has made progress.
            var crashes = Math.Min(interruptions, Math.Max(_guard.CrashesOf(_work), ReportedCrashes));
            if (crashes >= CrashPolicy.RejectAt) return CrashVerdict.Stop;
            if (crashes < CrashPolicy.SuspectAt || _claim is not null) return CrashVerdict.Run;
            if (_guard._policy.Admit(_work, crashes, _guard.Suspects, call: null) is not null) return CrashVerdict.Wait;
            _claim = _guard._policy.Begin(_work, crashes);
            return CrashVerdict.Run;
        }

        public void NoteProgress() => End(CrashMarks.NoMark, hasFinished: true);

        public void Dispose() => End(Interlocked.Exchange(ref _mark, CrashMarks.NoMark), hasFinished: false);

        void End(int mark, bool hasFinished) => _guard.End(_guard.HashOf(_work), mark, Interlocked.Exchange(ref _claim, null), hasFinished);
    }
}
