using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls.Transfer;

/// <summary>
/// Merges the pages of all partitions by identity. A cursor covers a range of hashes and not a partition, so a split divides it and a merge does
/// not affect it.
/// </summary>
sealed class GrainExporter(TransferCalls calls, bool writesVersions, CancellationToken ct)
{
    /// <summary>The cursors that have a grain, by the identity of that grain.</summary>
    readonly PriorityQueue<Cursor, string> _cursors = new(StringComparer.Ordinal);

    long _undelivered;
    bool _isKindUnknown;

    public async Task<GrainExportResult> RunAsync(Stream to, string after, IProgress<long>? progress)
    {
        using var lines = new GrainLineWriter(calls.Kind, to) { WritesVersions = writesVersions };
        var pageBytes = (uint)(TransferLimits.WindowBytes / (await calls.PartitionsAsync(ct).ConfigureAwait(false)).Count);
        await OpenAsync(new() { LastHash = ulong.MaxValue, After = after, MaxBytes = pageBytes, CountsUndelivered = true }).ConfigureAwait(false);
        if (_cursors.Count == 0 && _isKindUnknown)
            throw calls.ExceptionOf(Failures.NotExecuted(ErrorCode.UnknownKind, $"no node has kind '{calls.Kind}', and no grains were found"), ct);
        var count = 0L;
        while (_cursors.TryDequeue(out var cursor, out var identity))
        {
            var grain = cursor.Grains.Dequeue();
            if (!grain.IsLarge) await lines.WriteAsync(grain, part: 1, hasMore: false, ct).ConfigureAwait(false);
            if (!grain.IsLarge || await WriteLargeAsync(identity, lines).ConfigureAwait(false)) count++;
            if (cursor.Grains.TryPeek(out var next)) _cursors.Enqueue(cursor, next.Identity);
            else
            {
                progress?.Report(count);
                if (cursor.Next is { } page) await OpenAsync(page).ConfigureAwait(false);
            }
        }

        await lines.FlushAsync(ct).ConfigureAwait(false);
        return new GrainExportResult(count, _undelivered);
    }

    /// <summary>Adds a cursor for each partition that has further grains in a range of hashes.</summary>
    async Task OpenAsync(ExportPage range)
    {
        var unread = new Stack<ExportPage>([range]);
        while (unread.TryPop(out var page))
        {
            var (reply, lastHash) = await calls.ReadAsync(page, ct).ConfigureAwait(false);
            _undelivered += (long)reply.Undelivered;
            _isKindUnknown |= reply.IsKindUnknown;
            if (lastHash < page.LastHash) unread.Push(new ExportPage(page) { FirstHash = lastHash + 1 });
            var next = reply.NextAfter.Length == 0
                ? null
                : new ExportPage(page) { LastHash = lastHash, After = reply.NextAfter, CountsUndelivered = false };
            if (reply.Grains.Count > 0) _cursors.Enqueue(new Cursor(new(reply.Grains), next), reply.Grains[0].Identity);
            else if (next is not null) unread.Push(next);
        }
    }

    /// <returns>False if the grain was deleted after its page was read.</returns>
    async Task<bool> WriteLargeAsync(string identity, GrainLineWriter lines)
    {
        var next = new ExportPart { Identity = identity };
        for (var part = 1u; next is not null; part++)
        {
            var reply = await calls.ReadAsync(next, ct).ConfigureAwait(false);
            if (reply.Grains is not [var grain]) return false;
            next = reply.NextPart;
            await lines.WriteAsync(grain, part, hasMore: next is not null, ct).ConfigureAwait(false);
        }

        return true;
    }

    sealed record Cursor(Queue<TransferGrain> Grains, ExportPage? Next);
}
