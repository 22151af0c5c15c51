using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace ActorCluster.Serialization;

/// <summary>
/// Proves from IL that initializers produce the same values at any time and on any node, so that those values need not be stored. Code that it does
/// not know counts as generating a value, which costs one commit.
/// </summary>
sealed class ConstantCode
{
    /// <summary>Bounds the time of one proof.</summary>
    const int MaxMethods = 500;

    static readonly string[] PureNamespaces =
    [
        "System.Collections", "System.Linq", "System.Numerics", "System.Text", "System.Runtime.CompilerServices", "Google.Protobuf",
    ];

    static readonly HashSet<string> PureTypes =
    [
        "ArgumentException", "ArgumentNullException", "ArgumentOutOfRangeException", "Array", "CollectionsMarshal", "Convert", "DateOnly", "DateTime",
        "DateTimeOffset", "Decimal", "Delegate", "Enum", "Guid", "IDisposable", "ImmutableCollectionsMarshal", "Interlocked", "Math", "MathF",
        "MemoryExtensions", "MemoryMarshal", "Nullable`1", "Object", "ReadOnlySpan`1", "Span`1", "String", "StringComparer", "TimeOnly", "TimeSpan",
        "Tuple", "Type", "Uri", "ValueTuple", "Version",
    ];

    /// <summary>The members of those types that depend on the clock, on randomness or on the process.</summary>
    static readonly HashSet<string> ImpureMembers = ["CreateVersion7", "GetHashCode", "NewGuid", "Shuffle", "get_Now", "get_Today", "get_UtcNow"];

    readonly Dictionary<MemberInfo, bool> _known = [];

    /// <summary>Returns the fields to which a constructor may give different values in different runs.</summary>
    public static GeneratedFields GeneratedBy(ConstructorInfo? constructor)
    {
        var generated = new List<FieldInfo>();
        var isSeparable = constructor is null || new ConstantCode().TryFindGenerated(constructor, generated);
        return new GeneratedFields(generated, MayBeAny: !isSeparable);
    }

    public static bool IsConstant(MethodBase method) => new ConstantCode().IsPure(method);

    /// <summary>Collects the fields whose initializers are not constant. Returns false if a generated value may reach any field.</summary>
    bool TryFindGenerated(ConstructorInfo constructor, List<FieldInfo> generated)
    {
        var type = constructor.DeclaringType!;
        if (IsLibrary(type)) return true;
        // Initializers precede the call of the base constructor, and each assigns one field. A struct has no such call.
        var isInBody = type.IsValueType && !constructor.IsStatic;
        var isConstant = true;
        foreach (var instruction in MethodCode.Of(constructor))
        {
            var code = instruction.Code;
            if (!isInBody && InitializedBy(instruction, constructor) is { } field)
            {
                if (!isConstant) generated.Add(field);
                isConstant = true;
            }
            else if (!isInBody && code == OpCodes.Call && instruction.Member is ConstructorInfo next && next.DeclaringType!.IsAssignableFrom(type))
            {
                if (!isConstant || !TryFindGenerated(next, generated)) return false;
                isInBody = true;
            }
            else
            {
                var mayCopyGenerated = isInBody && generated.Count > 0 && instruction.Argument == 0;
                isConstant &= !mayCopyGenerated && IsPure(instruction);
            }
        }

        return isConstant;
    }

    bool IsPure(Instruction instruction)
    {
        var code = instruction.Code;
        if (code == OpCodes.Calli) return false;
        if (code.OperandType is not (OperandType.InlineField or OperandType.InlineMethod)) return true;
        return instruction.Member switch
        {
            FieldInfo { IsStatic: true } field => Remember(field, () => IsConstant(field)),
            MethodBase method => (code == OpCodes.Call || !CanBeOverridden(method)) && IsPure(method),
            _ => true,
        };
    }

    bool IsPure(MethodBase method)
    {
        var type = method.DeclaringType!;
        if (!IsLibrary(type)) return Remember(method, () => MethodCode.All(method, IsPure));
        // A new Random or lock is harmless, because using it takes another call.
        if (method.IsConstructor || type.IsArray || method.Name == "get_InvariantCulture") return true;
        var isPureType = type.IsPrimitive || PureTypes.Contains(type.Name) || Array.Exists(PureNamespaces, name => IsIn(type, name));
        return isPureType && !ImpureMembers.Contains(method.Name);
    }

    bool IsConstant(FieldInfo field)
    {
        var type = field.DeclaringType!;
        // The compiler keeps delegates and the data of arrays in static fields.
        if (IsLibrary(type) || type.IsDefined(typeof(CompilerGeneratedAttribute))) return true;
        if (!field.IsInitOnly || CanChange(field)) return false;
        var generated = new List<FieldInfo>();
        return type.TypeInitializer is null
            || (TryFindGenerated(type.TypeInitializer, generated) && !generated.Exists(field.HasSameMetadataDefinitionAs));
    }

    static bool CanChange(FieldInfo field)
    {
        var declared = field.FieldType;
        if (IsLibrary(declared) || declared.IsValueType) return false;
        var actual = declared.IsAbstract && !field.DeclaringType!.ContainsGenericParameters ? field.GetValue(null)?.GetType() ?? declared : declared;
        return actual.IsAbstract || MemberDiscovery.FieldsOf(actual).Any(part => !part.IsInitOnly);
    }

    /// <summary>A member that is being checked counts as pure, so that recursion ends. Its other instructions decide.</summary>
    bool Remember(MemberInfo member, Func<bool> check)
    {
        if (_known.TryGetValue(member, out var isPure)) return isPure;
        if (_known.Count >= MaxMethods) return false;
        _known[member] = true;
        try
        {
            return _known[member] = check();
        }
        catch (Exception e) when (MethodCode.IsLoadFailure(e) || e is TargetInvocationException)
        {
            return _known[member] = false; // The code refers to an assembly that is not deployed, or a static initializer throws.
        }
    }

    /// <summary>Returns the field whose initializer ends with an instruction, or null. An initializer can also increment a static counter.</summary>
    static FieldInfo? InitializedBy(Instruction instruction, ConstructorInfo constructor)
    {
        if (instruction.Code != (constructor.IsStatic ? OpCodes.Stsfld : OpCodes.Stfld)) return null;
        var field = (FieldInfo)instruction.Member!;
        return field.DeclaringType == constructor.DeclaringType && (field.IsInitOnly || !field.IsStatic) ? field : null;
    }

    static bool CanBeOverridden(MethodBase method) =>
        method is { IsVirtual: true, IsFinal: false, DeclaringType: { IsSealed: false } type } && !IsLibrary(type);

    static bool IsLibrary(Type type) => type.IsArray || TypeRules.IsFramework(type) || IsIn(type, "Google.Protobuf");

    static bool IsIn(Type type, string prefix) => type.Namespace?.StartsWith(prefix, StringComparison.Ordinal) == true;
}

/// <summary>The fields whose initial values are not known to be constant.</summary>
/// <param name="ByInitializer">Those whose own initializer is not.</param>
/// <param name="MayBeAny">Whether the body of a constructor is not, which can assign any field.</param>
sealed record GeneratedFields(List<FieldInfo> ByInitializer, bool MayBeAny)
{
    public bool IsEmpty => !MayBeAny && ByInitializer.Count == 0;

    /// <summary>A member without a field of its own can show any field.</summary>
    public bool Includes(FieldInfo? field) => MayBeAny || HasInitializer(field);

    public bool HasInitializer(FieldInfo? field) => field is null ? ByInitializer.Count > 0 : ByInitializer.Exists(field.HasSameMetadataDefinitionAs);
}
