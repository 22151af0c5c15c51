// Applications do not need these generated types, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Deployments;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Advertisement;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ApplicationManifest;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ChooseHost;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class DeploymentReply;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class DeploymentRequest;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class DeploymentsReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class GetDeployment;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class KindManifest;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class MethodManifest;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class NamedCall;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class RemoveApplication;
