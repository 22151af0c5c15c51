using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The note that names the field behind a getter. A plain value has no other note.</summary>
sealed class FieldNote(StoredMember member)
{
    readonly string _property = member.Name + Metadata.NotesSuffix;

    /// <summary>Returns whether a member's notes contain nothing else, so that reading its value does not need them.</summary>
    public static bool IsAlone(JsonElement notes) => notes.GetPropertyCount() == 1
        && notes.TryGetProperty("", out var own)
        && own.ValueKind == JsonValueKind.Object
        && own.GetPropertyCount() == 1
        && own.TryGetProperty(Metadata.FieldNote, out _);

    public void Write(Utf8JsonWriter json)
    {
        json.WriteStartObject(_property);
        json.WriteStartObject("");
        json.WriteString(Metadata.FieldNote, member.FieldName);
        json.WriteEndObject();
        json.WriteEndObject();
    }

    /// <summary>Moves past the note if there is one. Returns false if it says anything else.</summary>
    public bool TrySkip(ref Utf8JsonReader json) => !Skip(ref json, _property)
        || (json.Read() && Skip(ref json, "") && json.Read() && Skip(ref json, Metadata.FieldNote) && Skip(ref json, member.FieldName)
            && SkipEnd(ref json) && SkipEnd(ref json));

    static bool Skip(ref Utf8JsonReader json, string? text) =>
        json.TokenType is JsonTokenType.PropertyName or JsonTokenType.String && json.ValueTextEquals(text) && json.Read();

    static bool SkipEnd(ref Utf8JsonReader json) => json.TokenType == JsonTokenType.EndObject && json.Read();
}
