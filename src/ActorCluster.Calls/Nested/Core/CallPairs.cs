using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>
/// Finds where a failed run has changed a grain and then changed it again with another method, as a lock and its release do, or a payment and its
/// refund. A retry gets the first reply although that may no longer be true, so it must have no new effect until it has made the second call too.
/// </summary>
static class CallPairs
{
    /// <summary>Returns the second call of each pair, under a parent that stands for the first one.</summary>
    public static IEnumerable<LateCall> Of(List<NestedCall> calls)
    {
        var lastChanges = new Dictionary<ulong, NestedCall>();
        for (var i = 0; i < calls.Count; i++)
        {
            var call = calls[i];

            // Between the calls of a parallel branch, a retry is expected to complete the other branches.
            var isParallel = call.JoinsOthers || (i + 1 < calls.Count && calls[i + 1].JoinsOthers);
            if (isParallel || !HandlerRetries.MayHaveEffect(call)) continue;
            if (lastChanges.TryGetValue(call.Request.Target, out var first) && first.Request.Method != call.Request.Method)
                yield return new LateCall(KeyOf(first), call.Request.Request);
            lastChanges[call.Request.Target] = call;
        }
    }

    /// <summary>Returns the IDs of the calls with which earlier runs have followed a call.</summary>
    public static IEnumerable<ulong> SecondCallsOf(NestedCall first, ByteString lateCalls) =>
        LateCall.Unpack(lateCalls).Where(late => late.Parent == KeyOf(first)).Select(late => late.Request);

    static ulong KeyOf(NestedCall first) => CallHashes.Combine(first.Request.ParentLow, first.Request.Request);
}
