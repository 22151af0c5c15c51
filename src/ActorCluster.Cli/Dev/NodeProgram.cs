using System.Diagnostics;

namespace ActorCluster.Cli.Dev;

/// <summary>
/// Finds and starts a node's program on this machine: the actorcluster-node tool, its assembly, or an application that hosts a node.
/// </summary>
static class NodeProgram
{
    public const string Tool = "actorcluster-node";
    const string Assembly = "ActorCluster.Node.dll";
    const string OwnProject = "ActorCluster.Cli";

    /// <summary>Returns the candidate paths of the program, nearest first.</summary>
    /// <param name="assemblies">The folder of this program's assemblies.</param>
    /// <param name="command">The path of this process. .NET tools are installed in one folder, which may not be on the PATH.</param>
    /// <param name="path">The PATH environment variable.</param>
    public static IEnumerable<string> Places(string assemblies, string? command, string? path)
    {
        yield return Path.Combine(assemblies, Assembly);
        var built = assemblies.Replace(
            Path.DirectorySeparatorChar + OwnProject + Path.DirectorySeparatorChar,
            $"{Path.DirectorySeparatorChar}ActorCluster.Node{Path.DirectorySeparatorChar}",
            StringComparison.Ordinal);
        if (built != assemblies) yield return Path.Combine(built, Assembly); // in the repository
        var file = OperatingSystem.IsWindows() ? Tool + ".exe" : Tool;
        if (Path.GetDirectoryName(command) is { Length: > 0 } folder) yield return Path.Combine(folder, file);
        foreach (var other in (path ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)) yield return Path.Combine(other, file);
    }

    /// <summary>
    /// Returns the process start information. The user's ACTORCLUSTER_ variables are removed, because they describe another cluster.
    /// </summary>
    public static ProcessStartInfo Start(
        string program, string directory, IEnumerable<string> arguments, IEnumerable<(string Name, string Value)> variables)
    {
        var isAssembly = program.EndsWith(".dll", StringComparison.OrdinalIgnoreCase);
        var start = new ProcessStartInfo(isAssembly ? "dotnet" : program, isAssembly ? [program, .. arguments] : arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = directory,
        };
        foreach (var variable in start.Environment.Keys.Where(name => name.StartsWith("ACTORCLUSTER_", StringComparison.OrdinalIgnoreCase)).ToArray())
            start.Environment.Remove(variable);
        start.Environment["DOTNET_ACTORCLUSTER_FORMS_AT_ONCE"] = "1"; // A development cluster has no members elsewhere to listen for.
        foreach (var (name, value) in variables) start.Environment[name] = value;
        return start;
    }
}
