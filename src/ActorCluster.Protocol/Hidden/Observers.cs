// Only nodes and the client library exchange these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Grains;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ObserverBatch;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ObserverNotification;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ObserverPoll;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class ObserversReflection;
