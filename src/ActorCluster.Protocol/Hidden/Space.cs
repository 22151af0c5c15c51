// Only nodes exchange these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Space;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GetSpace;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class NodeSpace;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ReplicaSpace;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class SpaceReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class SpaceReports;
