using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Contracts;

/// <summary>Compares a project with its contract file, and supplies the new text when the build updates the file.</summary>
[Generator(LanguageNames.CSharp)]
public sealed class ContractGenerator : IIncrementalGenerator
{
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        var files = context.AdditionalTextsProvider.Where(static text => Path.GetFileName(text.Path) == ContractFile.Name).Collect();
        var mode = context.AnalyzerConfigOptionsProvider.Select(static (options, _) =>
            options.GlobalOptions.TryGetValue("build_property.GrainContracts", out var value) ? value.ToLowerInvariant() : "");
        context.RegisterImplementationSourceOutput(
            files.Combine(mode).Combine(context.CompilationProvider),
            static (output, given) => Run(output, given.Left.Left.FirstOrDefault(), given.Left.Right, given.Right));
    }

    static void Run(SourceProductionContext output, AdditionalText? file, string mode, Compilation compilation)
    {
        if (file is null && mode.Length == 0) return;
        if (ReadRecorded(output, file, mode) is not { } recorded) return;
        var current = new ContractReader(compilation, output.CancellationToken).Read(recorded);
        var isFirstFormat = recorded.Children.RemoveAll(entry => entry.Keyword == "format") == 0;
        if (isFirstFormat) FirstFormat.RenameFields(recorded, current);
        var breaks = new ContractComparer(recorded, current).Compare();
        if (breaks.Count > 0 && mode != "accept")
        {
            foreach (var (location, change, fix) in breaks)
                output.ReportDiagnostic(Diagnostic.Create(ContractRules.Incompatible, Detached(location), change, fix));
            return;
        }

        var difference = Difference(recorded, current);
        if (mode.Length > 0)
        {
            // The WriteGrainContracts target removes the prefixes. An empty text leaves the file as it is.
            var lines = difference.Length == 0 ? [] : ContractFile.Format(current);
            output.AddSource("GrainContracts.g.cs", string.Concat(lines.Select(line => $"//|{line}\n")));
        }
        else if (difference.Length > 0)
        {
            // Many builds make the first warning an error, so upgrading the package must not cause it.
            var changed = isFirstFormat
                ? Difference(FirstFormat.CommonPart(recorded, current), FirstFormat.CommonPart(current, recorded))
                : difference;
            var location = Location.Create(file!.Path, default, default);
            output.ReportDiagnostic(changed.Length > 0
                ? Diagnostic.Create(ContractRules.Outdated, location, changed)
                : Diagnostic.Create(ContractRules.OldFormat, location, difference));
        }
    }

    static string Difference(Entry recorded, Entry current) => string.Join(", ", ContractFile.Differences(recorded, current).Distinct());

    static Entry? ReadRecorded(SourceProductionContext output, AdditionalText? file, string mode)
    {
        if (mode is not ("" or "update" or "accept")) return Fail($"The property GrainContracts is '{mode}'; expected 'update' or 'accept'");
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
