using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>While a backup is restored, partitions take snapshots, split and merge.</summary>
public sealed class HeldEffectsTests
{
    static readonly HashRange Lower = new(0, 99);
    static readonly HashRange Upper = new(100, ulong.MaxValue);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Partitions_derived_from_a_held_partition_wait_until_the_restore_has_ended(bool hasEnded)
    {
        var part = From([]);
        part.Import(new GrainStates { EffectsHeld = true }.ToByteString(), HashRange.All, default);
        part.Import((hasEnded ? new GrainStates { EffectsHeld = false } : new GrainStates()).ToByteString(), HashRange.All, default);

        Assert.Equal(!hasEnded, From(part.Capture()).AreEffectsHeld);
        Assert.Equal(!hasEnded, From(part.Unite([], part.Capture(), new Union(0, Lower, 1, Upper, new GroupId(2000)))).AreEffectsHeld);
        Assert.Equal(!hasEnded, From(part.Divide(new Division(0, Lower, Upper, new GroupId(2001)))).AreEffectsHeld);
        Assert.Equal(!hasEnded, From(part.Capture()).AreEffectsHeld);
    }

    static GrainStatePart From(IEnumerable<ByteString> chunks)
    {
        var part = new GrainStatePart();
        var restore = part.BeginRestore();
        foreach (var chunk in chunks) restore.Add(chunk);
        restore.Complete();
        return part;
    }
}
