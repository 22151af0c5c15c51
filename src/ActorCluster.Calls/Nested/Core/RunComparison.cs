using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>Why an effect of a handler that runs again happens a second time, or may.</summary>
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

    /// <summary>The callee lacked the memory for the record.</summary>
    Evicted,

    /// <summary>The request is of a kind that has no record.</summary>
    Unprotected,

    /// <summary>A batch of events has made the call, and is delivered again as single events.</summary>
    DividedBatch,

    /// <summary>The cluster has made a delivery fail, and its retry makes new calls, because the handler may have undone the first ones.</summary>
    NewRun,

    /// <summary>Another turn has set a reminder again while its tick was interrupted, so the new tick makes new calls.</summary>
    ReplacedTick,
}

/// <summary>How a run of a handler differs from its earlier runs.</summary>
/// <param name="Replays">The number of its calls that got the reply of an earlier run.</param>
/// <param name="Repetition">Why an effect has happened twice, or null.</param>
/// <param name="Conflict">Why the replies of the earlier run may no longer be true, so that this one must not succeed, or null.</param>
sealed record RunComparison(int Replays, Repetition? Repetition, string? Conflict)
{
    /// <summary>The longest list of requests that a request follows. A longer one stands for all earlier requests.</summary>
    public const int MaxFollows = 16;

    public static RunComparison Of(IReadOnlyList<NestedCall> calls, bool hasUnprotectedWrite)
    {
        var replays = calls.Where(call => call.Report is { WasReplayed: true }).ToList();
        var isOvertaken = replays.Exists(replay => IsOvertaken(replay, calls)) || WasOvertaken(replays);
        var conflict = replays.Count == 0 ? null
            : isOvertaken ? "a call has changed something before a call that an earlier run had completed"
            : calls.GroupBy(call => call.Request.Target).Any(OmitsCall) ? "it omits a call of an earlier run, which may have undone another one"
            : null;
        return new RunComparison(replays.Count, RepetitionOf(calls) ?? (hasUnprotectedWrite ? Calls.Repetition.Unprotected : null), conflict);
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
        var own = LateCall.Unpack(ofEarlierRuns).Where(late => late.Parent == parent).Select(late => late.Request);
        var omitsOne = own.Except(calls.Select(call => call.Request.Request)).Any();
        return omitsOne ? "it omits a call that an earlier run made after a failure, which may have undone another one" : null;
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

    /// <summary>Returns whether a replayed call has depended on a reply that this run has not got, or may have.</summary>
    static bool HasOtherReads(IReadOnlyList<NestedCall> calls)
    {
        var follows = calls.Where(call => call.Report is { WasReplayed: true }).Select(replay => replay.Report!.Follows).ToList();
        var repeated = calls.Where(call => call is { Listing: not null, Failure: null, Report.WasReplayed: false }).ToList();
        if (follows.Exists(listings => listings.Count > MaxFollows)) return repeated.Count > 0;
        var first = follows.SelectMany(listings => listings).ToHashSet();
        return repeated.Exists(call => !first.Contains(call.Listing!.Value) && first.Any(call.IsListedAs));
    }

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
        if (HasOtherReads(calls)) return Calls.Repetition.OtherReads;
        return calls.Any(call => call.Report is { MayBeEvicted: true }) ? Calls.Repetition.Evicted : null;
    }

    static IEnumerable<KeyValuePair<uint, int>> EarlierCounts(IEnumerable<NestedCall> toOneGrain) =>
        toOneGrain.Select(call => call.Report?.EarlierMethods).MaxBy(methods => methods?.Count ?? 0)?.CountBy(method => method) ?? [];
}
