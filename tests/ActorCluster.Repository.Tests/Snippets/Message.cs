// Stands in for a class that protoc generates.
using Google.Protobuf;
using Google.Protobuf.Reflection;

public abstract class Message<T> : IMessage<T> where T : Message<T>
{
    MessageDescriptor IMessage.Descriptor => throw new NotSupportedException();

    public int CalculateSize() => 0;

    public T Clone() => (T)this;

    public bool Equals(T? other) => ReferenceEquals(this, other);

    public void MergeFrom(T message)
    {
    }

    public void MergeFrom(CodedInputStream input)
    {
    }

    public void WriteTo(CodedOutputStream output)
    {
    }
}
