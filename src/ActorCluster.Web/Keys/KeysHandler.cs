using System.Buffers;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using ActorCluster.Calls;
using ActorCluster.Links.Http;
using ActorCluster.Protocol;
using ActorCluster.Web.Input;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace ActorCluster.Web.Keys;

/// <summary>
/// Lists keys for GET /v1/kv/?prefix=…. With <c>watch</c>, it streams the changes to a prefix or a single key as server-sent events.
/// </summary>
sealed class KeysHandler(IKvOperations kv, Deadlines deadlines)
{
    public const string Path = "/v1/kv";

    const int MaxWatches = WebLimits.Watches;

    const int FlushBytes = 32 * 1024;

    static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    int _watches;

    /// <summary>Returns whether a request without a key has query parameters that select keys.</summary>
    public static bool Names(HttpContext http)
    {
        if (!http.Request.QueryString.HasValue) return false;
        var query = http.Request.Query;
        return query.ContainsKey("prefix") || query.ContainsKey("from") || query.ContainsKey("to") || query.ContainsKey("after")
            || query.ContainsKey("limit") || query.ContainsKey("lease") || IsWatch(http);
    }

    public static bool IsWatch(HttpContext http) => http.Request.QueryString.HasValue && http.Request.Query.ContainsKey("watch");

