using System.Globalization;

namespace ActorCluster.Protocol;

/// <summary>The id of a Raft group. It is never reused after the group is gone.</summary>
readonly record struct GroupId(ulong Value) : IComparable<GroupId>
{
    /// <summary>The coordinator group, which decides the membership and the partition map.</summary>
    public static readonly GroupId Coordinator = new(1);

    /// <summary>The first id for partition groups, which are numbered in the order in which the coordinator creates them.</summary>
    public const ulong FirstPartition = 1000;

    public int CompareTo(GroupId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value == 1 ? "coordinator" : Value.ToString(CultureInfo.InvariantCulture);
}
