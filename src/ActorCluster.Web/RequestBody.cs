using System.Buffers;
using System.Text;
using System.Text.Json;
using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.Web;

/// <summary>Reads a value from a request body, and rejects an oversized one before reading all of it.</summary>
static class RequestBody
{
    /// <summary>Works like <see cref="ReadBytesAsync"/> for JSON that the node parses, which may begin with a byte order mark.</summary>
    public static ValueTask<(ByteString Value, Failure? Problem)> ReadJsonAsync(
        HttpContext http, MemoryShare share, CancellationToken ct, bool mayBeEmpty = false) => ReadAsync(http, share, mayBeEmpty, isText: true, ct);

    /// <summary>Returns the value or a failure. The value's size is reserved in <paramref name="share"/>, and the caller must release it.</summary>
    /// <param name="http">The request.</param>
    /// <param name="share">The memory budget for request bodies.</param>
    /// <param name="ct">The request's deadline.</param>
    public static ValueTask<(ByteString Value, Failure? Problem)> ReadBytesAsync(HttpContext http, MemoryShare share, CancellationToken ct) =>
        ReadAsync(http, share, mayBeEmpty: false, isText: false, ct);

    static async ValueTask<(ByteString Value, Failure? Problem)> ReadAsync(
        HttpContext http, MemoryShare share, bool mayBeEmpty, bool isText, CancellationToken ct)
    {
        var length = http.Request.ContentLength;
        if (length > Limits.MaxValueBytes) return (ByteString.Empty, TooLarge());
        if (length == 0) return mayBeEmpty ? (ByteString.Empty, null) : Check(http, []);

        // A chunked body has no length in advance, so memory is reserved as it grows.
        var taken = length ?? 0;
        if (!share.TryTake(taken)) return (ByteString.Empty, share.Refusal());
        var reader = http.Request.BodyReader;
        try
        {
            while (true)
            {
                var read = await reader.ReadAsync(ct);
                var buffer = read.Buffer;
                var refused = buffer.Length > Limits.MaxValueBytes ? TooLarge()
                    : buffer.Length > taken && !share.TryTake(buffer.Length - taken) ? share.Refusal()
                    : null;
                if (refused is not null)
                {
                    reader.AdvanceTo(buffer.Start, buffer.Start);
                    return (ByteString.Empty, refused);
                }

                taken = Math.Max(taken, buffer.Length);

                if (read.IsCompleted)
                {
                    var value = buffer.ToArray();
                    reader.AdvanceTo(buffer.End);
                    if (isText && value.AsSpan().StartsWith(Encoding.UTF8.Preamble)) value = value[Encoding.UTF8.Preamble.Length..];
                    var result = mayBeEmpty && value.Length == 0 ? (ByteString.Empty, null) : Check(http, value);
                    taken -= result.Value.Length; // the caller releases the value's share
                    return result;
                }

                reader.AdvanceTo(buffer.Start, buffer.End);
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return (ByteString.Empty, Failures.NotExecuted(ErrorCode.DeadlineExceeded, "the body did not arrive before the deadline"));
        }
        finally
        {
            if (taken > 0) share.Give(taken);
        }
    }

    // The array is not shared and is never written again, so it can be wrapped without a copy.
    static (ByteString Value, Failure? Problem) Check(HttpContext http, byte[] value) =>
        IsJson(http.Request.ContentType) && MalformedJson(value) is { } problem
            ? (ByteString.Empty, problem)
            : (UnsafeByteOperations.UnsafeWrap(value), null);

    static bool IsJson(string? contentType) =>
        contentType is not null
        && contentType.StartsWith("application/json", StringComparison.OrdinalIgnoreCase)
        && (contentType.Length == 16 || contentType[16] is ';' or ' ');

    static Failure? MalformedJson(byte[] value)
    {
        try
        {
            var json = new Utf8JsonReader(value, new JsonReaderOptions { MaxDepth = WebLimits.JsonDepth });
            while (json.Read()) json.TrySkip();
            return null;
        }
        catch (JsonException e)
        {
            return new Failure
            {
                Outcome = OutcomeKind.NotExecuted,
                Code = ErrorCode.MalformedJson,
                Message = "the content type is application/json, but the body is not valid JSON: " + e.Message,
            };
        }
    }

    static Failure TooLarge() => new()
    {
        Outcome = OutcomeKind.NotExecuted,
        Code = ErrorCode.ValueTooLarge,
        Message = $"value is larger than {Limits.MaxValueBytes} bytes",
    };
}
