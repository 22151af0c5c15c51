using System.Reflection;
using System.Reflection.Emit;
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
        || contract.Info is not { OnSerializing: null, OnSerialized: null, OnDeserializing: null, OnDeserialized: null };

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

    /// <summary>
    /// Returns whether the constructor stores each argument in its member's field, and otherwise only runs initializers. It then neither rejects
    /// nor changes a value. A constructor without bound parameters sees no value, and the reader overwrites all that it sets.
    /// </summary>
    static bool OnlyAssignsArguments(ObjectContract contract)
    {
        if (contract.Factory.Parameters.Length == 0) return true;
        var code = Instructions.Of(contract.Factory.Constructor).Where(instruction => instruction.Code != OpCodes.Nop).ToList();
        foreach (var (position, index) in contract.Factory.Parameters.Index())
        {
            var member = contract.Members[index];
            var at = code.FindIndex(instruction => instruction.Argument == position + 1);
            if (at < 1 || code[at - 1].Argument != 0 || !Assigns(code[at + 1], member)) return false;
            code.RemoveRange(at - 1, 3);
            if (code.Exists(instruction => Assigns(instruction, member))) return false;
        }

        // Each remaining use of "this" must be the target of an initializer or of the constructor of object.
        var targets = code.Count(instruction =>
            Array.Exists(contract.Members, member => Assigns(instruction, member))
            || (instruction.Code == OpCodes.Call && instruction.Member is ConstructorInfo called && called.DeclaringType == typeof(object)));
        return code.Count(instruction => instruction.Argument == 0) == targets
            && !code.Exists(instruction => instruction.Argument > 0 || instruction.Code.FlowControl is FlowControl.Cond_Branch or FlowControl.Throw);
    }

    static bool Assigns(Instruction instruction, StoredMember member) =>
        instruction.Code == OpCodes.Stfld && instruction.Member is FieldInfo field && Is(member, field);

    static bool Is(StoredMember member, FieldInfo field) => member.Field?.HasSameMetadataDefinitionAs(field) == true;
}
