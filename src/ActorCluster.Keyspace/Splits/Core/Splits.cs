using ActorCluster.Keyspace.Merging;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace.Splitting;

/// <summary>
/// Holds a partition's position in the keyspace and the initial state of a split-off partition. Part of the replicated state. Any thread may read its
/// properties.
/// </summary>
sealed class Splits
{
    OwnPlace _place = OwnPlace.Undivided;
    SplitOff? _carried;
    EndedPartition? _ended;
    bool _hasLeftovers;

    public OwnPlace Place => Volatile.Read(ref _place);

    /// <summary>The initial state of a split-off partition, while that partition may not have it yet.</summary>
    public SplitOff? Carried => Volatile.Read(ref _carried);

    /// <summary>The partition's final state, or null if it has not ended or a snapshot was just restored.</summary>
    public EndedPartition? Ended => Volatile.Read(ref _ended);

    /// <summary>Whether data that a split moved away is still stored. This is local to the node and not replicated.</summary>
    public bool HasLeftovers => Volatile.Read(ref _hasLeftovers);

    /// <summary>Whether the files of snapshots may include the leftovers. Only the applying thread may use it.</summary>
    public bool SharesFiles { get; set; }

    /// <summary>Returns the failure for a command on data that the partition no longer owns, or null.</summary>
    public Failure? Check(PartitionCommand command)
    {
        var range = _place.Range;
        if (range.IsAll) return null;
        var isHere = command.HasPlace ? range.Contains(command.Place) : command.OpCase switch
        {
            PartitionCommand.OpOneofCase.Put => range.Contains(command.Put.Key),
            PartitionCommand.OpOneofCase.Delete => range.Contains(command.Delete.Key),
            PartitionCommand.OpOneofCase.Add => range.Contains(command.Add.Key),
            PartitionCommand.OpOneofCase.Extend => range.Contains(command.Extend.Key),
            PartitionCommand.OpOneofCase.Lease => range.Contains(LeaseIds.HomeHash),
            PartitionCommand.OpOneofCase.Import => range.Contains(command.Import.FirstHash) && range.Contains(command.Import.LastHash),
            _ => true,
        };
        return isHere ? null : Gone();
    }

    /// <summary>Creates the failure for a request on data that now belongs to another partition.</summary>
    public static Failure Gone() => Failures.NotExecuted(ErrorCode.WrongPartition, "the partition was split and has this key no more");

    /// <summary>Creates the failure for a request to a partition that a merge has ended. The merged partition will serve it soon.</summary>
    public static Failure HasEnded() =>
        Failures.NotExecuted(ErrorCode.NotLeader, "the partition is becoming one with its neighbour, and has no leader for a moment");

    /// <summary>Records a position that a merge, a restore or a forced recovery has changed.</summary>
    public void Move(OwnPlace place) => Volatile.Write(ref _place, place);

    /// <summary>Stores the partition's final state.</summary>
    public void Keep(EndedPartition ended) => Volatile.Write(ref _ended, ended);

    /// <summary>Records that the partition was split.</summary>
    public void Begin(OwnPlace place, SplitOff carried)
    {
        Volatile.Write(ref _carried, carried);
        Volatile.Write(ref _hasLeftovers, true);
        Volatile.Write(ref _place, place);
    }

    /// <summary>Drops the held initial state once the new partition has it.</summary>
    public void End(GroupId group)
    {
        if (_carried?.Group == group) Volatile.Write(ref _carried, null);
    }

    /// <summary>Records that no moved data remains.</summary>
    public void IsTidy() => Volatile.Write(ref _hasLeftovers, false);

    /// <summary>Replaces the state with that of a snapshot.</summary>
    public void Become(OwnPlace place, SplitOff? carried, bool hasLeftovers)
    {
        SharesFiles = hasLeftovers;
        Volatile.Write(ref _ended, null);
        Volatile.Write(ref _carried, carried);
        Volatile.Write(ref _hasLeftovers, hasLeftovers);
        Volatile.Write(ref _place, place);
    }
}
