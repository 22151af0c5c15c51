// Only nodes and the client library exchange or store these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Figures;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class FaultGroup;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GetStatistics;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GrainFault;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class KindReport;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class KindTotals;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class MethodReport;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class NodeStatistics;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class RankedGrain;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class RequestCounts;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class SurveyReport;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class StatisticsReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class UnbatchedGrain;
