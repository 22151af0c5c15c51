// Applications do not need these generated types, so they are hidden from IntelliSense.
namespace ActorCluster.Protocol.Grains;

[EditorBrowsable(EditorBrowsableState.Never)] public static partial class DeadLettersReflection;
