using System.Reflection;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>Finds the members of an object that the reader would silently set to zero, although C# code must pass a value for them.</summary>
static class RequiredValues
{
    public static IEnumerable<StoredMember> MissingIn(JsonElement json, ObjectContract contract) => ParametersOf(contract)
        .Where(parameter => parameter is { Info.IsOptional: false, Member: { Type.IsValueType: true, OmitsDefault: false } })
        .Select(parameter => parameter.Member!)
        .Where(member => Nullable.GetUnderlyingType(member.Type) is null)
        .Where(member => !json.EnumerateObject().Any(property => Names(property, member, contract)));

    static IEnumerable<(ParameterInfo Info, StoredMember? Member)> ParametersOf(ObjectContract contract)
    {
        if (contract.Factory.Parameters is { Length: > 0 } bound)
            return contract.Factory.Constructor!.GetParameters().Select(info => (info, (StoredMember?)contract.Members[bound[info.Position]]));

        // The reader creates a struct without its constructor.
        return contract.Type.IsValueType && contract.Type.GetConstructors() is [var only]
            ? only.GetParameters().Select(info => (info, Array.Find(contract.Members, member => member.IsStored && Receives(member, info))))
            : [];
    }

    static bool Receives(StoredMember member, ParameterInfo parameter) =>
        member.Source is { } source && MemberDiscovery.Stem(source).Equals(parameter.Name, StringComparison.OrdinalIgnoreCase);

    /// <summary>A reference to another object stands for all members.</summary>
    static bool Names(JsonProperty property, StoredMember member, ObjectContract contract) =>
        property.Name == "$ref" || property.Name == member.FieldName || property.Name == member.FallbackName || property.Name == member.ExposedName
        || (contract.IndexOf(property.Name) is >= 0 and var index && contract.Members[index] == member);
}
