using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Imports a piece of a backup into the partitions that own its hashes, even while they split under the load.
/// Invariant: each hash is imported once. Only a range that was rejected as not executed is sent again.
/// </summary>
/// <param name="caller">Calls the partitions.</param>
/// <param name="firstStep">The first step to send; an interrupted restore has completed the earlier ones. If null, steps are not tracked.</param>
sealed class PieceImport(PartitionCaller caller, RestoreStep? firstStep = null)
{
    /// <summary>The time that is allowed for a split to finish and for the new partition map to arrive.</summary>
    static readonly TimeSpan RetryTimeout = TimeSpan.FromMinutes(1);

    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    ulong _steps;

    /// <exception cref="ClusterRequestException">A partition rejects the piece.</exception>
    public Task SendAsync(PartitionSnapshot piece, ulong firstHash, ulong lastHash, CancellationToken ct) =>
        SendAsync(new ImportRequest { Piece = piece, FirstHash = firstHash, LastHash = lastHash }, isLast: false, ct);

    /// <summary>Sends the piece that ends the restore to all partitions.</summary>
    public Task SendLastAsync(PartitionSnapshot piece, CancellationToken ct) =>
        SendAsync(new ImportRequest { Piece = piece, LastHash = ulong.MaxValue }, isLast: true, ct);

    /// <summary>Sends the piece that begins the restore to all partitions, which then issue only versions and epochs above the given ones.</summary>
    /// <exception cref="ClusterRequestException">A partition rejects the request.</exception>
    public Task SendFirstAsync(PartitionSnapshot piece, NumberFloor highest, CancellationToken ct) =>
        SendAsync(new ImportRequest { Piece = piece, Highest = highest, LastHash = ulong.MaxValue }, isLast: false, ct);

    /// <summary>Deletes the data of all partitions.</summary>
    public Task EraseAsync(Erasure erasure, CancellationToken ct) =>
        SendAsync(new ImportRequest { Piece = new PartitionSnapshot(), Erasure = erasure, LastHash = ulong.MaxValue }, isLast: false, ct);

    /// <summary>Sends a request to the partitions of its hash range, until each has completed it.</summary>
    public static async Task SendAsync(PartitionCaller caller, ImportRequest import, CancellationToken ct)
    {
        for (var hasMore = true; hasMore;)
        {
            var responses = await SendToRangeAsync(caller, import.FirstHash, import.LastHash, RequestOf, ct);
            hasMore = responses.Exists(response => response.ImportReply.HasMore);
        }

        // Any key would select its own partition, so the key is empty and the session is also opened by partition id.
        PartitionRequest RequestOf(PartitionRange share) => new("", Effect.Once, session => new LinkMessage
        {
            ImportRequest = new ImportRequest
            {
                Session = session,
                Partition = share.Partition,
                Piece = import.Piece,
                FirstHash = share.FirstHash,
                LastHash = share.LastHash,
                Highest = import.Highest,
                Step = import.Step,
                Erasure = import.Erasure,
                Releases = import.Releases,
            },
        });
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
            foreach (var failure in ends.Select(end => end.Failure).OfType<Failure>())
                if (!IsTransient(failure) || caller.Time.GetElapsedTime(began) > RetryTimeout) throw ClusterRequestException.From(failure);
            await Task.Delay(Pause, caller.Time, ct);
        }
    }

    static bool IsTransient(Failure failure) => failure is { Outcome: OutcomeKind.NotExecuted, Code: ErrorCode.WrongPartition or ErrorCode.NoQuorum };

    static IEnumerable<PartitionRange> Within(PartitionRange range, IEnumerable<PartitionRange> partitions) => partitions
        .Select(p => p with { FirstHash = Math.Max(p.FirstHash, range.FirstHash), LastHash = Math.Min(p.LastHash, range.LastHash) })
        .Where(share => share.FirstHash <= share.LastHash);

    async Task SendAsync(ImportRequest import, bool isLast, CancellationToken ct)
    {
        if (++_steps < firstStep?.Number) return;
        if (firstStep is not null) import.Step = new RestoreStep(firstStep) { Number = _steps, IsLast = isLast };
        await SendAsync(caller, import, ct);
    }
}
