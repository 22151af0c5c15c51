using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster;

/// <summary>
/// Lists, inspects, retries and discards the messages and reminders whose handlers kept failing. Nodes and clients both offer it as
/// <c>DeadLetters</c>. All methods are thread-safe, and throw a <see cref="RequestFailedException"/> when a request fails.
/// </summary>
public sealed class DeadLetterClient
{
    /// <summary>The maximum number of dead letters in one page.</summary>
    public const int MaxPageSize = 1_000;

    /// <summary>A page ends with the letter that exceeds this size.</summary>
    internal const int MaxPageBytes = 512 * 1024;

    /// <summary>The pause before the partition map is read again, after a split or a merge.</summary>
    static readonly TimeSpan MapPause = TimeSpan.FromMilliseconds(50);

    readonly PartitionCaller _caller;
    readonly Func<Failure, Exception> _exceptionOf;

    internal DeadLetterClient(PartitionCaller caller, Func<Failure, Exception> exceptionOf) => (_caller, _exceptionOf) = (caller, exceptionOf);

    /// <summary>
    /// Returns one page of dead letters, grouped by sender and oldest first for each sender. The letters omit their arguments and stack traces,
    /// which <see cref="GetAsync"/> returns. More letters may follow until <see cref="DeadLetterPage.Next"/> is empty.
    /// </summary>
    /// <param name="kind">The receiving kind to list, or null for all kinds.</param>
    /// <param name="after">The <see cref="DeadLetterPage.Next"/> of the previous page, or null for the first page.</param>
    /// <param name="limit">The maximum number of letters, from 1 to <see cref="MaxPageSize"/>.</param>
    /// <param name="ct">Cancels the request.</param>
    public Task<DeadLetterPage> ListAsync(string? kind = null, string? after = null, int limit = 100, CancellationToken ct = default) =>
        ListForAsync(kind ?? "", "", after, limit, ct);

    /// <summary>Returns one page of the letters for a receiver. An empty kind or identity matches all.</summary>
    internal async Task<DeadLetterPage> ListForAsync(string kind, string identity, string? after, int limit, CancellationToken ct)
    {
        if (CheckLimit(limit) is { } invalid) throw _exceptionOf(invalid);
        var page = new DeadLetterPage();
        for (var hash = string.IsNullOrEmpty(after) ? 0 : Parse(after, nameof(after)).Hash; ;)
        {
            var list = new ListDeadLetters { Kind = kind, Identity = identity, After = after ?? "", Limit = (uint)(limit - page.Letters.Count) };
            var (reply, lastHash) = await CallAsync(hash, new DeadLetterRequest { List = list }, ct).ConfigureAwait(false);
            page.Letters.Add(reply.Page.Letters);
            page.Next = reply.Page.Next;
            if (page.Next.Length > 0 || lastHash == ulong.MaxValue) return page;
            if (page.Letters.Count == limit || page.CalculateSize() >= MaxPageBytes) return new DeadLetterPage(page) { Next = page.Letters[^1].Id };
            hash = lastHash + 1;
        }
    }

    /// <summary>Returns a dead letter with its arguments and its last exception, or null if no letter has this id.</summary>
    /// <param name="id">The <see cref="DeadLetter.Id"/> of the letter.</param>
    /// <param name="ct">Cancels the request.</param>
    public async Task<DeadLetter?> GetAsync(string id, CancellationToken ct = default) =>
        (await CallAsync(id, new DeadLetterRequest { Get = id }, ct).ConfigureAwait(false)).Letter;

    /// <summary>
    /// Removes a dead letter from the queue and sends it again, in one commit. It takes effect at most once, however often this method is called. If
    /// its handler still fails, it returns to the queue with a new id.
    /// </summary>
    /// <param name="id">The <see cref="DeadLetter.Id"/> of the letter.</param>
    /// <param name="ct">Cancels the request.</param>
    /// <returns>False if no letter has this id, for example because it was already retried or discarded.</returns>
    public async Task<bool> RetryAsync(string id, CancellationToken ct = default) =>
        (await CallAsync(id, new DeadLetterRequest { Retry = id }, ct).ConfigureAwait(false)).Found;

