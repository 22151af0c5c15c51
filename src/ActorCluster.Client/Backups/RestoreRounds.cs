using System.Runtime.CompilerServices;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Imports several partitions of a backup concurrently. Each lane reads consecutive partitions in order, and a round imports the next piece of every
/// lane as one step. The pieces of a step have disjoint hash ranges, so their order does not matter.
/// Invariant: the steps depend only on the backup and the number of lanes, so that a resumed restore numbers them as the interrupted one did.
/// </summary>
sealed class RestoreRounds(BackupPoint point, Restore restore, PieceImport import, IProgress<BackupProgress>? progress)
{
    readonly ProgressCounter _counter = new(progress, point.Manifest.Parts.Count);

    /// <summary>Imports all pieces. It holds two pieces of each lane in memory.</summary>
    public async Task RunAsync(int lanes, CancellationToken ct)
    {
        // Neighbors share a lane, so that the lanes also write to different partitions of a smaller cluster.
        var parts = point.Manifest.Parts;
        var readers = parts.Index().GroupBy(part => part.Index * lanes / parts.Count, part => part.Item)
            .Select(lane => ReadAsync(lane, ct).GetAsyncEnumerator(ct))
            .ToArray();
        try
        {
            for (var round = await NextAsync(readers); round.Length > 0;)
            {
                var sent = import.SendAsync(round.Where(work => work.Piece is not null).Select(work => (work.Piece!, work.Part)), ct);
                var next = NextAsync(readers);
                await Task.WhenAll(sent, next);
                foreach (var work in round) work.Report?.Invoke();
                round = await next;
            }
        }
        finally
        {
            foreach (var reader in readers) await reader.DisposeAsync();
        }
    }

    /// <summary>Reading a piece mostly decompresses and parses it, so the lanes use the thread pool.</summary>
    static async Task<Work[]> NextAsync(IAsyncEnumerator<Work>[] readers)
    {
        var next = await Task.WhenAll(readers.Select(reader => Task.Run(async () => await reader.MoveNextAsync() ? reader.Current : null)));
        return [.. next.OfType<Work>()];
    }

    async IAsyncEnumerable<Work> ReadAsync(IEnumerable<BackupPart> parts, [EnumeratorCancellation] CancellationToken ct)
    {
        foreach (var part in parts)
        {
            await foreach (var piece in point.PiecesAsync(part, ct))
            {
                var bytes = piece.CalculateSize();
                var wanted = restore.PiecesToImport(part, piece).ToList();
                foreach (var earlier in wanted.SkipLast(1)) yield return new Work(part, earlier, Report: null);
                yield return new Work(part, wanted.LastOrDefault(), () => _counter.Add(part.Partition, bytes));
            }

            yield return new Work(part, Piece: null, () => _counter.Finish(part.Partition));
        }
    }

    /// <summary>One lane's share of a round: a piece to import, and the progress to report afterward.</summary>
    sealed record Work(BackupPart Part, PartitionSnapshot? Piece, Action? Report);
}
