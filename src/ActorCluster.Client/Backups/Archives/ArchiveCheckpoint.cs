using ActorCluster.Calls;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Client.Backups;

/// <summary>
/// A consistent cut for a continuous backup. All leaders pause new writes, and then each one captures its state with a linearizable read and resumes
/// on its own. So the cut has every write that completed before <see cref="TakenMs"/>, and none that began afterward. No leader pauses unless all
/// have just responded, and none waits for another partition's quorum.
/// </summary>
/// <param name="TakenMs">A time at which all partitions were paused or, without <paramref name="Layers"/>, unchanged.</param>
/// <param name="Layers">The captured layers, or null if no partition has changed.</param>
/// <param name="Parts">The reply of each partition.</param>
sealed record ArchiveCheckpoint(ulong TakenMs, BackupCheckpoint? Layers, IReadOnlyList<(PartitionRange Range, CutReply Reply)> Parts)
{
    /// <summary>The longest pause of each attempt. It grows, so that slow networks and busy nodes get a checkpoint too.</summary>
    static readonly uint[] HoldsMs = [50, 200, 800];

    /// <summary>The shortest pause suffices for this many partitions. An attempt that runs out of time pauses writes in vain.</summary>
    const int PartitionsPerHold = 128;

    /// <param name="caller">Calls the partitions.</param>
    /// <param name="since">Returns the state of a partition that the archive has, or null to request a base.</param>
    /// <param name="last">The archive's last point, whose chains say which erasures it has.</param>
    /// <param name="skipsIdle">Whether to capture nothing if no partition has changed.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="BackupException">A partition is unavailable, or no attempt succeeded.</exception>
    public static async Task<ArchiveCheckpoint> TakeAsync(
        PartitionCaller caller, Func<uint, ArchiveMark?> since, ArchivePoint last, bool skipsIdle, CancellationToken ct)
    {
        var problem = "";
        foreach (var holdMs in HoldsMs)
        {
            var (partitions, unknown) = await caller.AllAsync(ct);
            if (unknown is not null) throw new BackupException(unknown.Message);
            var (id, probedMs) = (caller.DrawNumber(), NowMs(caller));
            var probes = await Task.WhenAll(partitions.Select(range => ProbeAsync(caller, Request(range, CutStep.Probe), ct)));
            if (ProblemOf(partitions, probes) is { } unavailable) throw new BackupException(unavailable);
            if (skipsIdle && !probes.Any(probe => probe.HasData)) return new(probedMs, null, []);

            var leaders = partitions.Zip(probes).ToDictionary(pair => pair.First.Partition, pair => pair.Second.Address);
            var layers = new BackupCheckpoint(caller.Links, id, partitions, leaders);
            var replies = await SendAllAsync(CutStep.Hold);
            var takenMs = NowMs(caller);
            if (ProblemOf(partitions, replies) is null) replies = await SendAllAsync(CutStep.Capture);
            if (ProblemOf(partitions, replies) is not { } failed) return new(takenMs, layers, [.. partitions.Zip(replies)]);
            problem = failed;
            _ = layers.ForgetAsync();

            Task<CutReply[]> SendAllAsync(CutStep step) =>
                Task.WhenAll(partitions.Select(range => SendAsync(caller, leaders[range.Partition], Request(range, step), ct)));

            LinkMessage Request(PartitionRange range, CutStep step)
            {
                var request = new CutRequest
                {
                    Id = id,
                    Step = step,
                    Partition = range.Partition,
                    FirstHash = range.FirstHash,
                    LastHash = range.LastHash,
                    Since = since(range.Partition),
                    HoldMs = HoldFor(holdMs, partitions.Count),
                };
                var earlier = last.Chains.Where(chain => chain.FirstHash <= range.LastHash && range.FirstHash <= chain.LastHash);
                if (step == CutStep.Capture && earlier.Min(chain => (ulong?)chain.Version) is { } version) request.ErasuresAfter = version;
                return new LinkMessage { CutRequest = request };
            }
        }

        throw new BackupException(problem);
    }

    /// <summary>Returns the longest pause of an attempt. A partition resumes as soon as it is captured, so this is only a limit.</summary>
    public static uint HoldFor(uint holdMs, int partitions) => (uint)Math.Min(HoldsMs[^1], holdMs * (1 + ((partitions - 1) / PartitionsPerHold)));

    static async Task<CutReply> ProbeAsync(PartitionCaller caller, LinkMessage probe, CancellationToken ct)
    {
        var request = new PartitionRequest("", Effect.Harmless, _ => probe.Clone()) { Partition = probe.CutRequest.Partition };
        var (response, failure) = await caller.CallInTimeAsync(request, ct);
        return response?.CutReply ?? new CutReply { Failure = failure };
    }

    static async Task<CutReply> SendAsync(PartitionCaller caller, string leader, LinkMessage request, CancellationToken ct)
    {
        var (_, response, why) = await caller.Links.AskAsync(leader, request, caller.AttemptTimeout, ct, LinkLane.Urgent);
        return response?.CutReply ?? new CutReply { Failure = response?.Failure ?? Failures.NotExecuted(ErrorCode.NotLeader, why) };
    }

    static string? ProblemOf(IReadOnlyList<PartitionRange> partitions, CutReply[] replies) =>
        Array.FindIndex(replies, reply => reply.Failure is not null) is >= 0 and var failed
            ? $"no checkpoint of partition {partitions[failed].Partition}: {replies[failed].Failure.Message}"
            : null;

    static ulong NowMs(PartitionCaller caller) => (ulong)caller.Time.GetUtcNow().ToUnixTimeMilliseconds();
}
