using ActorCluster.Keyspace;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Execution;

/// <summary>Confirms a batch without changes on its partition's leader, and passes the result to the pipeline.</summary>
sealed class BatchConfirmation(CommitPipeline pipeline, LocalGrainLog log, Batch batch) : KeyRead(log.Replica)
{
    CommitReport _report = CommitReport.Empty;

    public override string Key => log.Identity;

    /// <summary>
    /// Returns what the caller of a batch contributes. That shows only that the activation was current when the call was made, so it suffices only
    /// if the reply is all that depends on the turn, and the turn has seen no other grain.
    /// </summary>
    public static CallerProof ProofOf(Batch batch) =>
        batch is { Single: { Segments: null, IsPrepared: true, Result.Failure: null } call, Changes.Notifications: null }
        && call.Turn is { Nested: null, Requests.MayHaveWritten: false }
            ? call.Proof
            : default;

    /// <summary>Does the same through any other log, which needs a task.</summary>
    public static async Task RunAsync(CommitPipeline pipeline, IGrainLog log, Batch batch, CancellationToken deadline)
    {
        try
        {
            var read = await log.ReadVersionAsync(batch.Single?.RecordedSession, batch.Single?.Request.Hash ?? 0, deadline);
            pipeline.Report(batch, CommitReport.Of(read));
        }
        catch (Exception e)
        {
            pipeline.Fail(batch, e);
        }
    }

    protected override void Read(PartitionStateMachine machine)
    {
        var read = log.ReadVersion(machine, batch.Single?.RecordedSession, batch.Single?.Request.Hash ?? 0);
        // Usually the grain is as the batch saw it and the call is new, which leaves nothing to report.
        if (read.Version != batch.Seen || read.Stored is not null) _report = new CommitReport { Read = read };
    }

    protected override void Complete(Failure? failure, Exception? error, bool mayRunInline)
    {
        batch.Single?.Condition = Condition;
        if (error is not null) pipeline.Fail(batch, error);
        else pipeline.Report(batch, failure is null ? _report : new CommitReport { Failure = failure }, mayRunInline);
    }
}
