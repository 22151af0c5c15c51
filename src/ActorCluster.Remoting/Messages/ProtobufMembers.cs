using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Proto.Remote;

/// <summary>Makes the properties of a protobuf message, such as a <see cref="PID"/>, carry its value inside a JSON message.</summary>
static class ProtobufMembers
{
    /// <returns>Whether the type is a generated protobuf message.</returns>
    public static bool TryComplete(JsonTypeInfo type)
    {
        if (!type.Type.IsAssignableTo(typeof(IMessage))) return false;
        if (type.Type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static)?.GetValue(null) is not MessageDescriptor descriptor)
            return false;
        foreach (var field in descriptor.Fields.InDeclarationOrder())
        {
            if (type.Properties.FirstOrDefault(other => (other.AttributeProvider as MemberInfo)?.Name == field.PropertyName) is not { } member)
                continue;

            // The default value of an absent field would make it present, and would replace the case of its oneof.
            if (field.HasPresence) member.ShouldSerialize = (owner, _) => field.Accessor.HasValue((IMessage)owner);
            else if (field.IsRepeated) member.Set = (owner, items) => Fill(field.Accessor.GetValue((IMessage)owner), items);
        }

        return true;
    }

    static void Fill(object target, object? items)
    {
        if (items is IDictionary entries)
        {
            foreach (DictionaryEntry entry in entries) ((IDictionary)target)[entry.Key] = entry.Value;
        }
        else if (items is IList list)
        {
            foreach (var item in list) ((IList)target).Add(item);
        }
    }
}

/// <summary>Writes a <see cref="ByteString"/> as Base64. System.Text.Json cannot create one.</summary>
sealed class ByteStringJson : JsonConverter<ByteString>
{
    public override ByteString Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        UnsafeByteOperations.UnsafeWrap(reader.GetBytesFromBase64());

    public override void Write(Utf8JsonWriter writer, ByteString value, JsonSerializerOptions options) => writer.WriteBase64StringValue(value.Span);
}
