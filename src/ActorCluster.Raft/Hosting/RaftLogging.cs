using ActorCluster.Protocol;
using ActorCluster.Raft.Checking;
using ActorCluster.Raft.Storage;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Raft;

static partial class RaftLogging
{
    /// <summary>The logger category of the message that is logged for each applied entry.</summary>
    public const string ApplyCategory = "ActorCluster.Raft.Apply";

    [LoggerMessage(Level = LogLevel.Debug, Message = "[apply] group={Group} index={Index} term={Term} kind={Kind}")]
    public static partial void Applied(ILogger logger, ulong group, ulong index, ulong term, string kind);

    [LoggerMessage(Message = "group {Group}: {Role} in term {Term}, leader {Leader}")]
    public static partial void LeadershipChanged(ILogger logger, LogLevel level, GroupId group, RaftRole role, ulong term, NodeUid leader);

    [LoggerMessage(Level = LogLevel.Debug, Message = "group {Group}: snapshot at index {Index}, {SizeBytes} bytes")]
    public static partial void SnapshotTaken(ILogger logger, GroupId group, ulong index, ulong sizeBytes);

    [LoggerMessage(
        Level = LogLevel.Debug,
        Message = "group {Group}: taking a snapshot after {Entries} entries to reduce the size of the node's log")]
    public static partial void SnapshotWanted(ILogger logger, GroupId group, long entries);

    [LoggerMessage(Level = LogLevel.Critical, Message = "group {Group}: REPLICAS HAVE DIVERGED: {Finding}")]
    public static partial void Diverged(ILogger logger, GroupId group, Divergence finding);

    [LoggerMessage(
        Level = LogLevel.Critical,
        Message = "group {Group}: an earlier check found that this replica's state differs from the majority's; "
            + "it serves no reads and does not lead until a check finds that the states match")]
    public static partial void StillDiverged(ILogger logger, GroupId group);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "group {Group}: this replica had diverged, but its state matches the majority's again after entry {Index}")]
    public static partial void Healed(ILogger logger, GroupId group, ulong index);

    [LoggerMessage(Level = LogLevel.Information, Message = "group {Group}: installed the leader's snapshot at index {Index}")]
    public static partial void SnapshotInstalled(ILogger logger, GroupId group, ulong index);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "group {Group}: this replica is suspect and neither votes nor counts toward a quorum until a leader has repaired it: {Suspicion}")]
    public static partial void Suspect(ILogger logger, GroupId group, Suspicion suspicion);

    [LoggerMessage(Level = LogLevel.Information, Message = "group {Group}: this replica was moved away earlier, and votes again once it is current")]
    public static partial void Rejoining(ILogger logger, GroupId group);

    [LoggerMessage(Level = LogLevel.Information, Message = "group {Group}: this replica was repaired by {Leader} and is trusted again")]
    public static partial void Trusted(ILogger logger, GroupId group, NodeUid leader);

    [LoggerMessage(Level = LogLevel.Warning, Message = "group {Group}: not enough disk space for a snapshot")]
    public static partial void NoRoomForSnapshot(ILogger logger, Exception error, GroupId group);

    [LoggerMessage(Level = LogLevel.Critical, Message = "consensus on this node failed and the node must stop: {Where}")]
    public static partial void Failed(ILogger logger, Exception error, string where);
}
