using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>Lists the ID and the values of each request from the outermost handler down. Two paths show which handler has run differently.</summary>
static class CallPath
{
    const int NumbersPerCall = 2;
    const string Rejected = "was not repeated, because it";

    public static ByteString Of(NestedRequest request) =>
        PackedNumbers.Append(PackedNumbers.Append(request.Ancestors, request.Request), request.Values);

    public static int Length(ByteString path) => PackedNumbers.Count(path) / NumbersPerCall;

    /// <summary>Returns the call that a request's own handler has made instead of it, or null if the paths part at another handler.</summary>
    public static (ulong Request, ulong Values)? InsteadOf(NestedRequest request, ByteString path)
    {
        if (Length(path) <= Length(request.Ancestors) || !path.Span.StartsWith(request.Ancestors.Span)) return null;
        var numbers = PackedNumbers.Unpack(path).AsSpan(PackedNumbers.Count(request.Ancestors));
        return numbers[0] == request.Request ? null : (numbers[0], numbers[1]);
    }

    /// <summary>Returns whether a failure comes directly from <see cref="Rejection"/>, so that its message lacks the name of the call.</summary>
    public static bool IsRejection(Failure failure) => failure.Message.StartsWith(Rejected, StringComparison.Ordinal);

    /// <summary>Returns the rejection of a call whose slot an earlier call has.</summary>
    public static Failure RejectionBy(NestedRequest earlier)
    {
        var hasCalledBack = earlier.JoinedDepth > 0;
        var failure = Rejection(hasCalledBack
            ? "and had called back into the lost turn. Return the result instead of calling back"
            : "with other values, here or in a call above it, such as the grain's own state, a fetched value, the clock or a new ID. "
                + "Use Send, Turn.NewGuid() and Turn.RequestedAt");

        // Its reply would hide the loss of what the callback changed, so no caller must learn its ID.
        if (!hasCalledBack) failure.EarlierCall = Of(earlier);
        return failure;
    }

    /// <summary>Returns the rejection of a call whose slot is all that remains of its record.</summary>
    public static Failure RejectionAfterEviction() => Rejection("and its partition no longer has its reply. Give the nodes more memory");

    /// <summary>Returns the rejection of a retry's call that no record can vouch for.</summary>
    public static Failure RejectionWithoutRecord() => Rejection(
        "in an earlier run, whose reply has expired, was evicted, or belongs to a stream and was never stored. Check whether it has",
        effect: "may have taken effect");

    /// <summary>Returns a rejection, whose reason continues the sentence "it has taken effect" and names a remedy.</summary>
    public static Failure Rejection(string reason, string effect = "has taken effect")
    {
        var message = $"{Rejected} {effect} {reason}. "
            + "If running twice is harmless, put [Repeatable] on the interface's method or set AllowRepeatedCalls";
        var failure = Failures.NotExecuted(ErrorCode.GrainFailed, message);
        failure.WouldRepeat = true;
        return failure;
    }
}
