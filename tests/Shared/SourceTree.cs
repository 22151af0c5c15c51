namespace ActorCluster.Testing;

/// <summary>The files of the repository that these tests run in.</summary>
public static class SourceTree
{
    static readonly string[] Made = ["bin", "obj", "node_modules", "TestResults"];

    public static string Root { get; } = FindRoot();

    /// <summary>All documentation pages, by their path from the root.</summary>
    public static IReadOnlyList<string> Documents { get; } =
        [.. Files(Root, "*.md").Select(file => Path.GetRelativePath(Root, file).Replace('\\', '/')).Order(StringComparer.Ordinal)];

    public static string Read(string path) => File.ReadAllText(Path.Combine(Root, path)).ReplaceLineEndings("\n");

    /// <summary>Returns the output folder of a project that is built in the same configuration as the running tests.</summary>
    public static string OutputOf(string project)
    {
        var own = new DirectoryInfo(AppContext.BaseDirectory);
        return Path.Combine(Root, project, "bin", own.Parent!.Name, own.Name);
    }

    /// <summary>Returns the files below a folder, except build output.</summary>
    public static IEnumerable<string> Files(string folder, string pattern) =>
        Directory.EnumerateFiles(folder, pattern).Concat(Directory.EnumerateDirectories(folder)
            .Where(child => Path.GetFileName(child) is var name && !name.StartsWith('.') && !Made.Contains(name, StringComparer.Ordinal))
            .SelectMany(child => Files(child, pattern)));

    static string FindRoot()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
            if (File.Exists(Path.Combine(folder.FullName, "ActorCluster.sln"))) return folder.FullName;
        throw new DirectoryNotFoundException($"ActorCluster.sln is not above {AppContext.BaseDirectory}");
    }
}
