// Applications do not need these generated types, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Raft;

[EditorBrowsable(EditorBrowsableState.Never)] public static partial class RaftSnapshotsReflection;
