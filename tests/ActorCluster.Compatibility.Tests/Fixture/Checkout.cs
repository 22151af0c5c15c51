using System.Reflection;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Compatibility.Tests.Fixture;

/// <summary>A checkout of ActorCluster in which the node, the workflows and the source generator are built.</summary>
sealed record Checkout(string Root, string Configuration)
{
    /// <summary>Without a cache, the script builds all libraries, and shares the machine with other tests.</summary>
    static readonly TimeSpan BuildTimeout = TimeSpan.FromMinutes(30);

    /// <summary>The checkout that these tests were built in.</summary>
    public static Checkout Current { get; } = new(Metadata("RepositoryRoot"), Metadata("Configuration"));

    /// <summary>The assembly of the standalone node, which has no grains of any application.</summary>
    public string StandaloneNode => AssemblyOf("Node");

    /// <summary>The assembly of the workflows, which the standalone node lacks. That of these tests is precompiled in CI.</summary>
    public string Workflows => this == Current ? Path.Combine(AppContext.BaseDirectory, "ActorCluster.Workflows.dll") : AssemblyOf("Workflows");

    public string Generator => AssemblyOf("Generator", "netstandard2.0");

    /// <summary>Returns the cached build of a release, unless <c>RELEASE_BUILD</c> names a built checkout of it.</summary>
    public static async Task<Checkout> BuildReleaseAsync(string version)
    {
        if (Environment.GetEnvironmentVariable("RELEASE_BUILD") is { Length: > 0 } built) return new(Path.GetFullPath(built), "Release");
        using var script = Command.Start(Current.Root, Path.Combine(Current.Root, ".ci", "support", "release"), version);
        Assert.True(await script.EndAsync(BuildTimeout) == 0, script.Output);

        // The lines of the standard output and of the errors arrive in any order.
        return new(script.Lines.Last(Directory.Exists), "Release");
    }

    /// <summary>Returns a value that the project file of the tests has recorded.</summary>
    public static string Metadata(string key) =>
        typeof(Checkout).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == key).Value!;

    string AssemblyOf(string project, string framework = "net10.0") =>
        Path.Combine(Root, "src", $"ActorCluster.{project}", "bin", Configuration, framework, $"ActorCluster.{project}.dll");
}
