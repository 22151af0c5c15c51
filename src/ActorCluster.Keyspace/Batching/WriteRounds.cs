using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Batching;

/// <summary>Commits the commands that are ready for a partition as one log entry.</summary>
sealed class WriteRounds(PartitionReplica replica) : RoundQueue<WriteRounds.Write>(replica.Starter)
{
    /// <summary>Each command is appended only in the term that it was queued in, because it may contain that leader's clock.</summary>
    protected override Task Send(List<Write> round)
    {
        var term = round[^1].Term;
        round.RemoveAll(write => !write.TrySendIn(term));
        if (round.Count == 0) return Task.CompletedTask;
        return replica.Group.ReplicateInTermAsync(SharedEntry.Of(round.ConvertAll(static write => write.Command)), term, CancellationToken.None);
    }

    protected override void Complete(List<Write> round, Task ended)
    {
        for (var i = 0; i < round.Count; i++)
        {
            if (ended is Task<ProposalResult> { IsCompletedSuccessfully: true } entry) round[i].Complete(replica.OutcomeOf(entry.Result, i));
            else round[i].Throw(ended.Exception?.InnerException ?? new TaskCanceledException(ended));
        }
    }

    public sealed class Write(PartitionReplica replica, ByteString command, ulong term, long? began, bool continuesInline)
        : QueuedRequest<(CommandReply? Reply, Failure? Failure, ulong Index)>(continuesInline)
    {
        public ByteString Command => command;

        public ulong Term => term;

        public bool TrySendIn(ulong current)
        {
            if (term != current) Complete((null, Failures.NotExecuted(ErrorCode.NotLeader, $"term {term} has ended"), 0));
            return TrySend();
        }

        protected override (CommandReply? Reply, Failure? Failure, ulong Index) Expired(bool wasSent) => wasSent
            ? (null, replica.NotCommitted(), 0)
            : (null, Failures.NotExecuted(ErrorCode.DeadlineExceeded, "the deadline passed before the proposal entered the log"), 0);

        protected override void Release() => replica.EndWrite(began);
    }
}
