using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>
/// Lists the first effect of a failed run among its late calls. A retry need not make that call, which may only have reported the failure. But
/// another first effect may undo it, and the same method of another grain repeats it.
/// </summary>
static class FirstEffect
{
    public static LateCall EntryOf(NestedCall call) =>
        new(KeyOf(call.Request.ParentLow), ((ulong)call.Request.Method << 32) | (uint)call.Request.Request);

    /// <summary>Returns whether an earlier run has begun with another effect than this call.</summary>
    public static bool Differs(NestedCall call, ByteString lateCalls) => Of(call.Request.ParentLow, lateCalls).Any(first => first != EntryOf(call));

    /// <summary>Returns whether a run omits the first effect of an earlier one, and has had an effect with the same method instead.</summary>
    public static bool IsRedirected(IReadOnlyList<NestedCall> calls, ulong parent, ByteString lateCalls) => Of(parent, lateCalls).Any(first =>
        calls.All(call => EntryOf(call) != first)
        && calls.Any(call => call.Request.Method == first.Request >> 32 && HandlerRetries.MayHaveEffect(call)));

    static IEnumerable<LateCall> Of(ulong parent, ByteString lateCalls) => LateCall.Unpack(lateCalls).Where(late => late.Parent == KeyOf(parent));

    static ulong KeyOf(ulong parent) => ~parent;
}
