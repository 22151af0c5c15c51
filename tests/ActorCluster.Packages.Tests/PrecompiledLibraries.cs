using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace ActorCluster.Packages.Tests;

/// <summary>
/// The ReadyToRun images that the build of ActorCluster.Processes.Tests creates, which save a process most of its time in the JIT. An image
/// stands only for the assembly from which it was compiled. Without images, the tests only take longer.
/// </summary>
static class PrecompiledLibraries
{
    static readonly string Images = Path.Combine(SourceTree.OutputOf("tests/ActorCluster.Processes.Tests"), "programs");

    /// <summary>Replaces the assemblies below a folder with their images.</summary>
    public static void Replace(string folder)
    {
        foreach (var (assembly, image) in Find(folder)) File.Copy(image, assembly, overwrite: true);
    }

    /// <summary>Puts the images of the assemblies below a folder into another folder, as if they had just been compiled.</summary>
    public static void Copy(string folder, string destination)
    {
        foreach (var (_, image) in Find(folder))
            File.WriteAllBytes(Path.Combine(destination, Path.GetFileName(image)), File.ReadAllBytes(image));
    }

    static IEnumerable<(string Assembly, string Image)> Find(string folder) =>
        from assembly in Directory.GetFiles(folder, "*.dll", SearchOption.AllDirectories)
        let image = Path.Combine(Images, Path.GetFileName(assembly))
        where File.Exists(image) && Read(image) is (true, var module) && module == Read(assembly).Module
        select (assembly, image);

    static (bool IsPrecompiled, Guid Module) Read(string path)
    {
        using var file = new PEReader(File.OpenRead(path));
        var metadata = file.GetMetadataReader();
        return (file.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0, metadata.GetGuid(metadata.GetModuleDefinition().Mvid));
    }
}
