using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace ActorCluster.Serialization;

/// <summary>
/// The instance fields that a property accessor uses, read from its IL. Reflection has no other link from a property to its fields.
/// </summary>
sealed class FieldUsage
{
    const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>The instructions of <c>return _field;</c>, including those of a debug build.</summary>
    static readonly OpCode[] Plumbing =
        [OpCodes.Nop, OpCodes.Ldarg_0, OpCodes.Ldfld, OpCodes.Stloc_0, OpCodes.Ldloc_0, OpCodes.Br_S, OpCodes.Br, OpCodes.Ret];

    readonly bool _computes;
    readonly int _usesOfThis;
    readonly int _accesses;

    /// <param name="accessor">The accessor, or null if the property has none.</param>
    /// <param name="fields">The instance fields of the type.</param>
    public FieldUsage(MethodInfo? accessor, IReadOnlyList<FieldInfo> fields)
    {
        if (accessor?.IsDefined(typeof(CompilerGeneratedAttribute)) == true && BackingFieldOf(accessor, fields) is { } backing)
        {
            (accessor.ReturnType == typeof(void) ? Assigned : Read).Add(backing);
            _accesses = 1;
            return;
        }

        var isDebug = DebugCode.IsUnoptimized(accessor);
        var compiled = MethodCode.Of(accessor);
        var instructions = isDebug ? DebugCode.WithoutAssertions(compiled) : compiled;
        HasDebugCode = instructions.Count < compiled.Count;
        foreach (var (index, instruction) in instructions.Index())
        {
            var code = instruction.Code;
            if (isDebug && DebugCode.MovesLocal(code))
            {
                HasDebugCode |= !Plumbing.Contains(code);
                continue;
            }

            if (code == OpCodes.Ldarg_0) _usesOfThis++;
            var member = code.OperandType == OperandType.InlineType ? null : instruction.Member;
            var field = member is FieldInfo ? fields.FirstOrDefault(member.HasSameMetadataDefinitionAs) : null;
            if (member?.Name == "AsReadOnly" && TypeRules.IsFramework(member.DeclaringType!)) IsReadOnlyView = true;
            else if (!Plumbing.Contains(code) || (code == OpCodes.Ldfld && field is null)) _computes = true;
            if (field is null) continue;
            _accesses++;
            if (code != OpCodes.Stfld) Read.Add(field);
            if (code == OpCodes.Stfld) Assigned.Add(field);
            if (code == OpCodes.Stfld && instructions[index - 1].Argument == 1) TakesArgument = field;
            if (code == OpCodes.Ldflda) Referenced.Add(field);
        }
    }

    public HashSet<FieldInfo> Read { get; } = [];

    public HashSet<FieldInfo> Assigned { get; } = [];

    /// <summary>Gets the fields whose address is taken, as in <c>SetProperty(ref _name, value)</c>.</summary>
    public HashSet<FieldInfo> Referenced { get; } = [];

    /// <summary>Gets whether the accessor has an assertion or a variable of its own, which a Release build would lack.</summary>
    public bool HasDebugCode { get; }

    /// <summary>Gets whether the accessor calls <c>AsReadOnly</c>.</summary>
    public bool IsReadOnlyView { get; }

    /// <summary>Gets the field to which a setter assigns its value unchanged, or null.</summary>
    public FieldInfo? TakesArgument { get; }

    /// <summary>Gets the field that a getter returns unchanged or as a read-only view, or null.</summary>
    public FieldInfo? Returned => !_computes && _accesses == 1 ? Read.SingleOrDefault() : null;

    /// <summary>Gets the only field that a getter assigns, if that field can be null and the getter also reads it.</summary>
    public FieldInfo? Filled => Assigned.Count == 1 && Assigned.Single() is var filled && Read.Contains(filled)
        && (!filled.FieldType.IsValueType || Nullable.GetUnderlyingType(filled.FieldType) is not null)
            ? filled
            : null;

    /// <summary>
    /// Gets the field in which a getter caches a value that it computes from other members, as in <c>_total ??= Lines.Sum()</c>, or null.
    /// </summary>
    public FieldInfo? Cache => Read.Count > 1 || _usesOfThis > _accesses ? Filled : null;

    /// <summary>Returns the field that the compiler has generated for a property, or null.</summary>
    public static FieldInfo? BackingFieldOf(PropertyInfo property, IEnumerable<FieldInfo> fields) =>
        fields.FirstOrDefault(field => field.DeclaringType == property.DeclaringType && CompilerNames.IsBackingField(field, property));

    /// <summary>Returns whether code other than a getter assigns a private field a value. Assigning null only invalidates a cache.</summary>
    public static bool IsAssignedOutside(MethodInfo getter, FieldInfo field) => MethodsOf(field.DeclaringType!).Any(method =>
        !method.HasSameMetadataDefinitionAs(getter) && !IsCopyConstructor(method) && Assigns(method, field));

    /// <summary>Returns whether code other than a property, the constructors and the equality of a record uses a private field.</summary>
    public static bool IsUsedOutside(PropertyInfo property, FieldInfo field) => MethodsOf(field.DeclaringType!)
        .Where(method => !method.IsConstructor && method.Name is not (nameof(Equals) or nameof(GetHashCode)))
        .Where(method => !Array.Exists(property.GetAccessors(nonPublic: true), method.HasSameMetadataDefinitionAs))
        .Any(method => Assigns(method, field) || Reads(method, field));

    /// <summary>Returns the methods that read a private field.</summary>
    public static IEnumerable<MethodBase> ReadersOf(FieldInfo field) => MethodsOf(field.DeclaringType!).Where(method => Reads(method, field));

    static bool Reads(MethodBase method, FieldInfo field) => MethodCode.Of(method).Exists(
        read => (read.Code == OpCodes.Ldfld || read.Code == OpCodes.Ldflda) && field.HasSameMetadataDefinitionAs(read.Member!));

    static FieldInfo? BackingFieldOf(MethodInfo accessor, IEnumerable<FieldInfo> fields)
    {
        var property = Array.Find(
            accessor.DeclaringType!.GetProperties(Declared),
            candidate => Array.Exists(candidate.GetAccessors(nonPublic: true), accessor.HasSameMetadataDefinitionAs));
        return property is null ? null : BackingFieldOf(property, fields);
    }

    static bool IsCopyConstructor(MethodBase method) =>
        method.IsConstructor && method.GetParameters() is [var only] && only.ParameterType == method.DeclaringType;

    /// <summary>Nested types contain the code of lambdas, iterators and asynchronous methods.</summary>
    static IEnumerable<MethodBase> MethodsOf(Type type) => type.GetMembers(Declared).OfType<MethodBase>()
        .Concat(type.GetNestedTypes(BindingFlags.Public | BindingFlags.NonPublic).SelectMany(MethodsOf));

    static bool Assigns(MethodBase method, FieldInfo field)
    {
        var previous = OpCodes.Nop;
        foreach (var instruction in MethodCode.Of(method))
        {
            if (instruction.Code == OpCodes.Stfld && previous != OpCodes.Ldnull && field.HasSameMetadataDefinitionAs(instruction.Member!))
                return true;
            previous = instruction.Code;
        }

        return false;
    }
}
