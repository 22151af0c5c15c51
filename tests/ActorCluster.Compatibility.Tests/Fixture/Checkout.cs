using System.Diagnostics;
using System.Reflection;

namespace ActorCluster.Compatibility.Tests.Fixture;

/// <summary>A checkout of ActorCluster in which the node, the workflows and the source generator are built.</summary>
sealed record Checkout(string Root, string Configuration)
{
    /// <summary>The checkout that these tests were built in.</summary>
    public static Checkout Current { get; } = new(Metadata("RepositoryRoot"), Metadata("Configuration"));

    /// <summary>The assembly of the standalone node, which has no grains of any application.</summary>
    public string StandaloneNode => Path.Combine(OutputOf("Node"), "ActorCluster.Node.dll");

    /// <summary>Returns the cached build of a release, unless <c>RELEASE_BUILD</c> names a built checkout of it.</summary>
    public static async Task<Checkout> BuildReleaseAsync(string version)
    {
        if (Environment.GetEnvironmentVariable("RELEASE_BUILD") is { Length: > 0 } built) return new(built, "Release");
        var folder = await RunAsync(Path.Combine(Current.Root, ".ci", "support", "release"), version);
        return new(folder.TrimEnd(), "Release");
    }

    /// <summary>Compiles a version of the application against this checkout, and returns the folder that holds it without any library.</summary>
    public async Task<string> CompileAsync(int version, string folder, string project = "Application")
    {
        await RunAsync(
            "dotnet", "build", Path.Combine(Current.Root, "tests", "ActorCluster.Compatibility.Tests", project), "-c", "Release", "-nodeReuse:false",
            $"-p:ApplicationVersion={version}", $"-p:PrebuiltRoot={Root}", $"-p:PrebuiltConfiguration={Configuration}",
            "--artifacts-path", Path.Combine(folder, "artifacts"), "-o", Path.Combine(folder, "program"));
        return Path.Combine(folder, "program");
    }

    /// <summary>Compiles and installs a version of the application under a directory, and returns the assembly to run.</summary>
    public async Task<string> BuildAsync(int version, string directory) =>
        Install(await CompileAsync(version, Path.Combine(directory, $"compiled-{version}")), Path.Combine(directory, $"version-{version}"));

    /// <summary>Copies a compiled application and the libraries of this checkout into a folder, and returns the assembly to run.</summary>
    public string Install(string compiled, string folder)
    {
        foreach (var source in new[] { OutputOf("Node"), compiled })
        {
            foreach (var file in Directory.EnumerateFiles(source, "*", SearchOption.AllDirectories))
            {
                var relative = Path.GetRelativePath(source, file);
                Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(folder, relative))!);
                File.Copy(file, Path.Combine(folder, relative));
            }
        }

        // The standalone node does not include workflows.
        var workflows = new FileInfo(Path.Combine(OutputOf("Workflows"), "ActorCluster.Workflows.dll"));
        workflows.CopyTo(Path.Combine(folder, workflows.Name));
        return Path.Combine(folder, "Application.dll");
    }

    static async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)} exited with {process.ExitCode}:\n{string.Concat(output)}");
        return output[0];
    }

    string OutputOf(string project) => Path.Combine(Root, "src", $"ActorCluster.{project}", "bin", Configuration, "net10.0");

    static string Metadata(string key) => typeof(Checkout).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == key).Value!;
}
