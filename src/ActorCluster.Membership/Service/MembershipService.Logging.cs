using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Membership.Actors;

public sealed partial class MembershipService
{
    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} belongs to cluster {ClusterId}")]
    partial void LogBelongs(string clusterId, string name);

    [LoggerMessage(Level = LogLevel.Information, Message = "Found cluster {ClusterId} at {Address}; requesting to join")]
    internal partial void LogClusterFound(string clusterId, string address);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Rejected: {Problem}")]
    internal partial void LogRefused(string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The join request through {Address} was rejected: {Problem}; retrying")]
    internal partial void LogJoinRefused(string address, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "This node was removed ({Reason}); rejoining as incarnation {Incarnation}")]
    internal partial void LogRemoved(string reason, ulong incarnation);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name}: {Previous} -> {Current} (incarnation {Incarnation}, view {View}): {Evidence}")]
    partial void LogState(string name, MemberState previous, MemberState current, ulong incarnation, ulong view, string evidence);

    [LoggerMessage(Level = LogLevel.Information, Message = "Decided: {Event}")]
    partial void LogDecided(MembershipEvent @event);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} is leaving: {Progress}")]
    partial void LogLeaves(string name, LeaveProgress progress);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} restarted: incarnation {Previous} -> {Incarnation}")]
    partial void LogRestarted(string name, ulong previous, ulong incarnation);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Node {Requested} has a conflict over {Address}: {Reason}")]
    partial void LogConflict(NodeUid requested, string address, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Refuted an observation of this node by {Observer}: {Evidence}")]
    partial void LogRefuted(string observer, string evidence);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Reporting this node as impaired to the other members: {Evidence}")]
    partial void LogStalled(string evidence);

    [LoggerMessage(Level = LogLevel.Information, Message = "This node's log is making progress again")]
    partial void LogResumed();

    [LoggerMessage(Level = LogLevel.Warning, Message = "Rejected: {Event}")]
    partial void LogOdd(MembershipEvent @event);

    [LoggerMessage(Level = LogLevel.Debug, Message = "{Event}")]
    partial void LogEvent(MembershipEvent @event);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Address} is in quarantine for {ForMs} ms: {Reason}")]
    partial void LogQuarantined(string address, long forMs, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Address} is no longer in quarantine: {Why}")]
    partial void LogQuarantineEnded(string address, string why);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "UDP probes are unavailable at {Host}:{Port}: other members may mistake a busy thread pool on this node for a crash")]
    partial void LogNoUdp(Exception? failure, string host, int port);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to announce the shutdown to the other members")]
    partial void LogNotAnnounced(Exception failure);

    [LoggerMessage(Level = LogLevel.Critical, Message = "Membership failed: the node must stop")]
    partial void LogFailed(Exception failure);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} is no longer a member: {Reason}")]
    partial void LogLeft(string name, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The leave started by the last shutdown is not canceled yet: {Reason}")]
    internal partial void LogLeaveNotCanceled(string reason);

    [LoggerMessage(Level = LogLevel.Debug, Message = "No node returned the result of the leave request ({Problem}); retrying")]
    partial void LogLeaveUnanswered(string problem);
}
