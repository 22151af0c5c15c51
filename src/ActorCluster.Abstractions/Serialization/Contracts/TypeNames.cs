using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>
/// Names the application types that can occur in place of a declared type, and resolves those names. A name from the input only selects among the
/// loaded application types that are assignable to the declared type; it never reaches the type loader.
/// </summary>
sealed class TypeNames(Type declared)
{
    readonly ConcurrentDictionary<Type, string> _names = new();
    Candidates? _candidates;

    /// <summary>Returns a type's name as C# writes it, for messages.</summary>
    public static string Display(Type type) => type.IsGenericType
        ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(Display))}>"
        : type.IsArray ? $"{Display(type.GetElementType()!)}[{new string(',', type.GetArrayRank() - 1)}]" : type.Name;

    /// <summary>Returns the name to store.</summary>
    /// <exception cref="NotSupportedException">The name would not resolve to the type.</exception>
    public string NameOf(Type type)
    {
        if (_names.TryGetValue(type, out var name)) return name;
        name = FullName(type);
        return Find(name) == type ? _names[type] = name : throw new NotSupportedException(
            $"{Display(type)} cannot be identified by name among the types that derive from {Display(declared)}. "
            + $"Declare the member as {Display(type)}, or list that type with [JsonDerivedType] and a discriminator.");
    }

    /// <summary>Returns the type with a stored name. If its namespace or enclosing class has changed, the rest of the name must be unique.</summary>
    /// <exception cref="JsonException">This version of the application has no such type.</exception>
    public Type Resolve(string name) => Find(name) ?? throw Unknown(declared, name);

    public static JsonException Unknown(Type declared, string name)
    {
        var message =
            $"'{GraphPath.Printable(name, 200)}' does not identify a type that derives from {Display(declared)} in this version of the application.";
        return new JsonException(message, new NotDeployedException(message));
    }

    /// <summary>Returns the only type with a name, or null.</summary>
    public Type? Find(string name)
    {
        if (_candidates?.ByFullName[name].ToArray() is [var known]) return known;
        var assemblies = AppDomain.CurrentDomain.GetAssemblies();
        if (_candidates is not { } candidates || candidates.Assemblies != assemblies.Length) _candidates = candidates = Scan(assemblies);
        var matches = candidates.ByFullName.Contains(name) ? candidates.ByFullName[name] : candidates.ByShortName[ShortName(name)];
        return matches.ToArray() is [var only] ? only : null;
    }

    Candidates Scan(Assembly[] assemblies)
    {
        var home = declared.Assembly.GetName().Name;
        var types = assemblies
            .Where(
                assembly => !assembly.IsDynamic && (TypeRules.IsFramework(declared) ? !IsFramework(assembly) : DependsOn(assembly, home, assemblies)))
            .SelectMany(TypesOf)
            .Where(type => !TypeRules.IsFramework(type))
            .Union(LibraryContracts.Covers(declared) ? TypesOf(declared.Assembly) : [])
            .Where(type => !type.IsAbstract)
            .Select(type => type.IsGenericTypeDefinition ? Close(type) : type)
            .Where(declared.IsAssignableFrom)
            .ToArray();
        return new(
            assemblies.Length,
            types.ToLookup(type => FullName(type!), type => type!, StringComparer.Ordinal),
            types.ToLookup(type => type!.Name, type => type!, StringComparer.Ordinal));
    }

    /// <summary>Infers the arguments of a generic type from the declared type, as in <c>Ok&lt;T&gt; : Result&lt;T&gt;</c>.</summary>
    Type? Close(Type definition)
    {
        if (!declared.IsGenericType) return null;
        var open = TypeRules.Hierarchy(definition).Concat(definition.GetInterfaces())
            .FirstOrDefault(type => TypeRules.Is(type, declared.GetGenericTypeDefinition()))?.GetGenericArguments();
        if (open is null) return null;
        var positions = Array.ConvertAll(definition.GetGenericArguments(), parameter => Array.IndexOf(open, parameter));
        if (positions.Contains(-1)) return null;
        try
        {
            return definition.MakeGenericType(Array.ConvertAll(positions, position => declared.GetGenericArguments()[position]));
        }
        catch (ArgumentException)
        {
            return null; // The arguments violate a constraint, so no such type exists.
        }
    }

    /// <summary>Returns whether an assembly is the named one, or references it directly or through one other assembly.</summary>
    static bool DependsOn(Assembly assembly, string? name, Assembly[]? loaded) =>
        assembly.GetName().Name == name
            || (!IsFramework(assembly) && Array.Exists(assembly.GetReferencedAssemblies(), reference => reference.Name == name
            || (loaded is not null && !IsFramework(reference.Name)
                && Array.Exists(loaded, other => other.FullName == reference.FullName && DependsOn(other, name, null)))));

    static bool IsFramework(Assembly assembly) => IsFramework(assembly.FullName);

    static bool IsFramework(string? assemblyName) => assemblyName is null
        || ((string[])["System.", "System,", "Microsoft.AspNetCore", "Microsoft.Extensions.", "Microsoft.CodeAnalysis"])
        .Any(prefix => assemblyName.StartsWith(prefix, StringComparison.Ordinal));

    static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException e)
        {
            return e.Types.OfType<Type>();
        }
    }

    static string FullName(Type type) => (type.IsGenericType ? type.GetGenericTypeDefinition() : type).FullName!.Replace('+', '.');

    static string ShortName(string name) => name[(name.LastIndexOf('.') + 1)..];

    sealed record Candidates(int Assemblies, ILookup<string, Type> ByFullName, ILookup<string, Type> ByShortName);
}
