using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>Decides whether the result of reading an object follows from its stored fields. Only such a type has a plan.</summary>
static class PlainObjects
{
    public static Plan? CreatePlan(ObjectContract contract, int levels, ObjectCodec? derived, JsonElement? label)
    {
        if (HasBehavior(contract) || !StoresAllDataFields(contract)) return null;
        var values = new Plan?[contract.Members.Length];
        foreach (var (index, member) in contract.Members.Index().Where(entry => entry.Item.IsStored))
        {
            values[index] = member.Codec.CreatePlan(member.Template, levels - 1);
            if (values[index] is null) return null;
        }

        var hasUnstored = MemberDiscovery.FieldsOf(contract.Type).Count() > MemberDiscovery.DataFields(contract.Type).Length;
        var dropsFields = hasUnstored || Array.Exists(values, value => value?.DropsFields == true);
        var checksArguments = !OnlyAssignsArguments(contract);

        // A computed property may read a field that a copy lacks, and a constructor may fill such a field, also in its arguments.
        if (dropsFields && (checksArguments || contract.Aliases is not null || values.Contains(null))) return null;
        if (checksArguments && Array.Exists(contract.Factory.Parameters, index => values[index] is null)) return null;

        // Such a constructor may derive an omitted member from its arguments.
        if (checksArguments && Array.Exists(contract.Members, member => member is { IsStored: true, IsOptional: true })) return null;

        var initializes = hasUnstored && contract.Factory is { Constructor: not null, Parameters: [] };
        var construction = checksArguments ? Construction.ChecksArguments : initializes ? Construction.Initializes : Construction.None;
        var parts = new PlainObject(contract, values, construction, hasUnstored) { Derived = derived, Levels = levels, Label = label };
        return Plan.Create(typeof(ObjectPlan<>), [contract.Type], parts);
    }

    static bool HasBehavior(ObjectContract contract) =>
        contract is not { IsOpaque: false, ExtensionData: null, StaticInstances: [], Subscribed: [], Caches: [], Events: [], Hash: null }
        || contract.Info is not { OnSerializing: null, OnSerialized: null, OnDeserializing: null, OnDeserialized: null }
        || !Array.TrueForAll(contract.Rebuilt, field => RebuiltFields.IsAlwaysRestored(field, contract.Factory.Prototype));

    static bool StoresAllDataFields(ObjectContract contract)
    {
        var type = contract.Type;
        if (type.IsExplicitLayout || type.IsDefined(typeof(InlineArrayAttribute)) || type.IsDefined(typeof(UnsafeValueTypeAttribute))) return false;
        var stored = Array.FindAll(contract.Members, member => member is not { Get: not null, Set: null, Field: null });
        var fields = MemberDiscovery.DataFields(type).ToList();
        return stored.Length == fields.Count
            && fields.TrueForAll(field => Array.Exists(stored, member => member.IsStored && Is(member, field)))
            && Array.TrueForAll(stored, member => member.IsUnconditional || member.IsOptional);
    }

    /// <summary>A constructor without bound parameters sees no value, and the reader overwrites all that it sets.</summary>
    static bool OnlyAssignsArguments(ObjectContract contract) => contract.Factory.Parameters.Length == 0
        || ConstructorCode.OnlyAssigns(contract.Factory.Constructor!, [.. contract.Members.Select(one => one.Field)], contract.Factory.Parameters);

    static bool Is(StoredMember member, FieldInfo field) => member.Field?.HasSameMetadataDefinitionAs(field) == true;
}
