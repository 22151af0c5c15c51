using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Contracts;

/// <summary>Compares a project with its contract file, and supplies the new text when the build updates the file.</summary>
[Generator(LanguageNames.CSharp)]
public sealed class ContractGenerator : IIncrementalGenerator
{
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        var files = context.AdditionalTextsProvider.Where(static text => text.Path.EndsWith(ContractFile.Name, StringComparison.Ordinal)).Collect();

        // The package's targets choose the mode. A project that references only the generator has none.
        var mode = context.AnalyzerConfigOptionsProvider.Select(static (options, _) =>
            options.GlobalOptions.TryGetValue("build_property._GrainContractsMode", out var value) ? value.ToLowerInvariant() : "off");
        context.RegisterImplementationSourceOutput(
            files.Combine(mode).Combine(context.CompilationProvider),
            static (output, given) => Run(output, given.Left.Left.FirstOrDefault(), given.Left.Right, given.Right));
    }

    static void Run(SourceProductionContext output, AdditionalText? file, string mode, Compilation compilation)
    {
        if (mode == "off") return;
        var lines = Compare(output, file, mode, compilation);

        // The WriteGrainContracts target removes the prefixes. An empty text leaves the file as it is, and replaces that of an earlier build.
        if (mode is "update" or "accept") output.AddSource("GrainContracts.g.cs", string.Concat(lines.Select(line => $"//|{line}\n")));
    }

    /// <summary>Returns the new lines of the file, or none if it must stay as it is.</summary>
    static IEnumerable<string> Compare(SourceProductionContext output, AdditionalText? file, string mode, Compilation compilation)
    {
        if (ReadRecorded(output, file, mode) is not { } recorded) return [];
        var current = new ContractReader(compilation, output.CancellationToken).Read(recorded);
        var isFirstFormat = recorded.Children.RemoveAll(entry => entry.Keyword == "format") == 0;
        if (isFirstFormat) FirstFormat.RenameFields(recorded, current);
        var breaks = new ContractComparer(recorded, current).Compare();
        if (breaks.Count > 0 && mode != "accept")
        {
            foreach (var (location, change, fix) in breaks)
                output.ReportDiagnostic(Diagnostic.Create(ContractRules.Incompatible, Detached(location), change, fix));
            return [];
        }

        if (Difference(recorded, current) is not { Length: > 0 } difference) return [];
        if (mode != "check") return ContractFile.Format(current);
        output.ReportDiagnostic(file is null
            ? Diagnostic.Create(ContractRules.Missing, Location.None)
            : Diagnostic.Create(ContractRules.Outdated, Location.Create(file.Path, default, default), difference));
        return [];
    }

    static string Difference(Entry recorded, Entry current) => string.Join(", ", ContractFile.Differences(recorded, current).Distinct());

    static Entry? ReadRecorded(SourceProductionContext output, AdditionalText? file, string mode)
    {
        if (mode is not ("update" or "accept" or "check"))
            return Fail($"The property GrainContracts is '{mode}'; expected 'update', 'accept', 'check' or 'off'");
        if (file is null) return Entry.Root();
        return file.GetText(output.CancellationToken) is { } text
            ? ContractFile.Parse(file.Path, text, output.ReportDiagnostic)
            : Fail($"{file.Path} cannot be read as text. Save it as UTF-8");

        Entry? Fail(string message)
        {
            output.ReportDiagnostic(Diagnostic.Create(ContractRules.Invalid, Location.None, message));
            return null;
        }
    }

    /// <summary>In an IDE, a declaration can be in the syntax tree of another project, to which a diagnostic must not refer.</summary>
    static Location? Detached(Location? location) =>
        location?.SourceTree is { } tree ? Location.Create(tree.FilePath, location.SourceSpan, location.GetLineSpan().Span) : location;
}
