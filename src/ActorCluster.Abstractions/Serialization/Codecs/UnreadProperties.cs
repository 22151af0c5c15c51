using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>Finds the properties of a message whose values this version of a type would drop.</summary>
static class UnreadProperties
{
    /// <summary>Describes the first such property, or returns null.</summary>
    public static string? Describe(ObjectContract contract, List<JsonProperty> unknown)
    {
        // The application cannot declare a property that a library has removed.
        var isTolerant = contract.ExtensionData is not null || contract.IsOpaque || LibraryContracts.Covers(contract.Type)
            || contract.Info?.UnmappedMemberHandling == JsonUnmappedMemberHandling.Skip;

        // Only the sender's version knows whether zero, false or an empty value means the same as no value.
        var index = isTolerant ? -1 : unknown.FindIndex(
            property => IsData(property) && property.Value.ValueKind != JsonValueKind.Null && !NamesField(contract, property.Name));
        return index < 0 ? null : $"{TypeNames.Display(contract.Type)} has no property '{GraphPath.Printable(unknown[index].Name)}'";
    }

    /// <summary>Returns whether a property is not metadata, and is neither empty nor the default of a type.</summary>
    public static bool HasValue(JsonProperty property) => IsData(property) && !IsDefault(property.Value);

    static bool IsData(JsonProperty property) => property.Name is not ['$', ..] && !property.Name.Contains('~', StringComparison.Ordinal);

    static bool IsDefault(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.GetPropertyCount() == 0,
        JsonValueKind.Array => value.GetArrayLength() == 0,
        JsonValueKind.Number => !value.GetRawText().AsSpan().ContainsAnyInRange('1', '9'),
        JsonValueKind.String => value.GetRawText()[1..^1] is "" or "00:00:00" or "0001-01-01" or "0001-01-01T00:00:00" or "0001-01-01T00:00:00+00:00"
            or "00000000-0000-0000-0000-000000000000",
        _ => value.ValueKind != JsonValueKind.True,
    };

    /// <summary>This version has the field, but excludes it.</summary>
    static bool NamesField(ObjectContract contract, string name) =>
        MemberDiscovery.FieldsOf(contract.Type).Except(MemberDiscovery.DataFields(contract.Type))
            .Any(field => MemberDiscovery.HiddenName(field) == name);
}
