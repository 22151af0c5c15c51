using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.Loader;

namespace ActorCluster.Serialization;

/// <summary>
/// The assemblies that are deployed with an application. .NET loads one only when code first uses it, so a node that has never created a value of a
/// derived type may not have loaded that type. This class is thread-safe.
/// </summary>
/// <param name="paths">The files. They come from the application's own list of dependencies, and never from input.</param>
sealed class DeployedAssemblies(IEnumerable<string> paths)
{
    /// <summary>The files by the names of the assemblies that they reference.</summary>
    readonly Lazy<ILookup<string, string>> _dependents = new(() => paths
        .Where(path => !TypeNames.IsFramework(Path.GetFileNameWithoutExtension(path) + ","))
        .SelectMany(ReferencesOf, (path, reference) => (path, reference))
        .ToLookup(edge => edge.reference, edge => edge.path, StringComparer.OrdinalIgnoreCase));

    public static DeployedAssemblies OfProcess { get; } =
        new((AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") as string ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries));

    /// <summary>Loads the assemblies that reference an assembly, directly or through others.</summary>
    public void LoadDependentsOf(Assembly assembly)
    {
        // A deployed assembly would bind to another copy than the one in a plugin's own context.
        if (AssemblyLoadContext.GetLoadContext(assembly) != AssemblyLoadContext.Default) return;
        var visited = new HashSet<string>(StringComparer.Ordinal);
        var pending = new Stack<Assembly>([assembly]);
        while (pending.TryPop(out var next))
        {
            foreach (var path in _dependents.Value[next.GetName().Name ?? ""].Where(visited.Add))
            {
                if (Load(path) is { } dependent) pending.Push(dependent);
            }
        }
    }

    static Assembly? Load(string path)
    {
        try
        {
            return AssemblyLoadContext.Default.LoadFromAssemblyPath(path);
        }
        catch (Exception e) when (e is IOException or BadImageFormatException)
        {
            return null; // The application cannot use it either. A value of one of its types is reported as unknown.
        }
    }

    static string[] ReferencesOf(string path)
    {
        try
        {
            using var file = new PEReader(File.OpenRead(path));
            if (!file.HasMetadata) return [];
            var metadata = file.GetMetadataReader();
            return [.. metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or BadImageFormatException)
        {
            return []; // The list can name files that were not published.
        }
    }
}
