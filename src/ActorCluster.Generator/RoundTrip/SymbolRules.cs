using ActorCluster.Generator.Interfaces;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.RoundTrip;

/// <summary>Classifies type symbols as the serializer classifies types at run time. A test keeps the two in agreement.</summary>
static class SymbolRules
{
    static readonly string[] NeverData =
    [
        "System.Delegate", "System.Reflection.MemberInfo", "System.IO.Stream", "System.Exception", "System.Random",
        "System.Text.RegularExpressions.Regex", "System.IntPtr", "System.UIntPtr", "System.Lazy",
    ];

    /// <summary>The framework classes that have a converter or a surrogate.</summary>
    static readonly string[] Scalars =
    [
        "System.String", "System.Uri", "System.Version", "System.Text.StringBuilder", "System.Net.IPAddress", "System.Net.IPEndPoint",
        "System.Globalization.CultureInfo", "System.TimeZoneInfo", "System.Collections.BitArray", "System.Text.Json.JsonDocument",
        "System.Text.Json.Nodes.JsonNode", "Google.Protobuf.ByteString", "Google.Protobuf.IMessage",
    ];

    /// <summary>Returns the full name of a type without its type arguments.</summary>
    public static string NameOf(ITypeSymbol? type) => type is null ? "." : SymbolNames.Of(type);

    public static bool IsFramework(ITypeSymbol type) => NameOf(type) is var name
        && (name.StartsWith("System.", StringComparison.Ordinal) || name.StartsWith("Microsoft.Extensions.", StringComparison.Ordinal));

    public static bool IsScalar(ITypeSymbol type) => type.TypeKind == TypeKind.Enum || Array.Exists(Scalars, name => IsAssignableTo(type, name));

    /// <summary>Returns whether one of Microsoft's libraries has declared the JSON of a class with attributes.</summary>
    public static bool HasLibraryContract(ITypeSymbol type) => NameOf(type).StartsWith("Microsoft.", StringComparison.Ordinal)
        && type.DeclaringSyntaxReferences.IsEmpty
        && Hierarchy(type).SelectMany(level => level.GetMembers().Add(level)).Any(member => JsonAttribute(member, "Json") is not null);

    /// <summary>Returns the cases of a C# union, or none for any other type.</summary>
    public static List<ITypeSymbol> CasesOf(ITypeSymbol type)
    {
        var isUnion = type.GetAttributes().Any(attribute => NameOf(attribute.AttributeClass) == "System.Runtime.CompilerServices.UnionAttribute")
            || IsAssignableTo(type, "System.Runtime.CompilerServices.IUnion");
        var constructors = isUnion && type is INamedTypeSymbol union ? union.InstanceConstructors : [];
        return [.. constructors.Where(constructor => constructor.Parameters.Length == 1).Select(constructor => constructor.Parameters[0].Type)];
    }

    /// <summary>Returns whether a member of this type is never stored and needs no warning: a lock or a regular expression.</summary>
    public static bool IsRebuilt(ITypeSymbol type) => SymbolNames.NamespaceOf(type) == "System.Threading"
        || IsAssignableTo(type, "System.Text.RegularExpressions.Regex")
        || (NameOf(type) == "System.Lazy" && type is INamedTypeSymbol { Arity: 1 } lazy && IsRebuilt(lazy.TypeArguments[0]));

    public static bool IsUntyped(ITypeSymbol type) => type.TypeKind == TypeKind.Dynamic
        || type.SpecialType is SpecialType.System_Object or SpecialType.System_ValueType or SpecialType.System_Enum
        || (type.TypeKind == TypeKind.Interface && IsFramework(type) && !IsEnumerable(type));

    public static bool IsEnumerable(ITypeSymbol type) => IsAssignableTo(type, "System.Collections.IEnumerable");

    /// <summary>Returns whether an application's class is stored as its elements.</summary>
    public static bool IsCustomCollection(INamedTypeSymbol type) => HasDefaultConstructor(type)
        && Array.Exists(["ICollection", "Stack", "Queue"], name => IsAssignableTo(type, "System.Collections.Generic." + name));

