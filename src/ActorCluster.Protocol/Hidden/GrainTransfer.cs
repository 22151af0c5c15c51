// Only nodes and the client library exchange or store these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Grains;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ExportPage;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ExportPart;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class GrainTransferReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ImportBatch;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class ImportVerdict;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class Rewind;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class TransferCollection;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class TransferGrain;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class TransferItem;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class TransferReply;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class TransferRequest;
