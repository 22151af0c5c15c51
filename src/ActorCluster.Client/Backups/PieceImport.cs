using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Imports a piece of a backup into the partitions that own its hashes, even while they split under the load.
/// Invariant: each hash is imported once. A range may be sent again, because its partition tracks the steps.
/// </summary>
/// <param name="caller">Calls the partitions.</param>
/// <param name="firstStep">The first step to send; an interrupted restore has completed the earlier ones.</param>
sealed class PieceImport(PartitionCaller caller, RestoreStep firstStep)
{
    /// <summary>The time that is allowed without progress, for leaders to be elected or a split to finish.</summary>
    public static readonly TimeSpan RetryTimeout = TimeSpan.FromMinutes(1);

    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    ulong _steps;

    /// <exception cref="ClusterRequestException">A partition rejects the piece.</exception>
    public Task SendAsync(PartitionSnapshot piece, ulong firstHash, ulong lastHash, CancellationToken ct) =>
        SendAsync([new ImportRequest { Piece = piece, FirstHash = firstHash, LastHash = lastHash }], isLast: false, ct);

    /// <summary>Sends pieces of different partitions of the backup concurrently, as one step. Without a piece, it counts no step.</summary>
    public Task SendAsync(IEnumerable<(PartitionSnapshot Piece, BackupPart Part)> pieces, CancellationToken ct) => SendAsync(
        [.. pieces.Select(of => new ImportRequest { Piece = of.Piece, FirstHash = of.Part.FirstHash, LastHash = of.Part.LastHash })], false, ct);

    /// <summary>Sends the piece that ends the restore to all partitions.</summary>
    public Task SendLastAsync(PartitionSnapshot piece, CancellationToken ct) =>
        SendAsync([new ImportRequest { Piece = piece, LastHash = ulong.MaxValue }], isLast: true, ct);

    /// <summary>Sends the piece that begins the restore to all partitions, which then issue only versions and epochs above the given ones.</summary>
    /// <exception cref="ClusterRequestException">A partition rejects the request.</exception>
    public Task SendFirstAsync(PartitionSnapshot piece, NumberFloor highest, CancellationToken ct) =>
        SendAsync([new ImportRequest { Piece = piece, Highest = highest, LastHash = ulong.MaxValue }], isLast: false, ct);

    /// <summary>Deletes the data of all partitions.</summary>
    public Task EraseAsync(Erasure erasure, CancellationToken ct) =>
        SendAsync([new ImportRequest { Piece = new PartitionSnapshot(), Erasure = erasure, LastHash = ulong.MaxValue }], isLast: false, ct);

    /// <summary>Sends a request to the partitions of its hash range, until each has completed it.</summary>
    public static async Task SendAsync(PartitionCaller caller, ImportRequest import, CancellationToken ct)
    {
        PieceShares? shares = null;
        for (var hasMore = true; hasMore;)
        {
            var responses = await SendToRangeAsync(caller, import.FirstHash, import.LastHash, RequestOf, ct);
            hasMore = responses.Exists(response => response.ImportReply.HasMore);
        }

        PartitionRequest RequestOf(PartitionRange share) => RequestWith(
            share,
            (share.FirstHash, share.LastHash) == (import.FirstHash, import.LastHash)
                ? import.Piece
                : (shares ??= new PieceShares(import.Piece)).Within(share.FirstHash, share.LastHash));

        // Any key would select its own partition, so the key is empty and the session is also opened by partition id.
        PartitionRequest RequestWith(PartitionRange share, PartitionSnapshot piece) => new("", Effect.Once, session => new LinkMessage
        {
            ImportRequest = new ImportRequest
            {
                Session = session,
                Partition = share.Partition,
                Piece = piece,
                FirstHash = share.FirstHash,
                LastHash = share.LastHash,
                Highest = import.Highest,
                Step = import.Step,
                Erasure = import.Erasure,
                Releases = import.Releases,
            },
        })
        {
            // Sending a large piece again would only slow a busy leader further.
            AttemptTimeout = caller.RequestTimeout,
        };
    }

    /// <summary>Sends each partition a request for its share of a hash range, and returns the responses.</summary>
    public static async Task<List<LinkMessage>> SendToRangeAsync(
        PartitionCaller caller, ulong firstHash, ulong lastHash, Func<PartitionRange, PartitionRequest> requestOf, CancellationToken ct)
    {
        var responses = new List<LinkMessage>();
        var began = caller.Time.GetTimestamp();
        PartitionRange[] left = [new(0, firstHash, lastHash)];
        while (true)
        {
            var (partitions, unknown) = await caller.AllAsync(ct);
            if (unknown is not null) throw ClusterRequestException.From(unknown);
            var ends = await Task.WhenAll(left.SelectMany(range => Within(range, partitions)).Select(async share =>
            {
                var (response, failure) = await caller.CallInTimeAsync(requestOf(share) with { Partition = share.Partition }, ct);
                return (Share: share, Response: response, Failure: failure);
            }));
            responses.AddRange(ends.Select(end => end.Response).OfType<LinkMessage>());
            left = [.. ends.Where(end => end.Failure is not null).Select(end => end.Share)];
            if (left.Length == 0) return responses;
            ct.ThrowIfCancellationRequested();
            if (left.Length < ends.Length) began = caller.Time.GetTimestamp();
            foreach (var failure in ends.Select(end => end.Failure).OfType<Failure>())
                if (!MayRetry(failure) || caller.Time.GetElapsedTime(began) > RetryTimeout) throw ClusterRequestException.From(failure);
            await Task.Delay(Pause, caller.Time, ct);
        }
    }

    /// <summary>A partition may have no leader yet, or a slow one. A full node needs an operator, so its error is not delayed.</summary>
    static bool MayRetry(Failure failure) =>
        failure.Cause != ErrorCode.Overloaded
        && (failure.Code == ErrorCode.DeadlineExceeded || RetryRules.IsWrongTarget(failure.Code));

    static IEnumerable<PartitionRange> Within(PartitionRange range, IEnumerable<PartitionRange> partitions) => partitions
        .Select(p => p with { FirstHash = Math.Max(p.FirstHash, range.FirstHash), LastHash = Math.Min(p.LastHash, range.LastHash) })
        .Where(share => share.FirstHash <= share.LastHash);

    async Task SendAsync(ImportRequest[] imports, bool isLast, CancellationToken ct)
    {
        if (imports.Length == 0 || ++_steps < firstStep.Number) return;
        foreach (var import in imports) import.Step = new RestoreStep(firstStep) { Number = _steps, IsLast = isLast };
        await Task.WhenAll(imports.Select(import => SendAsync(caller, import, ct)));
    }
}
