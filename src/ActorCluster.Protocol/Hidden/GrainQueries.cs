// Only nodes and the client library exchange these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Grains;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class EvaluateStates;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class FoundGrain;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class GrainQueriesReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainQueryCursor;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainQueryReply;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainQueryRequest;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainQuerySlice;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainQuerySpec;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class StateCondition;
