using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Execution;

/// <summary>The result of committing or confirming a batch in the partition's log. It is empty if the batch needed neither.</summary>
sealed record CommitReport
{
    public static readonly CommitReport Empty = new();

    /// <summary>Why the log could not be written or read.</summary>
    public Failure? Failure { get; init; }

    /// <summary>How the batch's entry was applied, and its version.</summary>
    public (CommandReply Reply, ulong Index)? Applied { get; init; }

    /// <summary>The result of the linearizable read that confirms a batch without changes.</summary>
    public GrainVersionRead? Read { get; init; }

    public static CommitReport Of((GrainVersionRead Value, Failure? Failure) read) =>
        new() { Failure = read.Failure, Read = read.Failure is null ? read.Value : null };

    /// <summary>A batch without changes fails as its commit would if a call is not new.</summary>
    public static CommitReport Of((BatchRead? Value, Failure? Failure) read) => read is ({ } found, null) && !found.AreNew.Contains(false)
        ? new CommitReport { Read = found.Grain }
        : new CommitReport { Failure = read.Failure ?? Keyspace.BatchedCalls.Conflict() };

    public static CommitReport Of((CommandReply? Reply, Failure? Failure, ulong Index) commit) => commit.Reply is { Failure: null }
        ? new CommitReport { Applied = (commit.Reply, commit.Index) }
        : new CommitReport { Failure = commit.Reply?.Failure ?? commit.Failure };
}
