namespace ActorCluster.Benchmarks;

/// <summary>The locations of this program and of the node that it measures.</summary>
/// <param name="Root">The repository root.</param>
/// <param name="Here">The directory of this program.</param>
/// <param name="NodeDll">The node assembly of the same build configuration.</param>
sealed record BenchmarkPlace(string Root, string Here, string NodeDll)
{
    public static BenchmarkPlace Find()
    {
        // .../tests/ActorCluster.Benchmarks/bin/{configuration}/{framework}/
        var here = new DirectoryInfo(AppContext.BaseDirectory);
        if (here.Parent is { Parent: { Name: "bin", Parent.Parent.Parent: { } root } } configuration)
            return new BenchmarkPlace(root.FullName, here.FullName, NodeIn(root.FullName, configuration.Name, here.Name));

        // A published copy is started from the repository's root.
        var current = Environment.CurrentDirectory;
        return new BenchmarkPlace(current, here.FullName, NodeIn(current, "Release", $"net{Environment.Version.Major}.0"));
    }

    static string NodeIn(string root, string configuration, string framework) =>
        Path.Combine(root, "src", "ActorCluster.Node", "bin", configuration, framework, "ActorCluster.Node.dll");
}
