using Microsoft.CodeAnalysis;

namespace ActorCluster.Testing;

/// <summary>The assemblies of the test project and its frameworks, for tests that compile C#.</summary>
static class PlatformAssemblies
{
    /// <summary>Compilations that share these instances also share the symbols that the compiler has read from them.</summary>
    public static readonly IReadOnlyList<MetadataReference> References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];
}
