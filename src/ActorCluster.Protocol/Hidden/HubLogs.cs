// Applications do not need these generated types, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Grains;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class HubLogAppend;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class HubLogEntry;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class HubLogPage;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class HubLogPosition;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class HubLogPost;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class HubLogRead;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class HubLogsReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class HubLogState;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class HubLogTrim;
