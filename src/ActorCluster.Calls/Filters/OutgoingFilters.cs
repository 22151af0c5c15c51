using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls;

/// <summary>Runs the filters for the calls that a process makes. This class is thread-safe.</summary>
sealed class OutgoingFilters(IReadOnlyList<IOutgoingGrainFilter> filters)
{
    /// <summary>The maximum total size of a call's header names and values, in bytes.</summary>
    public const int MaxHeaderBytes = 8 * 1024;

    readonly ConcurrentDictionary<string, IOutgoingGrainFilter[]> _byKind = new(StringComparer.Ordinal);

    /// <summary>Creates the filter pipeline, or returns null if there are no filters, so that calls take the fast path.</summary>
    public static OutgoingFilters? Of(IReadOnlyList<IOutgoingGrainFilter> filters) => filters.Count == 0 ? null : new([.. filters]);

    /// <summary>Returns a failure if the headers are too large, or null otherwise.</summary>
    public static Failure? Check(IEnumerable<KeyValuePair<string, string>> headers)
    {
        var bytes = headers.Sum(h => System.Text.Encoding.UTF8.GetByteCount(h.Key) + System.Text.Encoding.UTF8.GetByteCount(h.Value));
        return bytes <= MaxHeaderBytes
            ? null
            : Failures.NotExecuted(ErrorCode.InvalidArgument, $"headers have {bytes} bytes; at most {MaxHeaderBytes} are allowed");
    }

    /// <summary>Runs a call through the filters that apply to its kind.</summary>
    /// <param name="filtered">The call.</param>
    /// <param name="send">Sends the call with the headers that the filters set.</param>
    internal async Task<TReply> RunAsync<TReply>(FilteredSend filtered, Func<Action<GrainCall>?, Task<TReply>> send)
    {
        var (kind, identity, method, message, _) = filtered;
        var covering = _byKind.GetOrAdd(kind, static (kind, all) => [.. all.Where(f => f.Covers(kind))], filters);
        if (BackplaneCalls.Contains(kind, message)) covering = Array.FindAll(covering, filter => BackplaneCalls.IsSingledOut(filter.Covers));
        if (covering.Length == 0) return await send(null).ConfigureAwait(false);
        var call = new OutgoingGrainCall(kind, identity, method, message) { InterfaceMethod = filtered.Declared };
        Task<TReply>? sent = null;
        TReply? reply = default;
        var ended = false;
        try
        {
            await NextAsync(0);
        }
        finally
        {
            // The filters run in the caller's context. If the call also ended there, an await that ignores contexts would resume on the thread pool.
            // That includes a grain's scheduler, which code leaves only when its slice ends.
            if (TaskScheduler.Current != TaskScheduler.Default && CallScope.Current?.Owner is ICallingTurn turn)
                await turn.SliceEndedAsync().ConfigureAwait(false);
            SynchronizationContext.SetSynchronizationContext(null);
        }

        return ended
            ? reply!
            : throw new InvalidOperationException(
                $"a filter completed the call to {kind}/{identity} without sending it; to reject a call, throw {nameof(GrainRefusedException)}");

        async Task NextAsync(int at)
        {
            if (at < covering.Length)
            {
                await covering[at].InvokeAsync(call, () => NextAsync(at + 1));
                return;
            }

            sent = sent is null ? SendAsync() : filtered.ResendAsync(sent, SendAsync);
            reply = await sent;
            call.Reply = reply;
            ended = true;
        }

        Task<TReply> SendAsync() => send(call.Headers.Count == 0 ? null : envelope => envelope.Headers.Add(call.Headers));
    }
}
