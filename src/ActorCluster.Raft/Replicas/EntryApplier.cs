using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Actors;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Raft.Replicas;

/// <summary>
/// Applies committed entries to the state machine in order. Buffers entries while a snapshot is being restored, because no entry may be applied
/// before the snapshot that precedes it.
/// </summary>
sealed class EntryApplier(
    RaftOptions options,
    RaftNode core,
    IStateMachine stateMachine,
    SnapshotGrowth growth,
    SnapshotWork snapshots,
    Proposals proposals,
    ReplicaCheck check,
    ILogger logger)
{
    readonly List<Entry> _heldBack = [];
    long _heldBackBytes;

    /// <summary>Gets the number of entries applied since the actor was created.</summary>
    public ulong Count { get; private set; }

    public bool HoldsBackTooMuch => _heldBackBytes > options.MaxUncommittedBytes;

    public void Take(IReadOnlyList<Entry> committed)
    {
        if (!snapshots.IsRestoring)
        {
            Apply(committed);
            return;
        }

        _heldBack.AddRange(committed);
        foreach (var entry in committed) _heldBackBytes += entry.Payload.Length;
    }

    /// <summary>Applies the buffered entries after the snapshot has been restored.</summary>
    public void GoOn()
    {
        Apply(_heldBack);
        _heldBack.Clear();
        _heldBackBytes = 0;
    }

    void Apply(IReadOnlyList<Entry> entries)
    {
        if (entries.Count == 0) return;
        var logs = logger.IsEnabled(LogLevel.Debug);
        foreach (var entry in entries)
        {
            var value = stateMachine.Apply(entry);
            growth.Add(entry, (value as IBatchResult)?.Commands ?? 1);
            if (logs) RaftLogging.Applied(logger, core.Group.Value, entry.Index, entry.Term, entry.Kind.ToString());
            proposals.EndAt(entry, value);
            check.Applied(entry);
        }

        Count += (ulong)entries.Count;
        var applied = entries[^1].Index;
        Invariant.Check(
            stateMachine.AppliedIndex == applied,
            $"the state machine is at index {stateMachine.AppliedIndex} after applying entry {applied}");
        core.Applied(applied);
    }
}
