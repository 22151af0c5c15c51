// Applications do not need these generated types, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Admin;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class AdminFailure;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class AdminReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Drain;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GetGroups;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GetMembers;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GetNodeVitals;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GetPartitions;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GetQuarantine;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class LiftQuarantine;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class MembershipEvent;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Remove;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ResetPartitionTime;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Subscribe;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Subscribed;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Unsubscribe;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Where;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Why;
