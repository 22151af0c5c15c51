using System.Reflection;
using System.Runtime.Loader;
using Google.Protobuf.Reflection;

namespace Proto.Remote;

/// <summary>Finds the types of messages in an application's assemblies.</summary>
static class ApplicationTypes
{
    static readonly string[] Libraries = ["System.", "Microsoft.", "Grpc.", "ActorCluster.", "netstandard.", "mscorlib."];

    /// <summary>Returns a type and the types in its assembly that derive from it, as far as they can have instances.</summary>
    public static IEnumerable<Type> WithSubtypes(Type type) =>
        (type.IsSealed || type.Assembly == typeof(object).Assembly ? [] : TypesOf(type.Assembly).Where(type.IsAssignableFrom)).Append(type)
            .Where(found => found is { IsAbstract: false, ContainsGenericParameters: false });

    /// <summary>Returns the usual classes behind a collection interface, such as an array and a list for <c>IReadOnlyList</c>.</summary>
    public static IEnumerable<Type> CollectionsFor(Type type)
    {
        Type[] collections = (type.IsInterface ? type.GenericTypeArguments : []) switch
        {
            [var item] => [item.MakeArrayType(), typeof(List<>).MakeGenericType(item), typeof(HashSet<>).MakeGenericType(item)],
            [var key, var value] => [typeof(Dictionary<,>).MakeGenericType(key, value)],
            _ => [],
        };
        return collections.Where(type.IsAssignableFrom);
    }

    /// <summary>
    /// Returns the well-known protobuf files, and those in the entry assembly, in the given ones and in all that these reference. The search does
    /// not enter .NET or ActorCluster itself.
    /// </summary>
    public static IEnumerable<FileDescriptor> ProtobufFiles(IEnumerable<Assembly> roots)
    {
        var protobuf = typeof(FileDescriptor).Assembly;
        var found = roots.Append(Assembly.GetEntryAssembly()).OfType<Assembly>().Append(protobuf).Distinct().ToList();
        for (var i = 0; i < found.Count; i++)
        {
            var (assembly, references) = (found[i], found[i].GetReferencedAssemblies());
            foreach (var reference in references.Where(reference => !IsLibrary(reference)))
            {
                if (Load(assembly, reference) is { } loaded && !found.Contains(loaded)) found.Add(loaded);
            }

            if (assembly != protobuf && !Array.Exists(references, reference => reference.Name == protobuf.GetName().Name)) continue;
            foreach (var file in TypesOf(assembly).Select(FileOf).OfType<FileDescriptor>()) yield return file;
        }
    }

    static bool IsLibrary(AssemblyName name) => Array.Exists(Libraries, prefix => $"{name.Name}.".StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>The protobuf compiler writes one static class for each file.</summary>
    static FileDescriptor? FileOf(Type type) =>
        type is { IsAbstract: true, IsSealed: true } && type.FullName!.EndsWith("Reflection", StringComparison.Ordinal)
            && type.GetProperty("Descriptor", BindingFlags.Public | BindingFlags.Static) is { } property
            && property.PropertyType == typeof(FileDescriptor)
            ? (FileDescriptor?)property.GetValue(null)
            : null;

    static Assembly? Load(Assembly from, AssemblyName name)
    {
        try
        {
            return (AssemblyLoadContext.GetLoadContext(from) ?? AssemblyLoadContext.Default).LoadFromAssemblyName(name);
        }
        catch (Exception e) when (e is IOException or BadImageFormatException)
        {
            return null; // An optional dependency that is not deployed has no messages that the application could handle.
        }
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
}
