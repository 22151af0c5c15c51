// Only nodes and the client library exchange or store these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Grains;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ConvertedState;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ConvertState;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ExpiryCommand;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GetLastFault;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class InspectGrain;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ReadCollection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class RepairCommand;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class RepairReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class RepairReply;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class RepairRequest;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ReplaceState;
