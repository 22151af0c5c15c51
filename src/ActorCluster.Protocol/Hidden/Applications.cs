// Only nodes exchange these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Deployments;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ApplicationReply;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ApplicationRequest;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class ApplicationsReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class AttachApplication;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ChangeBuilds;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Heartbeat;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class RelayedNotification;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class RelayedNotifications;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class StorageTimeouts;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class StorageView;
