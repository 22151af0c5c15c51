// Only nodes and the client library exchange or store these generated messages, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Links;

[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class LinkFrame;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class LinkGreeting;
[EditorBrowsable(EditorBrowsableState.Never)] public sealed partial class LinkMessage;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class LinksReflection;
[EditorBrowsable(EditorBrowsableState.Never)] public static partial class Nodes;
