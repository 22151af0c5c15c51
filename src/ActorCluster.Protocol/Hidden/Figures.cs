// Only nodes and the client library exchange or store these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Figures;

[EditorBrowsable(EditorBrowsableState.Never)] public static partial class FiguresReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GetFigures;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GetGrainState;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainStateTold;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class KindFigures;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class NodeEvent;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class NodeFigures;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ReminderTold;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ReplicaFigures;
