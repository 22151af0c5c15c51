using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorCluster.Grains.Turns;

/// <summary>Recognizes a protobuf message that has a field with the option <c>debug_redact</c>, at any depth.</summary>
static class RedactedValues<T>
{
    public static readonly bool HasField = typeof(T).IsAssignableTo(typeof(IMessage)) && typeof(T).GetConstructor([]) is { } constructor
        && IsIn(((IMessage)constructor.Invoke([])).Descriptor, []);

    static bool IsIn(MessageDescriptor message, HashSet<MessageDescriptor> seen) => seen.Add(message) && message.Fields.InDeclarationOrder()
        .Any(field => field.GetOptions()?.DebugRedact == true || (field.FieldType == FieldType.Message && IsIn(field.MessageType, seen)));
}
