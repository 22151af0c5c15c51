using System.Diagnostics;
using System.Globalization;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Packages.Tests;

/// <summary>Runs the SDK's build commands in a private MSBuild server, because a new MSBuild process costs more than a small build.</summary>
public sealed class BuildServer
{
    readonly string[] _environment =
    [
        // Only commands with the same salt connect to the server.
        "MSBUILDDISABLENODEREUSE=0", "DOTNET_CLI_USE_MSBUILD_SERVER=1", $"MSBUILDNODEHANDSHAKESALT={Guid.NewGuid():N}",
        "MSBuildEnableWorkloadResolver=false", "NuGetAudit=false", "EnableNETAnalyzers=false",
    ];

    /// <summary>Runs a command of <c>dotnet</c> and asserts that it succeeds.</summary>
    public Task<string> RunAsync(string folder, params string[] arguments) => Command.RunAsync(folder, "env", ArgumentsOf(arguments));

    public Task<(int Code, string Output)> TryAsync(string folder, params string[] arguments) =>
        Command.TryAsync(folder, "env", ArgumentsOf(arguments));

    /// <summary>Kills the server. <c>dotnet build-server shutdown</c> would also connect to the processes of other builds.</summary>
    /// <param name="folder">A folder for the project with which the server reports its process ID.</param>
    public async Task StopAsync(string folder)
    {
        await File.WriteAllTextAsync(Path.Combine(folder, "server.proj"), """
            <Project><Target Name="Report"><Exec Command="echo $PPID > server.pid" /></Target></Project>
            """);
        await RunAsync(folder, "msbuild", "server.proj");
        var id = int.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "server.pid")), CultureInfo.InvariantCulture);

        // If the server could not start, the command has built the project itself and has exited.
        using var server = Array.Find(Process.GetProcesses(), process => process.Id == id);
        server?.Kill();
    }

    // With more than one node, a solution would start a second process, which would outlive the tests.
    string[] ArgumentsOf(string[] arguments) => [.. _environment, "dotnet", .. arguments, "-m:1"];
}
