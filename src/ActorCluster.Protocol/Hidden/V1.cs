// Applications do not need these generated types, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.V1;

[EditorBrowsable(EditorBrowsableState.Never)] public static partial class ApiReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class StreamReflection;
