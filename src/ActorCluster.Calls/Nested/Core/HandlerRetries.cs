using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>
/// Decides what the retry of a failed handler must do. It continues the run, and must make its <i>late calls</i> again, any of which may have undone
/// an earlier one. A <i>setback</i> is a failure that the cluster has caused.
/// </summary>
static class HandlerRetries
{
    /// <summary>The number of late calls that a retry is compared with. The last ones are kept, because a compensation comes last.</summary>
    const int MaxLateCalls = 64;

    const int MaxPairs = 8;
    const int MinPauseMs = 20;
    const int MaxPauseMs = 500;
    const int LongestWaitMs = 10_000;

    /// <summary>Returns whether the cluster's condition has caused a failure, and not the application.</summary>
    public static bool IsSetback(Failure failure) => IsOfCluster(failure.Code) || failure.ContinuesRun
        || (failure.Outcome == OutcomeKind.NotExecuted && (failure.AwaitsDeployment || IsOfCluster(failure.Cause)));

    /// <summary>
    /// Returns the pause before a call that has met a full queue is sent again, or null if its handler must see the failure. The calls of a delivery
    /// wait, because a failure would make its handler run again, possibly with other values or after a compensation.
    /// </summary>
    public static int? PauseMsOf(NestedCall call, Failure failure)
    {
        if (!call.Request.IsOfDelivery || failure is not { Code: ErrorCode.Overloaded, Outcome: OutcomeKind.NotExecuted }) return null;

        // A full backlog may be waiting for this very delivery, which only its outbox knows.
        if (failure.FullBacklogs.Count > 0 || !call.IsAwaited || call.WaitedMs >= LongestWaitMs) return null;

        // The ID spreads the calls that were rejected together.
        return Math.Min(MinPauseMs + (call.WaitedMs / 2), MaxPauseMs) + (int)(call.Request.Request % MinPauseMs);
    }

    /// <summary>
    /// Returns the position of the first late call of a failed handler. Its first effect cannot have undone another one, unless its caller or an
    /// earlier run has made that one, or a setback has hidden it.
    /// </summary>
    public static int FirstLateCall(List<NestedCall> calls, int? firstSetback, bool hasCaller, ByteString ofEarlierRuns)
    {
        var first = calls.FindIndex(MayHaveEffect);
        return hasCaller || first < 0 || FirstEffect.Differs(calls[first], ofEarlierRuns) ? 0 : Math.Min(first + 1, firstSetback ?? int.MaxValue);
    }

    /// <summary>
    /// Returns the late calls that a retry must repeat: those of earlier runs, of callees, and of this run from a position on. With
    /// <paramref name="listsMore"/>, it adds the <see cref="FirstEffect"/> and the <see cref="CallPairs"/>.
    /// </summary>
    public static IEnumerable<LateCall> LateCallsOf(List<NestedCall> calls, int firstLateCall, ulong parent, ByteString ofEarlierRuns, bool listsMore)
    {
        var ofCallees = calls.SelectMany(call => LateCall.Unpack(call.Failure?.LateCalls ?? ByteString.Empty)
            .Concat(LateCall.Unpack(call.Report is { IsRecorded: false } report ? report.LateCalls : ByteString.Empty)));
        var own = calls.Skip(firstLateCall).Where(MayHaveEffect).Select(call => new LateCall(parent, call.Request.Request));
        var first = calls.Take(firstLateCall).Where(call => !call.IsRepeatable && MayHaveEffect(call)).SelectMany(FirstEffect.EntriesOf);
        var more = listsMore ? first.Concat(CallPairs.Of(calls).TakeLast(MaxPairs)) : [];
        return LateCall.Unpack(ofEarlierRuns).Union(ofCallees).Union(own).Union(more).TakeLast(MaxLateCalls);
    }

    /// <summary>Returns whether a call has or may have had an effect that is not declared to be repeatable.</summary>
    public static bool HasUnrepeatableEffect(IEnumerable<NestedCall> calls) => calls.Any(call => !call.IsRepeatable && MayHaveEffect(call));

    public static bool MayHaveEffect(NestedCall call)
    {
        if (call.Report is not { } report) return true;

        // A callee that only forwards a call has no record of its own.
        var hasReplayedEffect = report.WasReplayed && !call.WroteNothing;
        return report.Wrote || report.IsRecorded || hasReplayedEffect || call.Failure?.Outcome == OutcomeKind.Unknown;
    }

    static bool IsOfCluster(ErrorCode code) =>
        Failures.IsTransient(code) || code is ErrorCode.Interrupted or ErrorCode.Deadlock or ErrorCode.UnknownKind;
}
