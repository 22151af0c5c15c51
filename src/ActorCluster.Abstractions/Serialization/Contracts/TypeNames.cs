using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>
/// Names the application types that can occur in place of a declared type, and resolves those names. A name from the input only selects among the
/// application's own types that are assignable to the declared type; it never reaches the type loader.
/// </summary>
sealed class TypeNames(Type declared)
{
    /// <summary>Changes whenever the process loads an assembly.</summary>
    static int _loads;

    readonly ConcurrentDictionary<Type, string> _names = new();
    Candidates? _candidates;
    bool _hasLoadedDependents;

    static TypeNames() => AppDomain.CurrentDomain.AssemblyLoad += static (_, _) => Interlocked.Increment(ref _loads);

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
        var candidates = Loaded();
        if (!candidates.ByFullName.Contains(name)) candidates = Deployed();
        var matches = candidates.ByFullName.Contains(name) ? candidates.ByFullName[name] : candidates.ByShortName[ShortName(name)];
        return matches.ToArray() is [var only] ? only : null;
    }

    /// <summary>Returns the types that can occur in place of the declared type. It is the same list until the process loads an assembly.</summary>
    public IReadOnlyList<Type> All() => Deployed().Types;

    /// <summary>Returns whether the full name of an assembly is one of the framework's.</summary>
    public static bool IsFramework(string? assemblyName) => assemblyName is null
        || ((string[])["System.", "System,", "Microsoft.AspNetCore", "Microsoft.Extensions.", "Microsoft.CodeAnalysis"])
        .Any(prefix => assemblyName.StartsWith(prefix, StringComparison.Ordinal));

    Candidates Loaded()
    {
        var loads = Volatile.Read(ref _loads);
        return _candidates is { } known && known.Loads == loads ? known : _candidates = Scan(AppDomain.CurrentDomain.GetAssemblies(), loads);
    }

    Candidates Deployed()
    {
        // Every assembly depends on the framework, and loading all of them would cost too much.
        if (!_hasLoadedDependents && !TypeRules.IsFramework(declared)) DeployedAssemblies.OfProcess.LoadDependentsOf(declared.Assembly);
        _hasLoadedDependents = true;
        return Loaded();
    }

    Candidates Scan(Assembly[] assemblies, int loads)
    {
        var own = Array.FindAll(assemblies, assembly => !assembly.IsDynamic && !IsFramework(assembly.FullName));
        var types = (TypeRules.IsFramework(declared) ? own : WithDependents(declared.Assembly, own))
            .SelectMany(TypesOf)
            .Where(type => !TypeRules.IsFramework(type))
            .Union(LibraryContracts.Covers(declared) ? TypesOf(declared.Assembly) : [])
            .Where(type => !type.IsAbstract)
            .Select(type => type.IsGenericTypeDefinition ? Close(type) : type)
            .OfType<Type>()
            .Where(declared.IsAssignableFrom)
            .ToArray();
        return new(loads, types, types.ToLookup(FullName, StringComparer.Ordinal), types.ToLookup(type => type.Name, StringComparer.Ordinal));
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

    /// <summary>Returns an assembly, and those that reference it directly or through others.</summary>
    static Assembly[] WithDependents(Assembly home, Assembly[] loaded)
    {
        var dependents = loaded.SelectMany(assembly => assembly.GetReferencedAssemblies(), (assembly, reference) => (assembly, reference.Name))
            .ToLookup(edge => edge.Name, edge => edge.assembly);
        List<Assembly> found = [home];
        for (var i = 0; i < found.Count; i++) found.AddRange([.. dependents[found[i].GetName().Name].Except(found)]);
        return [.. found];
    }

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

    sealed record Candidates(int Loads, Type[] Types, ILookup<string, Type> ByFullName, ILookup<string, Type> ByShortName);
}