    public async ValueTask ListAsync(HttpContext http)
    {
        if (IsWatch(http))
        {
            await WatchAsync(http, null);
            return;
        }

        var query = new KeyQuery();
        if ((deadlines.TryRead(http, out var timeout) ?? TryRead(http, out query)) is { } wrong)
        {
            await JsonResponse.WriteAsync(http, wrong);
            return;
        }

        if (kv.Keys is not { } keys)
        {
            await JsonResponse.WriteAsync(http, Starting());
            return;
        }

        try
        {
            var page = await keys.ListAsync(query, deadlines.After(timeout));
            await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, (page, query.KeysOnly), static (json, p) => Write(json, p.page, p.KeysOnly));
        }
        catch (Exception e) when (RequestFailedException.Find(e) is KeyCallException failed)
        {
            await JsonResponse.WriteAsync(http, failed.Failure);
        }
    }

    /// <summary>Streams the changes to a key, or to the keys with a prefix, until the caller disconnects or the node stops.</summary>
    public async ValueTask WatchAsync(HttpContext http, string? key)
    {
        if (kv.Keys is not { } keys)
        {
            await JsonResponse.WriteAsync(http, Starting());
            return;
        }

        if (Interlocked.Increment(ref _watches) > MaxWatches)
        {
            Interlocked.Decrement(ref _watches);
            await JsonResponse.WriteAsync(
                http,
                Failures.NotExecuted(ErrorCode.Overloaded, $"watch limit ({MaxWatches}) reached; retry on another node"));
            return;
        }

        // A browser that reconnects sends its last position.
        var position = http.Request.Headers["Last-Event-ID"].ToString() is { Length: > 0 } last ? last : http.Request.Query["watch"].ToString();
        var watch = key is null ? keys.Watch(http.Request.Query["prefix"].ToString(), position) : keys.WatchKey(key, position);
        watch.TellsProgress = true;
        var closing = http.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, closing);
        try
        {
            await TellAsync(http, watch, end.Token);
        }
        catch (KeyCallException e) when (!http.Response.HasStarted)
        {
            await JsonResponse.WriteAsync(http, e.Failure, e.NewestPosition);
        }
        catch (KeyCallException e)
        {
            var text = new ArrayBufferWriter<byte>(1024);
            AddEvent(text, "ended", null, json => (HttpProblem.Of(e.Failure) with { Position = e.NewestPosition }).Write(json));
            await http.Response.BodyWriter.WriteAsync(text.WrittenMemory, end.Token);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            return; // the normal end of a watch
        }
        finally
        {
            Interlocked.Decrement(ref _watches);
        }
    }

    static async Task TellAsync(HttpContext http, KeyWatch watch, CancellationToken ct)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await using var events = watch.GetAsyncEnumerator(end.Token);
        var next = events.MoveNextAsync().AsTask();
        var more = await next; // throws here if the position is too old
        http.Response.ContentType = "text/event-stream";
        http.Response.Headers["X-Accel-Buffering"] = "no"; // Otherwise nginx holds events back until its buffer is full.
        // slow readers are allowed
        if (http.Features.Get<IHttpMinResponseDataRateFeature>() is { } rate) rate.MinDataRate = new MinDataRate(1, TimeSpan.FromMinutes(1));
        var text = new ArrayBufferWriter<byte>(1024);
        try
        {
            while (more)
            {
                var change = events.Current;
                if (change.Value.Length > MemoryReservation.DefaultAllowance / 2) await SendLargeAsync(http, text, watch.Position, change, end.Token);
                else AddEvent(text, null, watch.Position, change.Kind == KeyEventKind.Progress ? null : json => Write(json, change));
                next = events.MoveNextAsync().AsTask();
                if (!next.IsCompletedSuccessfully || text.WrittenCount >= FlushBytes)
                {
                    await http.Response.BodyWriter.WriteAsync(text.WrittenMemory, end.Token);
                    text.ResetWrittenCount();
                }

                more = await next;
            }
        }
        finally
        {
            // A caller that stops reading leaves a MoveNextAsync in flight, which must complete before the enumerator is disposed.
            await end.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Sends the pending events, then an event with a large value as soon as the node has memory for it.</summary>
    static async Task SendLargeAsync(HttpContext http, ArrayBufferWriter<byte> pending, string position, KeyEvent change, CancellationToken ct)
    {
        await http.Response.BodyWriter.WriteAsync(pending.WrittenMemory, ct);
        pending.ResetWrittenCount();
        using var text = new ResponseBuffer(HttpMemory.ShareOf(http));
        // JSON takes up to six bytes for each byte of a text. The allowance covers the other members.
        var estimate = (6L * (change.Value.Length + change.Key.Length + change.ContentType.Length)) + position.Length;
        var refusal = await text.Memory.WaitAsync(estimate + MemoryReservation.DefaultAllowance, ct);
        ct.ThrowIfCancellationRequested();
        if (refusal is null) AddEvent(text, null, position, json => Write(json, change));
        if ((refusal ?? text.Refusal) is { } failure) throw new KeyCallException(failure);
        await text.SendAsync(http.Response.BodyWriter, ct);
    }

    /// <summary>
    /// Appends a server-sent event (WHATWG HTML, section 9.2). An event without data is not dispatched, but it advances the position at which the
    /// browser reconnects.
    /// </summary>
    static void AddEvent(IBufferWriter<byte> text, string? name, string? id, Action<Utf8JsonWriter>? data)
    {
        if (name is not null) text.Write(System.Text.Encoding.ASCII.GetBytes($"event: {name}\n"));
        if (id is not null) text.Write(System.Text.Encoding.ASCII.GetBytes($"id: {id}\n"));
        if (data is not null)
        {
            text.Write("data: "u8);
            using (var json = new Utf8JsonWriter(text, Readable)) data(json); // the JSON contains no line breaks
            text.Write("\n"u8);
        }

        text.Write("\n"u8);
    }

    static Failure? TryRead(HttpContext http, out KeyQuery query)
    {
        var asked = http.Request.Query;
        var (backwards, keysOnly) = (false, false);
        var wrong = KvOptions.TryReadLease(asked, out var lease)
            ?? QueryCheck.TryReadFlag(asked, "reverse", out backwards)
            ?? QueryCheck.TryReadFlag(asked, "keys", out keysOnly);
        query = new KeyQuery
        {
            Lease = lease,
            Prefix = asked["prefix"].ToString(),
            From = asked["from"].ToString(),
            To = asked["to"].ToString(),
            After = asked["after"].ToString(),
            Backwards = backwards,
            KeysOnly = keysOnly,
        };
        if (wrong is not null || asked["limit"] is not [{ } limit]) return wrong;
        if (!int.TryParse(limit, NumberStyles.None, CultureInfo.InvariantCulture, out var count) || count is 0 or > 10_000)
            return KvOptions.Invalid("limit", limit, "1 to 10000");
        query = query with { Limit = count };
        return null;
    }

    static void Write(Utf8JsonWriter json, KeyPage page, bool keysOnly)
    {
        json.WriteStartObject();
        json.WriteStartArray("items"u8);
        foreach (var item in page.Items)
        {
            json.WriteStartObject();
            json.WriteString("key"u8, item.Key);
            json.WriteNumber("version"u8, item.Version);
            if (!keysOnly) WriteValue(json, item.Value.Span);
            if (item.ContentType.Length > 0) json.WriteString("contentType"u8, item.ContentType);
            if (item.TimeLeft is { } left) json.WriteNumber("ttlMs"u8, (long)left.TotalMilliseconds);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        if (page.Next is not null) json.WriteString("next"u8, page.Next);
        json.WriteString("position"u8, page.Position);
        json.WriteEndObject();
    }

    static void Write(Utf8JsonWriter json, KeyEvent change)
    {
        json.WriteStartObject();
        json.WriteString("type"u8, change.Kind switch
        {
            KeyEventKind.Put => "put"u8,
            KeyEventKind.Deleted => "deleted"u8,
            _ => "expired"u8,
        });
        json.WriteString("key"u8, change.Key);
        json.WriteNumber("version"u8, change.Version);
        if (change.Kind == KeyEventKind.Put) WriteValue(json, change.Value.Span);
        if (change.ContentType.Length > 0) json.WriteString("contentType"u8, change.ContentType);
        json.WriteEndObject();
    }

    /// <summary>Writes valid UTF-8 as <c>value</c>, and any other bytes as <c>base64</c>.</summary>
    static void WriteValue(Utf8JsonWriter json, ReadOnlySpan<byte> value)
    {
        var isText = Utf8.IsValid(value);
        json.WritePropertyName(isText ? "value"u8 : "base64"u8);
        if (isText) json.WriteLongString(value);
        else json.WriteBase64StringValue(value);
    }

    static Failure Starting() => Failures.NotExecuted(ErrorCode.NotAMember, "this node is starting");
}
