using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The JSON of one member, which is undefined if the object lacks it.</summary>
/// <param name="Json">The value.</param>
/// <param name="Notes">Its notes.</param>
/// <param name="Codec">The codec that has written it, or null for that of the member.</param>
readonly record struct MemberJson(JsonElement Json, JsonElement Notes = default, Codec? Codec = null)
{
    public bool Exists => Json.ValueKind != JsonValueKind.Undefined || Notes.ValueKind != JsonValueKind.Undefined;

    public static MemberJson In(JsonElement owner, string? name)
    {
        if (name is null) return default;
        owner.TryGetProperty(name, out var json);
        owner.TryGetProperty(name + Metadata.NotesSuffix, out var notes);
        return new(json, notes);
    }
}

/// <summary>
/// Finds the stored value of a private field, whatever the getters were when it was written. The value stands under the field's own name, unless a
/// property returned it unchanged: that property then has the same name as the field, or a note that names the field.
/// </summary>
static class FieldLocations
{
    /// <param name="contract">The type.</param>
    /// <param name="member">The member that holds the field in this version.</param>
    /// <param name="owner">The stored object.</param>
    /// <param name="current">What the object has under the name of the member.</param>
    public static MemberJson Find(ObjectContract contract, StoredMember member, JsonElement owner, MemberJson current)
    {
        if (member.FieldName is not { } name) return current.Exists ? current : MemberJson.In(owner, member.FallbackName);
        if (name != member.Name && owner.TryGetProperty(name, out _)) return MemberJson.In(owner, name) with { Codec = member.FieldCodec };
        var isInPlace = current.Exists && !BelongsToAnother(contract, current, member);
        if (isInPlace && !member.NotesField) return current;
        if (PropertyNoting(owner, name) is { } noted) return In(contract, member, owner, noted);
        return isInPlace ? current : FindUnderOtherName(contract, member, owner);
    }

    static MemberJson FindUnderOtherName(ObjectContract contract, StoredMember member, JsonElement owner)
    {
        var aliases = member.Aliases.Select(alias => PropertyNoting(owner, alias) ?? alias);
        foreach (var other in aliases.Append(member.FallbackName))
        {
            var found = In(contract, member, owner, other);
            if (found.Exists && !BelongsToAnother(contract, found, member)) return found;
        }

        return default;
    }

    /// <summary>Returns a property as the value of a field. A getter that returned the field has applied the property's converter to it.</summary>
    public static MemberJson In(ObjectContract contract, StoredMember field, JsonElement owner, string? name)
    {
        var index = name is null ? ObjectContract.Unknown : contract.IndexOf(name);
        var property = index >= 0 ? contract.Members[index] : null;
        return MemberJson.In(owner, name) with { Codec = property?.Type == field.Type ? property.Codec : null };
    }

    /// <summary>Returns whether a value is that of another field. The value of a field that was renamed stays with its property.</summary>
    public static bool BelongsToAnother(ObjectContract contract, MemberJson stored, StoredMember member) =>
        MemberIn(contract, stored.Notes) is { } noted && noted != member;

    /// <summary>Removes the unknown properties that are read into a field, because they would become stale. Returns null if none remains.</summary>
    public static List<JsonProperty>? WithoutKnownFields(ObjectContract contract, List<JsonProperty> unknown)
    {
        var notes = unknown.Where(property => MemberIn(contract, property.Value) is not null).Select(property => property.Name).ToHashSet();
        if (notes.Count > 0) unknown.RemoveAll(property => notes.Contains(property.Name) || notes.Contains(property.Name + Metadata.NotesSuffix));
        return unknown.Count == 0 ? null : unknown;
    }

    /// <summary>Returns the name of the property whose note names a field, or null.</summary>
    public static string? PropertyNoting(JsonElement owner, string field)
    {
        foreach (var property in owner.EnumerateObject())
        {
            if (FieldIn(property.Value) == field && property.Name.EndsWith(Metadata.NotesSuffix, StringComparison.Ordinal))
                return property.Name[..^Metadata.NotesSuffix.Length];
        }

        return null;
    }

    static StoredMember? MemberIn(ObjectContract contract, JsonElement notes)
    {
        if (FieldIn(notes) is not { } noted) return null;
        foreach (var member in contract.Members)
            if (member.FieldName == noted) return member;
        return null;
    }

    static string? FieldIn(JsonElement notes)
    {
        if (notes.ValueKind != JsonValueKind.Object || !notes.TryGetProperty(""u8, out var own) || own.ValueKind != JsonValueKind.Object) return null;
        return own.TryGetProperty(Metadata.FieldNote, out var field) ? field.ToString() : null;
    }
}
