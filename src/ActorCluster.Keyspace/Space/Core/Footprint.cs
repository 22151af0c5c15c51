namespace ActorCluster.Keyspace.Space;

/// <summary>The bytes that some data occupies in memory and on disk.</summary>
readonly record struct Footprint(long Memory, long Disk)
{
    public static Footprint operator +(Footprint a, Footprint b) => new(a.Memory + b.Memory, a.Disk + b.Disk);

    /// <summary>Subtracts without going below zero, because both sides are often estimates.</summary>
    public static Footprint operator -(Footprint a, Footprint b) => new(Math.Max(0, a.Memory - b.Memory), Math.Max(0, a.Disk - b.Disk));
}
