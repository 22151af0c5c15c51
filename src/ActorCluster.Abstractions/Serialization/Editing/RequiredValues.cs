using System.ComponentModel;
using System.Reflection;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>Finds the members of an object that the reader would silently set to zero or null, because neither JSON nor type has a value.</summary>
static class RequiredValues
{
    public static IEnumerable<StoredMember> MissingIn(CodecCatalog catalog, JsonElement json, ObjectContract contract)
    {
        var parameters = ParametersOf(contract).Where(parameter => parameter.Member is not null).ToList();
        var required = parameters.Where(parameter => !parameter.Info.IsOptional).Select(parameter => parameter.Member!).Where(IsMissing).ToList();
        // Zero is the initial value of a state's property, and the application cannot change the declarations of a library.
        var hasDefaults = catalog.Purpose == Purpose.State || contract.IsOpaque || LibraryContracts.Covers(contract.Type);
        var assignable = hasDefaults ? [] : contract.Members.Except(parameters.Select(parameter => parameter.Member!)).Where(IsAssignable);
        var references = required.Where(
            member => !hasDefaults && member is { Type.IsValueType: false, Nullability.ReadState: NullabilityState.NotNull });
        var values = assignable.Where(member => IsValue(member) && IsMissing(member));
        return required.Where(IsValue).Concat(LeftAtZero(catalog, json, contract, [.. values, .. references]));

        bool IsMissing(StoredMember member) => !member.OmitsDefault && member.Source?.IsDefined(typeof(DefaultValueAttribute)) != true
            && !json.EnumerateObject().Any(property => Names(property, member, contract));
    }

    static bool IsValue(StoredMember member) => member.Type.IsValueType && Nullable.GetUnderlyingType(member.Type) is null;

    static bool IsAssignable(StoredMember member) =>
        member is { IsStored: true, Source: PropertyInfo { SetMethod.IsPublic: true } or FieldInfo { IsPublic: true, IsInitOnly: false } };

    /// <summary>An initializer or a setter can derive a member from others, so only the object that is read shows whether it has a value.</summary>
    static List<StoredMember> LeftAtZero(CodecCatalog catalog, JsonElement json, ObjectContract contract, List<StoredMember> missing)
    {
        missing.RemoveAll(member => member.HasInitial && !Equals(member.Initial, CodecCatalog.DefaultOf(member.Type)));
        if (missing.Count == 0) return missing;
        try
        {
            var read = new GraphReader(catalog, null).ReadRoot(contract.Type, json, null)!;
            return missing.FindAll(member => member.IsDefaultIn(read));
        }
        catch (JsonException)
        {
            return missing; // The object is invalid, or refers to one that encloses it.
        }
    }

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
