// Only nodes and the client library exchange or store these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Backup;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ArchiveChain;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ArchiveLayer;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ArchiveMark;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ArchivePoint;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class BackupReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class CutReply;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class CutRequest;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ImportReply;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ImportRequest;
