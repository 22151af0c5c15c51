using System.Runtime.CompilerServices;
using ActorCluster.Calls;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Client.Backups;

/// <summary>
/// A backup checkpoint, that is, a consistent cut of the state of all partitions. Every partition pauses its writes, captures its state, and resumes
/// only after all others have captured theirs. So nothing in the checkpoint depends on anything outside it: a caller that saw a missing write
/// complete made its own writes after the last partition had captured its state.
/// </summary>
sealed class BackupCheckpoint(NodeLinks links, ulong id, IReadOnlyList<PartitionRange> partitions, IReadOnlyDictionary<uint, string> places)
{
    /// <summary>Several attempts are needed because leaders change, and a partition that briefly cannot commit invalidates the checkpoint.</summary>
    const int Attempts = 10;

    static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The delay between attempts, multiplied by the attempt number, so that a split or a merge in progress can finish.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>The keep-alive interval. Nodes release a captured state that has not been requested for two minutes.</summary>
    static readonly TimeSpan KeepEvery = TimeSpan.FromSeconds(20);

    public IReadOnlyList<PartitionRange> Partitions => partitions;

    /// <summary>Gets the capability level that a cluster needs to restore this state, or 0 if any level will do.</summary>
    public uint Capability { get; private init; }

    /// <exception cref="NotExecutedException">No attempt succeeded in capturing the state of all partitions at the same time.</exception>
    public static async Task<BackupCheckpoint> TakeAsync(PartitionCaller caller, NodeLinks links, Func<ulong> newId, CancellationToken ct)
    {
        Failure? last = null;
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            var (partitions, unknown) = await caller.AllAsync(ct);
            if (unknown is not null) throw ClusterRequestException.From(unknown);
            var id = newId();
            var begun = await Task.WhenAll(partitions.Select(p => AskAsync(p, CutStep.Begin)));
            // Writes stay paused until End is sent, so send it even if Begin failed.
            var ended = await Task.WhenAll(partitions.Select(p => AskAsync(p, CutStep.End)));
            var places = partitions.Zip(begun).ToDictionary(p => p.First.Partition, p => p.Second.Reply?.Address ?? "");
            var cut = new BackupCheckpoint(links, id, partitions, places) { Capability = begun.Max(b => b.Reply?.Capability ?? 0) };
            if (begun.Concat(ended).All(a => a.Failure is null) && ended.All(e => e.Reply!.Whole)) return cut;
            last = begun.Concat(ended).Select(a => a.Failure).FirstOrDefault(f => f is not null)
                ?? Failures.NotExecuted(ErrorCode.Conflict, "writes resumed before the backup checkpoint was complete");
            await cut.ForgetAsync();
            await Task.Delay(attempt * Pause, caller.Time, ct);

            async Task<(CutReply? Reply, Failure? Failure)> AskAsync(PartitionRange range, CutStep step)
            {
                var (partition, firstHash, lastHash) = range;
                var asked = new CutRequest { Id = id, Partition = partition, Step = step, FirstHash = firstHash, LastHash = lastHash };
                var (answer, failure) = await caller.CallInTimeAsync(
                    new PartitionRequest("", Effect.Harmless, _ => new LinkMessage { CutRequest = asked }) { Partition = partition }, ct);
                return (answer?.CutReply, failure);
            }
        }

        throw ClusterRequestException.From(last!);
    }

    /// <summary>Reads what a partition has captured.</summary>
    /// <exception cref="BackupException">The node that holds the snapshot no longer responds, or has released it.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(uint partition, [EnumeratorCancellation] CancellationToken ct)
    {
        for (var piece = 0UL; ; piece++)
        {
            var reply = await ReadAsync(partition, piece, ct);
            yield return reply.Content.Memory;
            if (reply.IsLast) yield break;
        }
    }

    async Task<CutReply> ReadAsync(uint partition, ulong piece, CancellationToken ct)
    {
        const int attempts = 3;
        for (var attempt = 1; ; attempt++)
        {
            var question = new LinkMessage { CutRequest = new CutRequest { Id = id, Partition = partition, Step = CutStep.Read, Piece = piece } };
            var (_, answer, why) = await links.AskAsync(places[partition], question, ReadTimeout, ct);
            ct.ThrowIfCancellationRequested();
            if (answer?.CutReply is { Failure: null } reply) return reply;
            if (attempt == attempts || answer is not null)
                throw new BackupException(
                    $"partition {partition} cannot be read from {places[partition]}: "
                        + $"{answer?.CutReply?.Failure?.Message ?? answer?.Failure?.Message ?? why}");
        }
    }

    /// <summary>Starts a timer that keeps the nodes from releasing partitions that have not been read yet. Dispose the timer to stop it.</summary>
    public ITimer Keep(TimeProvider time) => time.CreateTimer(_ => _ = TellAllAsync(CutStep.Keep), null, KeepEvery, KeepEvery);

    /// <summary>Lets the nodes release the captured state.</summary>
    public Task ForgetAsync() => TellAllAsync(CutStep.Forget);

    Task TellAllAsync(CutStep step) => Task.WhenAll(places.Where(place => place.Value.Length > 0).Select(place =>
    {
        var told = new LinkMessage { CutRequest = new CutRequest { Id = id, Partition = place.Key, Step = step } };
        return links.AskAsync(place.Value, told, ReadTimeout, CancellationToken.None).AsTask();
    }));
}
