using System.Reflection;
using System.Runtime.CompilerServices;

namespace ActorCluster.Serialization;

/// <summary>Recognizes the members and types that the C# compiler generates. Their names are conventions, which no specification promises.</summary>
static class CompilerNames
{
    const string EnclosingInstance = "<>4__this";

    /// <summary>Returns whether a member or a type has a name that source code cannot declare.</summary>
    public static bool IsGenerated(MemberInfo member) => member.Name is ['<', ..];

    /// <summary>Returns whether a generated field stands for no property or parameter, as the cache of a lambda does.</summary>
    public static bool HasNoSourceName(FieldInfo field) => field.Name.StartsWith("<>", StringComparison.Ordinal);

    /// <summary>
    /// Returns the name of a field in the source code: that of the property or constructor parameter if the compiler generated the field.
    /// </summary>
    public static string SourceName(MemberInfo member) => IsGenerated(member) ? member.Name[1..member.Name.LastIndexOf('>')] : member.Name;

    /// <summary>
    /// Returns the name of a variable in the history of a workflow. It is shorter than the <see cref="SourceName"/> if a property explicitly
    /// implements a generic interface.
    /// </summary>
    public static string VariableName(FieldInfo field) =>
        IsGenerated(field) ? field.Name[1..field.Name.IndexOf('>', StringComparison.Ordinal)] : field.Name;

    public static bool IsBackingField(FieldInfo field, PropertyInfo property) => field.Name == $"<{property.Name}>k__BackingField";

    /// <summary>Returns whether a field holds a parameter of a primary constructor.</summary>
    public static bool IsCapturedParameter(FieldInfo field) => field.Name.EndsWith(">P", StringComparison.Ordinal);

    /// <summary>Returns whether a field links a closure to that of an enclosing scope, or to <c>this</c>.</summary>
    public static bool IsScope(FieldInfo field) => field.Name == EnclosingInstance || field.Name.StartsWith("CS$<>", StringComparison.Ordinal);

    /// <summary>Returns whether a field of an iterator holds the initial value of a parameter, or <c>this</c>.</summary>
    public static bool IsIteratorArgument(FieldInfo field) =>
        field.Name == EnclosingInstance || field.Name.StartsWith("<>3__", StringComparison.Ordinal);

    /// <summary>Returns the object that a closure has captured as <c>this</c>, or null.</summary>
    public static object? InstanceOf(object closure) => closure.GetType().GetField(EnclosingInstance)?.GetValue(closure);

    public static bool IsClosure(Type type) => IsGeneratedAs(type, "DisplayClass");

    public static bool IsAnonymous(Type type) => IsGeneratedAs(type, "AnonymousType");

    /// <summary>Returns whether a type is a read-only list that the compiler has generated for a collection expression.</summary>
    public static bool IsCollectionExpression(Type type) => type.Name.StartsWith("<>z__ReadOnly", StringComparison.Ordinal);

    public static bool IsRecord(Type type) => type.GetMethod("<Clone>$") is not null;

    static bool IsGeneratedAs(Type type, string part) =>
        type.IsDefined(typeof(CompilerGeneratedAttribute)) && type.Name.Contains(part, StringComparison.Ordinal);
}