    /// <summary>Returns why values of a type cannot be serialized, with the fix, or null.</summary>
    public static string? WhyUnsupported(ITypeSymbol type)
    {
        if (InterfaceReader.IsGrainInterface(type)) return null;
        if (IsAssignableTo(type, "ActorCluster.IGrain") || IsAssignableTo(type, "ActorCluster.IGrainCaller"))
            return "it is bound to its process. To refer to a grain, declare it as one of the grain's own interfaces.";
        var name = NameOf(type);
        var isRuntimeObject = type.TypeKind is TypeKind.Pointer or TypeKind.FunctionPointer or TypeKind.Delegate || type.IsRefLikeType
            || Array.Exists(NeverData, other => IsAssignableTo(type, other))
            || (name.StartsWith("System.Threading.", StringComparison.Ordinal) && type.TypeKind != TypeKind.Enum && !IsPlainData(type))
            || name is "System.Collections.Generic.IAsyncEnumerable" or "System.Linq.ILookup" or "System.Linq.IGrouping"
                or "System.Linq.IOrderedEnumerable" or "System.Linq.IQueryable"
            || (type is INamedTypeSymbol { TypeKind: TypeKind.Class } named && IsFramework(type) && !IsScalar(type) && !IsUntyped(type)
                && !IsEnumerable(type) && name != "System.Tuple" && !HasDefaultConstructor(named));
        return isRuntimeObject
            ? $"{type.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat)} is not serializable data. "
                + "Use a type that holds the data, add a JsonConverter, or exclude it with [JsonIgnore]."
            : null;
    }

    public static bool IsAssignableTo(ITypeSymbol type, string name)
    {
        for (var level = type as INamedTypeSymbol; level is not null; level = level.BaseType)
            if (IsNamed(level, name)) return true;
        foreach (var contract in type.AllInterfaces)
            if (IsNamed(contract, name)) return true;
        return false;
    }

    public static IEnumerable<INamedTypeSymbol> Hierarchy(ITypeSymbol? type)
    {
        for (var level = type as INamedTypeSymbol; level is not null; level = level.BaseType) yield return level;
    }

    /// <summary>Returns the attribute of System.Text.Json with a name, or one that derives from it.</summary>
    public static AttributeData? JsonAttribute(ISymbol symbol, string name) => symbol.GetAttributes()
        .FirstOrDefault(attribute => attribute.AttributeClass is { } type && IsAssignableTo(type, $"System.Text.Json.Serialization.{name}Attribute"));

    public static bool IsIgnored(ISymbol member) =>
        (JsonAttribute(member, "JsonIgnore") is { } ignore && ignore.NamedArguments.All(condition => condition.Value.Value is 1)) // Always
        || member.GetAttributes().Any(attribute => NameOf(attribute.AttributeClass) == "System.NonSerializedAttribute");

    /// <summary>Returns whether a class has a default constructor, and only properties that are settable scalars.</summary>
    static bool IsPlainData(ITypeSymbol type)
    {
        if (type is not INamedTypeSymbol { TypeKind: TypeKind.Class, IsGenericType: false } named) return false;
        var properties = Hierarchy(type).SelectMany(level => level.GetMembers()).OfType<IPropertySymbol>()
            .Where(property => property is { IsStatic: false, DeclaredAccessibility: Accessibility.Public }).ToList();
        return HasDefaultConstructor(named) && !IsAssignableTo(type, "System.IDisposable") && properties.Count > 0
            && properties.TrueForAll(property => property.SetMethod?.DeclaredAccessibility == Accessibility.Public && IsPlainValue(property.Type));
    }

    static bool IsPlainValue(ITypeSymbol type) => type is INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } nullable
        ? IsPlainValue(nullable.TypeArguments[0])
        : type.TypeKind == TypeKind.Enum || type.SpecialType is >= SpecialType.System_Boolean and <= SpecialType.System_String
            || NameOf(type) is "System.DateTime" or "System.TimeSpan" or "System.DateTimeOffset" or "System.Guid";

    static bool IsNamed(ITypeSymbol type, string name) => name.EndsWith(type.Name, StringComparison.Ordinal) && NameOf(type) == name;

    static bool HasDefaultConstructor(INamedTypeSymbol type) =>
        !type.IsAbstract && type.InstanceConstructors.Any(c => c.Parameters.IsEmpty && c.DeclaredAccessibility == Accessibility.Public);
}
