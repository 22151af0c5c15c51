using System.Collections;
using System.Reflection;
using System.Text.RegularExpressions;

namespace ActorCluster.Serialization;

/// <summary>Classifies types. The compiler diagnostics repeat these rules for symbols, and a test keeps the two in agreement.</summary>
static class TypeRules
{
    public const string ForeignTypeRemedy = "For a type of a library, call GrainJson.Register.";

    static readonly Type[] NeverData =
    [
        typeof(Delegate), typeof(MemberInfo), typeof(Stream), typeof(Exception), typeof(Random), typeof(Regex), typeof(nint), typeof(nuint),
    ];

    /// <summary>Returns whether a type is part of .NET. Such types are never resolved by a name from the input.</summary>
    public static bool IsFramework(Type type) => !type.IsArray && type.Namespace is { } name
        && (name == "System" || name.StartsWith("System.", StringComparison.Ordinal)
            || name.StartsWith("Microsoft.Extensions.", StringComparison.Ordinal));

    /// <summary>
    /// Returns why values of a type cannot be serialized without a custom converter, with the fix, or null if no such reason is known.
    /// </summary>
    public static string? WhyUnsupported(Type type)
    {
        if (type.IsAssignableTo(typeof(IGrain)) || type.IsAssignableTo(typeof(IGrainCaller)))
            return "it is bound to its process. To refer to a grain, declare it as one of the grain's own interfaces.";
        var isRuntimeObject = type.IsPointer || type.IsFunctionPointer || type.IsByRef || type.IsByRefLike
            || Array.Exists(NeverData, type.IsAssignableTo)
            || (IsThreading(type) && !type.IsEnum && !IsPlainData(type)) || Is(type, typeof(Lazy<>)) || Is(type, typeof(IAsyncEnumerable<>));
        return isRuntimeObject ? NotData(type) : null;
    }

    /// <summary>
    /// Returns whether a class of .NET only holds settings or figures: it has a default constructor, and all its properties are settable scalars.
    /// </summary>
    public static bool IsPlainData(Type type) => type is { IsClass: true, IsAbstract: false, IsGenericType: false }
        && type.GetConstructor([]) is not null && !type.IsAssignableTo(typeof(IDisposable))
        && type.GetProperties(BindingFlags.Instance | BindingFlags.Public) is { Length: > 0 } properties
        && Array.TrueForAll(properties, property => property.SetMethod?.IsPublic == true && IsPlainValue(property.PropertyType));

    public static bool IsThreading(Type type) => type.Namespace?.StartsWith("System.Threading", StringComparison.Ordinal) == true;

    public static string NotData(Type type) =>
        $"{TypeNames.Display(type)} is not serializable data. Use a type that holds the data, add a JsonConverter, or exclude it with [JsonIgnore]. "
        + ForeignTypeRemedy;

    /// <summary>Returns whether a type is a lock, a token or a regular expression, which <see cref="RebuiltFields"/> verifies.</summary>
    public static bool IsInfrastructure(Type type) => type.Namespace == "System.Threading" || type.IsAssignableTo(typeof(Regex));

    /// <summary>Returns whether a new instance of a type is as good as the old one.</summary>
    public static bool IsReplaceable(Type type) => Is(type, typeof(Lazy<>)) || type == typeof(Random);

    public static bool IsSet(Type type) => ArgumentsOf(type, typeof(ISet<>)) is not null || ArgumentsOf(type, typeof(IReadOnlySet<>)) is not null;

    public static bool IsUnordered(Type type) => IsSet(type) || type.IsAssignableTo(typeof(IDictionary));

    public static bool Is(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;

    /// <summary>Returns the type arguments with which a type implements a generic interface, or null.</summary>
    public static Type[]? ArgumentsOf(Type type, Type definition) =>
        (Is(type, definition) ? type : Array.Find(type.GetInterfaces(), i => Is(i, definition)))?.GetGenericArguments();

    /// <summary>Returns a type and its base types, without <see cref="object"/> and <see cref="ValueType"/>.</summary>
    public static IEnumerable<Type> Hierarchy(Type type)
    {
        for (var level = type; level is not null && level != typeof(object) && level != typeof(ValueType); level = level.BaseType) yield return level;
    }

    public static bool IsPlainValue(Type declared) => (Nullable.GetUnderlyingType(declared) ?? declared) is var type
        && (Type.GetTypeCode(type) != TypeCode.Object || type == typeof(TimeSpan) || type == typeof(DateTimeOffset) || type == typeof(Guid));
}
