using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Serialization;

namespace ActorCluster.Calls;

/// <summary>Finds input that every node would reject, before it is sent. Each check returns a <c>NotExecuted</c> failure, or null.</summary>
static class CallLimits
{
    public static Failure? CheckKey(string field, string key)
    {
        if (key.Length == 0) return Failures.NotExecuted(ErrorCode.InvalidArgument, $"{field} is empty");
        // UTF-8 has one replacement for all unpaired surrogates, so different keys would become the same one.
        if (ScalarCodec.IndexOfUnpairedSurrogate(key) is >= 0 and var at)
            return Failures.NotExecuted(ErrorCode.InvalidArgument, $"{field} has an unpaired surrogate at index {at}; do not split surrogate pairs");
        if (key.Length <= Limits.MaxKeyBytes / 3) return null; // A UTF-16 code unit takes at most three bytes.
        return Encoding.UTF8.GetByteCount(key) is > Limits.MaxKeyBytes and var bytes
            ? Failures.NotExecuted(ErrorCode.KeyTooLong, $"{field} has {bytes} bytes of UTF-8; at most {Limits.MaxKeyBytes} are allowed")
            : null;
    }

    public static Failure? CheckValue(string field, int bytes) => bytes > Limits.MaxValueBytes
        ? Failures.NotExecuted(ErrorCode.ValueTooLarge, $"{field} has {bytes} bytes; at most {Limits.MaxValueBytes} are allowed")
        : null;

    public static Failure? CheckIdempotencyKey(string key) =>
        key.Length > Limits.MaxIdempotencyKeyLength || key.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? Failures.NotExecuted(
                ErrorCode.InvalidArgument, $"Invalid idempotency key; expected at most {Limits.MaxIdempotencyKeyLength} printable ASCII characters")
            : null;
}
