using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>How a handler that runs again differs from an earlier run, in a way that shows only after its calls have been made.</summary>
enum Repetition
{
    /// <summary>An earlier run has called the same method of the same grain with other arguments.</summary>
    OtherArguments,

    /// <summary>A call of an earlier run has taken effect, and this run does not make it.</summary>
    OtherBranch,

    /// <summary>A read before a replayed call has returned another value than in the earlier run, possibly because of that call.</summary>
    OtherReads,

    /// <summary>The callee had changed the lost turn through a callback.</summary>
    Callback,
}

/// <summary>How a run of a handler differs from its earlier runs.</summary>
/// <param name="Replays">The number of its calls that got the reply of an earlier run.</param>
/// <param name="Repetition">A difference that was recognized only afterward, or null.</param>
/// <param name="Conflict">Why the replies of the earlier run may no longer be true, so that this one must not succeed, or null.</param>
sealed record RunComparison(int Replays, Repetition? Repetition, string? Conflict)
{
    /// <summary>The longest list of requests that a request follows. A longer one stands for all earlier requests.</summary>
    public const int MaxFollows = 16;

    public static RunComparison Of(IReadOnlyList<NestedCall> calls, bool mayRepeat)
    {
        var replays = calls.Where(call => call.Report is { WasReplayed: true }).ToList();
        var isOvertaken = replays.Exists(replay => IsOvertaken(replay, calls)) || WasOvertaken(replays);
        var conflict = replays.Count == 0 ? null
            : isOvertaken ? "a call has changed something before a call that an earlier run had completed"
            : calls.GroupBy(call => call.Request.Target).Any(OmitsCall) ? "it omits a call of an earlier run, which may have undone another one"
            : null;
        var repetition = mayRepeat ? null : RepetitionOf(calls);
        return new RunComparison(replays.Count, repetition, conflict ?? TextOf(repetition));
    }

    /// <summary>
    /// Describes a run whose call was rejected. Returns null if the runs part at a handler above it, because only that one knows whether they differ
    /// in more than their order.
    /// </summary>
    public static RunComparison? OfDivergence(Failure divergence, ByteString ancestors)
    {
        var partsAbove = !divergence.EarlierCall.IsEmpty && !divergence.EarlierCall.Span.StartsWith(ancestors.Span);
        return partsAbove ? null : new RunComparison(Replays: 0, Repetition: null, divergence.Message);
    }

    /// <summary>
    /// Returns why a run that has ended must not succeed, or null. A parallel branch or a finally block makes its late call in every run, but a
    /// compensation does not.
    /// </summary>
    public static string? CheckLateCalls(IReadOnlyList<NestedCall> calls, ulong parent, ByteString ofEarlierRuns)
    {
        if (FirstEffect.IsRedirected(calls, parent, ofEarlierRuns))
            return "an earlier run has made a call at another grain, so it took effect twice. Use Turn.NewGuid() for identities, or use Send";
        var own = LateCall.Unpack(ofEarlierRuns).Where(late => late.Parent == parent).Select(late => late.Request);
        return own.Except(calls.Select(call => call.Request.Request)).Any()
            ? "it omits a call that an earlier run made after a failure or another effect, which it may have undone. Compensate without throwing, "
                + "or use Send or a transaction"
            : null;
    }

    /// <summary>Adds to the report for a handler's caller whether calls were replayed, and which requests they have followed.</summary>
    public static void ReportReplays(IReadOnlyList<NestedCall> calls, NestedReport summary)
    {
        var replays = calls.Select(call => call.Report).OfType<NestedReport>().Where(report => report.WasReplayed).ToList();
        summary.WasReplayed = replays.Count > 0;
        summary.Follows.Add(replays.SelectMany(report => report.Follows).Distinct().Take(MaxFollows + 1));
    }

    /// <summary>
    /// Returns whether a call that had no effect in the earlier run has had one now. It then takes effect after the replayed call instead of before
    /// it, as when a handler clears an empty cart and adds an item.
    /// </summary>
    static bool IsOvertaken(NestedCall replay, IReadOnlyList<NestedCall> calls)
    {
        if (replay is not { WritesBefore: > 0, Report.Follows: var follows }) return false;
        return follows.Count > MaxFollows || calls.Any(call => call.WriteNumber < replay.WritesBefore && follows.Any(call.IsListedAs));
    }

    /// <summary>Returns whether that has happened in a run between the first one and this one, whose failure did not reach the caller.</summary>
    static bool WasOvertaken(List<NestedCall> replays)
    {
        var withoutEffect = replays.SelectMany(replay => replay.Report!.Follows).ToHashSet();
        return replays.Exists(replay => replay.Report!.IsRecorded && withoutEffect.Any(replay.HasSucceededAs));
    }

    /// <summary>Returns whether an earlier run has called a method of a grain more often, as when it has refunded a payment.</summary>
    static bool OmitsCall(IEnumerable<NestedCall> toOneGrain) =>
        EarlierCounts(toOneGrain).Any(earlier => earlier.Value > toOneGrain.Count(call => call.Request.Method == earlier.Key));

    /// <summary>Returns whether a read before a replayed call has got another reply, which may show that call's own effect.</summary>
    static bool HasOtherReads(IReadOnlyList<NestedCall> calls)
    {
        var reads = calls.Where(call => call is { Listing: not null, Failure: null, Report.WasReplayed: false }).ToList();
        return calls.Any(replay => replay is { WroteNothing: false, Report: { WasReplayed: true, Follows: var first } } && reads.Exists(
            read => MayChange(replay, read) && !first.Contains(read.Listing!.Value) && first.Any(read.IsListedAs)));

        static bool MayChange(NestedCall write, NestedCall read) =>
            write.Request.Target == read.Request.Target
            || write is { WritesFurther: true } or { Report: not { IsRecorded: true, WritesFurther: false } };
    }

    static string? TextOf(Repetition? repetition) => repetition switch
    {
        Calls.Repetition.OtherArguments => "a grain call had other arguments, so it took effect twice. Use Send, Turn.NewGuid and Turn.RequestedAt",
        Calls.Repetition.OtherBranch => "it omitted an earlier grain call, whose effect stays. Check and change in one call, or in a transaction",
        Calls.Repetition.OtherReads => "it read other values before a call that had taken effect. Check and change in one call, or in a transaction",
        Calls.Repetition.Callback => "a grain that had called back into the lost turn was called twice. Return the result instead of calling back",
        _ => null,
    };

    static Repetition? RepetitionOf(IReadOnlyList<NestedCall> calls)
    {
        foreach (var toOneGrain in calls.GroupBy(call => call.Request.Target))
        {
            foreach (var (method, count) in EarlierCounts(toOneGrain))
            {
                var same = toOneGrain.Where(call => call.Request.Method == method).ToList();
                var replayed = same.Count(call => call.Report is { IsRecorded: true, Wrote: false });
                if (replayed < count && same.Find(call => call.WriteNumber is not null && !call.IsRepeatable) is { } repeated)
                    return repeated.Report?.JoinedDepth > 0 ? Calls.Repetition.Callback : Calls.Repetition.OtherArguments;
            }
        }

        if (calls.GroupBy(call => call.Request.Target).Any(OmitsCall)) return Calls.Repetition.OtherBranch;
        return HasOtherReads(calls) ? Calls.Repetition.OtherReads : null;
    }

    static IEnumerable<KeyValuePair<uint, int>> EarlierCounts(IEnumerable<NestedCall> toOneGrain) =>
        toOneGrain.Select(call => call.Report?.EarlierMethods).MaxBy(methods => methods?.Count ?? 0)?.CountBy(method => method) ?? [];
}
