namespace Programs;

/// <summary>Compares references.tsv with what the programs allocate on release 0.4.0.</summary>
public class BaselineTests
{
    const string Version = "0.4.0";
    const double Tolerance = 1.15;

    [LongFact("BUDGETS")]
    public async Task No_reference_is_higher_than_what_the_release_allocates()
    {
        var release = await Report.MeasureAsync(await CompileAsync());
        if (Environment.GetEnvironmentVariable("REWRITE") == "1") await RewriteAsync(release);

        Assert.All(CorrectProgram.Selected, program =>
        {
            var reference = Reference.Find(program.Name);
            Assert.NotNull(reference);
            Assert.Equal(release.Errors(program.Name).Length == 0, reference.Version == Version);
            if (reference.Version != Version) return;
            Assert.InRange(reference.Small, 1, Tolerance * release.Kibibytes(program.Name, scale: 1));
            Assert.InRange(reference.Large, 1, Tolerance * release.Kibibytes(program.Name, scale: 10));
        });
    }

    /// <summary>Compiles the programs against the release, and returns the assembly to run.</summary>
    static async Task<string> CompileAsync()
    {
        var root = Assert.Single(await ProgramProcess.ReadLinesAsync(new(Sources.PathOf("../../.ci/support/release"), [Version])));
        var artifacts = Sources.PathOf("obj/baseline");
        var output = Path.Combine(artifacts, "programs");
        await ProgramProcess.ReadLinesAsync(new("dotnet",
        [
            "build", Sources.PathOf("Baseline"), "-c", "Release", "-nodeReuse:false", "-v:quiet", "-p:RunAnalyzers=false", "-p:NuGetAudit=false",
            $"-p:PrebuiltRoot={root}", "--artifacts-path", artifacts, "-o", output,
        ]));
        return Path.Combine(output, "Baseline.dll");
    }

    /// <summary>Adds the missing lines. Existing ones stay, so that a rewrite cannot accept a regression.</summary>
    static async Task RewriteAsync(Report release)
    {
        var references = new List<Reference>();
        foreach (var program in CorrectProgram.All) references.Add(Reference.Find(program.Name) ?? await MeasureAsync(release, program.Name));
        Reference.WriteAll(references);
    }

    static async Task<Reference> MeasureAsync(Report release, string program)
    {
        if (release.Errors(program).Length == 0) return Reference.From(release, program, Version);
        var current = await Report.Current;
        Assert.Empty(current.Errors(program));
        return Reference.From(current, program, typeof(IGrain).Assembly.GetName().Version!.ToString(3));
    }
}
