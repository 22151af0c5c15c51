namespace Programs;

/// <summary>A released version of ActorCluster.</summary>
sealed record Release(string Version)
{
    /// <summary>Gets the releases that this build is compared with, oldest first. <c>.ci/run</c> builds them in advance.</summary>
    public static IReadOnlyList<Release> Compared { get; } = [new("0.5.0"), new("0.6.0")];

    /// <summary>Compiles the programs against this release, and returns the assembly to run.</summary>
    public async Task<string> CompileAsync()
    {
        var root = Assert.Single(await ProgramProcess.ReadLinesAsync(new(Sources.PathOf("../../.ci/support/release"), [Version])));
        var artifacts = Sources.PathOf($"obj/releases/{Version}");
        var output = Path.Combine(artifacts, "programs");
        await ProgramProcess.ReadLinesAsync(new("dotnet",
        [
            "build", Sources.PathOf("Baseline"), "-c", "Release", "-nodeReuse:false", "-v:quiet", "-p:RunAnalyzers=false", "-p:NuGetAudit=false",
            $"-p:ReleaseVersion={Version}", $"-p:PrebuiltRoot={root}", "--artifacts-path", artifacts, "-o", output,
        ]));
        return Path.Combine(output, "Baseline.dll");
    }
}
