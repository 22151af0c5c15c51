using Google.Protobuf;

namespace ActorCluster.Protocol;

partial class ReadCondition
{
    /// <summary>Gets the serialized message, which must not be modified afterward.</summary>
    public ByteString Bytes => field ??= this.ToByteString();
}
