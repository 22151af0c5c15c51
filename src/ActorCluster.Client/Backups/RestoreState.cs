using ActorCluster.Calls;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Client.Backups;

/// <summary>What the partitions of a cluster report about their restores, and the restores without data that change it.</summary>
/// <param name="HasData">Whether the cluster has keys, grains or tables.</param>
/// <param name="Latest">The last step that any partition has imported. Its run is 0 if there is none.</param>
/// <param name="IsFinished">Whether no restore is in progress.</param>
/// <param name="Tables">The IDs of the tables that any partition knows.</param>
sealed record RestoreState(bool HasData, RestoreStep Latest, bool IsFinished, IReadOnlySet<ulong> Tables)
{
    /// <exception cref="ClusterRequestException">A partition is unavailable.</exception>
    public static async Task<RestoreState> ReadAsync(PartitionCaller caller, CancellationToken ct)
    {
        var responses = await PieceImport.SendToRangeAsync(caller, 0, ulong.MaxValue, range => new PartitionRequest("", Effect.Harmless, _ => new()
        {
            CutRequest = new() { Step = CutStep.Inspect, Partition = range.Partition, FirstHash = range.FirstHash, LastHash = range.LastHash },
        }), ct);
        var replies = responses.ConvertAll(response => response.CutReply);
        var steps = replies.ConvertAll(reply => reply.Restore ?? new RestoreStep());
        var latest = steps.MaxBy(step => (step.Run, step.Number))!;
        var isFinished = latest.Run == 0 || steps.TrueForAll(step => step.IsLast);
        return new(replies.Exists(reply => reply.HasData), latest, isFinished, replies.SelectMany(reply => reply.Tables).ToHashSet());
    }

    /// <summary>The upper half of a run's number orders the restores of a cluster, and the lower half separates concurrent ones.</summary>
    public ulong NextRun(PartitionCaller caller) => (((Latest.Run >> 32) + 1) << 32) | (uint)caller.DrawNumber();

    /// <summary>Ends an unfinished restore with an empty one, which also stops a tool that is still writing.</summary>
    /// <returns>Whether a restore was unfinished.</returns>
    public async Task<bool> AbandonAsync(PartitionCaller caller, CancellationToken ct)
    {
        if (IsFinished) return false;
        await RestoreNothingAsync(caller, ct);
        return true;
    }

    /// <returns>Whether the cluster was still empty, and no backup has been restored into it.</returns>
    public async Task<bool> StartEmptyAsync(PartitionCaller caller, CancellationToken ct)
    {
        // The time is 0 after an interrupted call of this method, which the next one completes.
        if (Latest.TakenMs > 0 || (HasData && IsFinished)) return false;
        await RestoreNothingAsync(caller, ct);
        return true;
    }

    /// <summary>Adds a step to the last restore, so that it cannot release the deliveries of one that begins meanwhile.</summary>
    /// <returns>Whether the cluster has ever been restored.</returns>
    /// <exception cref="BackupException">A restore is unfinished.</exception>
    public async Task<bool> ReleaseAsync(PartitionCaller caller, CancellationToken ct)
    {
        if (!IsFinished) throw new BackupException("a restore is unfinished; resume it first");
        if (Latest.Run == 0) return false;
        await AddStepAsync(caller, new RestoreStep(Latest) { Holds = false }, releases: true, ct);
        return true;
    }

    /// <summary>Ends the warning about an abandoned restore. It also completes an earlier call that reached only some partitions.</summary>
    /// <returns>Whether the last restore was abandoned.</returns>
    public async Task<bool> AcceptAsync(PartitionCaller caller, CancellationToken ct)
    {
        if (!IsFinished || Latest is { IsAbandoned: false, IsAccepted: false }) return false;
        await AddStepAsync(caller, new RestoreStep(Latest) { IsAccepted = true }, releases: false, ct);
        return true;
    }

    static Task AddStepAsync(PartitionCaller caller, RestoreStep step, bool releases, CancellationToken ct)
    {
        step.Number++;
        step.Done.Clear();
        var import = new ImportRequest { Piece = Restore.Deliveries(step.Holds), LastHash = ulong.MaxValue, Step = step, Releases = releases };
        return PieceImport.SendAsync(caller, import, ct);
    }

    Task RestoreNothingAsync(PartitionCaller caller, CancellationToken ct) =>
        new PieceImport(caller, new RestoreStep { Run = NextRun(caller), TakenMs = Latest.TakenMs, Holds = Latest.Holds })
            .SendLastAsync(Restore.Deliveries(Latest.Holds), ct);
}
