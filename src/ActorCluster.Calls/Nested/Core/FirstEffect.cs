using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>
/// Lists the first effect of a failed run among its late calls. A retry need not make that call, which may only have reported the failure. But
/// another first effect may undo it, and the same method of another grain repeats it.
/// </summary>
static class FirstEffect
{
    /// <summary>Returns the entries for the call itself, and for its method and grain.</summary>
    public static LateCall[] EntriesOf(NestedCall call) => [new(CallKeyOf(call.Request.ParentLow), call.Request.Request), TargetOf(call)];

    /// <summary>Returns whether an earlier run has begun with another effect than this call.</summary>
    public static bool Differs(NestedCall call, ByteString lateCalls) =>
        Of(CallKeyOf(call.Request.ParentLow), lateCalls).Any(first => first.Request != call.Request.Request);

    /// <summary>
    /// Returns whether a run has had the first effect of an earlier one at another grain. The same grain would have rejected other values, unless the
    /// earlier call had no effect after all.
    /// </summary>
    public static bool IsRedirected(IReadOnlyList<NestedCall> calls, ulong parent, ByteString lateCalls) => Of(TargetKeyOf(parent), lateCalls).Any(
        first => calls.All(call => TargetOf(call) != first)
            && calls.Any(call => call.Request.Method == first.Request >> 32 && HandlerRetries.MayHaveEffect(call)));

    static LateCall TargetOf(NestedCall call) =>
        new(TargetKeyOf(call.Request.ParentLow), ((ulong)call.Request.Method << 32) | (uint)call.Request.Target);

    static IEnumerable<LateCall> Of(ulong key, ByteString lateCalls) => LateCall.Unpack(lateCalls).Where(late => late.Parent == key);

    static ulong CallKeyOf(ulong parent) => ~parent;

    static ulong TargetKeyOf(ulong parent) => ~parent ^ 1;
}
