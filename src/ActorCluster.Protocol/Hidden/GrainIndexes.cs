// Only nodes and the client library exchange or store these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Grains;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ComputeIndexValues;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ComputedIndexValues;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainIndexColumn;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainIndexCommand;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainIndexDefinition;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainIndexEnumMember;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainIndexScan;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainIndexStatus;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainIndexValue;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class StoredGrainIndex;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class UnindexedGrain;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class GrainIndexesReflection;
