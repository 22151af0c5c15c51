// Only nodes and the client library exchange or store these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Raft;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class AppendRequest;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class AppendResponse;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Entry;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GroupConfig;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Heartbeat;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class HeartbeatResponse;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class InstallSnapshot;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class LeftOut;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class LinkBatch;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class RaftMessage;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class RaftReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ReadIndexRequest;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ReadIndexResponse;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class SnapshotAnswer;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class SnapshotChunkResponse;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class SnapshotFileEntry;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class SnapshotFileList;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class SnapshotMeta;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class SnapshotOffer;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class StateHash;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class SupportPing;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class SupportResponse;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class SupportWithdrawal;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class TimeoutNow;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class VoteRequest;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class VoteResponse;
