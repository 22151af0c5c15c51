using ActorCluster.Protocol;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>A range of hashes, inclusive at both ends.</summary>
readonly record struct HashRange(ulong First, ulong Last)
{
    /// <summary>The whole hash space.</summary>
    public static readonly HashRange All = new(0, ulong.MaxValue);

    public bool IsAll => this == All;

    public bool Contains(ulong hash) => hash >= First && hash <= Last;

    /// <summary>Returns whether the hash of a key or a grain identity is in the range.</summary>
    public bool Contains(string key) => IsAll || Contains(StableHash.Of(key));

    /// <summary>Splits the range in two. The upper part starts at the given hash.</summary>
    public (HashRange Lower, HashRange Upper) DivideAt(ulong hash)
    {
        Invariant.Check(hash > First && hash <= Last, $"hash {hash} divides {this}");
        return (this with { Last = hash - 1 }, this with { First = hash });
    }

    public override string ToString() => $"{First:x16}…{Last:x16}";
}
