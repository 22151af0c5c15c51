#if OTHER_CONFIGURATION
using System.Reflection;
using System.Runtime.Loader;

namespace ActorCluster.Testing;

/// <summary>Prints the <see cref="StoredMembers"/> of an assembly. The arguments are its path, and the namespaces to list.</summary>
static class StoredMembersProgram
{
    static void Main(string[] args)
    {
        // The libraries are in the folder of the tests.
        AssemblyLoadContext.Default.Resolving += static (context, name) =>
            Path.GetFullPath($"../{name.Name}.dll", AppContext.BaseDirectory) is var path && File.Exists(path)
                ? context.LoadFromAssemblyPath(path)
                : null;
        foreach (var line in StoredMembers.Of(Assembly.LoadFile(args[0]), args[1..])) Console.WriteLine(line);
    }
}
#endif