    /// <summary>Deletes a dead letter permanently. It never takes effect.</summary>
    /// <param name="id">The <see cref="DeadLetter.Id"/> of the letter.</param>
    /// <param name="ct">Cancels the request.</param>
    /// <returns>False if no letter has this id, for example because it was already retried or discarded.</returns>
    public async Task<bool> DiscardAsync(string id, CancellationToken ct = default) =>
        (await CallAsync(id, new DeadLetterRequest { Discard = id }, ct).ConfigureAwait(false)).Found;

    /// <summary>
    /// Counts the dead letters and the delayed messages and reminders of the whole cluster. It queries the leader of each partition.
    /// </summary>
    /// <param name="ct">Cancels the request.</param>
    public async Task<DeliverySummary> GetSummaryAsync(CancellationToken ct = default)
    {
        var summaries = new List<DeliverySummary>();
        for (var hash = 0UL; ;)
        {
            var (reply, lastHash) = await CallAsync(hash, new DeadLetterRequest { Summarize = new() }, ct).ConfigureAwait(false);
            summaries.Add(reply.Summary);
            if (lastHash == ulong.MaxValue) return DeliverySummaries.Sum(summaries);
            hash = lastHash + 1;
        }
    }

    internal static Failure? CheckLimit(long limit) => limit is >= 1 and <= MaxPageSize
        ? null
        : Failures.NotExecuted(ErrorCode.InvalidArgument, $"limit is {limit}; expected 1 to {MaxPageSize}");

    DeadLetterId Parse(string id, string field) =>
        DeadLetterId.TryParse(id, out var parsed) ? parsed : throw _exceptionOf(DeadLetterId.Invalid(field));

    async Task<DeadLetterReply> CallAsync(string id, DeadLetterRequest request, CancellationToken ct) =>
        (await CallAsync(Parse(id, nameof(id)).Hash, request, ct).ConfigureAwait(false)).Reply;

    /// <summary>Sends a request to the partition that owns a hash, and follows splits and merges.</summary>
    /// <returns>The reply, and the last hash that it covers.</returns>
    async Task<(DeadLetterReply Reply, ulong LastHash)> CallAsync(ulong hash, DeadLetterRequest request, CancellationToken ct)
    {
        using var deadline = _caller.InTime(ct);
        var isWrite = request.HasRetry || request.HasDiscard;
        Failure? uncertain = null;
        while (true)
        {
            var (partitions, failure) = await _caller.AllAsync(deadline.Token).ConfigureAwait(false);
            if (failure is null)
            {
                var range = partitions.First(p => p.LastHash >= hash);
                var lastHash = isWrite || request.HasGet ? hash : range.LastHash;
                var call = new PartitionRequest("", isWrite ? Effect.Once : Effect.Harmless, session => new LinkMessage
                {
                    DeadLetterRequest = new(request) { Partition = range.Partition, FirstHash = hash, LastHash = lastHash, Session = session },
                });
                (var response, failure) = await _caller.CallAsync(call with { Partition = range.Partition }, deadline.Token).ConfigureAwait(false);
                // After an attempt with an unknown outcome, a missing letter may have been removed by that attempt.
                if (failure is null)
                {
                    var reply = response!.DeadLetterReply;
                    return uncertain is null || reply.Found ? (reply, lastHash) : throw _exceptionOf(uncertain);
                }
            }

            if (isWrite && failure.Outcome == OutcomeKind.Unknown) uncertain = failure;
            if (failure.Code != ErrorCode.WrongPartition || deadline.IsCancellationRequested) throw _exceptionOf(uncertain ?? failure);
            await Task.Delay(MapPause, _caller.Time, CancellationToken.None).ConfigureAwait(false);
        }
    }
}
