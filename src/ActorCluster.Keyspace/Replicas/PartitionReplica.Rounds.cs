using ActorCluster.Keyspace.Batching;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

// The writes that share rounds of consensus. Any that cannot, or that must wait or be rejected, take the ordinary path.
sealed partial class PartitionReplica
{
    WriteRounds? _writes;

    /// <summary>The node's view of the cluster, or null if requests never share a round.</summary>
    internal KeyspaceState? Cluster { get; init; }

    /// <summary>Whether all callers resume inline, as they must in a simulation, which has one thread.</summary>
    internal bool IsSingleThreaded { get; init; }

    /// <summary>Starts the rounds of all partitions of the node on the thread pool, which a simulation does not use.</summary>
    internal RoundStarter? Starter => IsSingleThreaded ? null : Cluster?.Rounds;

    /// <summary>Proposes a command that may share its entry. It must not split, end, import into or capture the partition.</summary>
    /// <param name="command">The command.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <param name="clock">The reading of the clock that the command contains, if any.</param>
    /// <param name="continuesInline">Whether the caller's continuation is short and runs no application code.</param>
    internal ValueTask<(CommandReply? Reply, Failure? Failure, ulong Index)> ProposeSharedAsync(
        ByteString command, CancellationToken ct, ClockStamp clock = default, bool continuesInline = false)
    {
        var status = group.Status;
        var mayShare = command.Length <= KeyspaceLimits.SharedCommandBytes
            && status.Role == RaftRole.Leader && (clock.Term == 0 || clock.Term == status.Term);
        if (!mayShare || !_gate.TryEnter()) return ProposeStampedAsync(command, clock, ct);
        if (!TryAdmit(command.Length))
        {
            _gate.Leave();
            return new((null, TooMany(), 0));
        }

        var write = new WriteRounds.Write(this, command, status.Term, RequestMetrics.Begin(time), continuesInline || IsSingleThreaded);
        var result = write.WaitAsync(ct);
        (_writes ?? LazyInitializer.EnsureInitialized(ref _writes, () => new(this))).Add(write, status.Term, command.Length);
        return result;
    }
}
