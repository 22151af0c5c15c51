// Only nodes and the client library exchange or store these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Access;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class AccessCommand;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class AccessList;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class AccessReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class AccessReply;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class AccessRequest;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class AccessState;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class CreateToken;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Noted;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class RevokeToken;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class RotateToken;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class TellAccess;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class TokenUse;
