using System.CommandLine;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;

namespace ActorCluster.Cli.Transfer;

/// <summary>Holds the options and prints the reports that both import commands share.</summary>
sealed class ImportRunner(ActorCtl ctl)
{
    public Option<string> Existing { get; } = new Option<string>("--existing")
    {
        Description = "what to do with a grain that already exists",
        DefaultValueFactory = _ => "fail",
    }.AcceptOnlyFromAmong("fail", "skip", "replace");

    public Option<bool> DryRun { get; } = new("--dry-run") { Description = "check everything and report the result, but write nothing" };

    /// <summary>Gets a value that indicates whether the user can see the lines of the input, so that their numbers help.</summary>
    public bool HasLines { get; init; } = true;

    public GrainImportOptions OptionsOf(ParseResult parsed) =>
        new() { Existing = Enum.Parse<ExistingGrains>(parsed.GetRequiredValue(Existing), ignoreCase: true), DryRun = parsed.GetValue(DryRun) };

    /// <summary>Runs an import. If it fails after it began to write, this prints how to resume.</summary>
    /// <returns>The result, or null after the problems of the input have been printed.</returns>
    public async Task<GrainImportResult?> RunAsync(
        ActorClusterClient client, string kind, Stream text, GrainImportOptions options, long? total, CancellationToken ct)
    {
        var (progress, isComplete) = (default(TransferBar), false);
        try
        {
            var result = await TransferBar.ShowAsync(ctl.ErrorConsole, bar =>
            {
                (progress, bar.Total) = (bar, total);
                return client.Transfer.ImportAsync(kind, text, options with { Progress = bar }, ct);
            });
            isComplete = true;
            return result;
        }
        catch (GrainImportException e)
        {
            foreach (var problem in e.Problems) await ctl.Errors.WriteLineAsync(TextOf(kind, problem));
            await ctl.Errors.WriteLineAsync(e.Written == 0 ? "Nothing was imported." : $"{e.Written} grain(s) were imported.");
            return null;
        }
        finally
        {
            if (!isComplete && progress?.Last is { IsWriting: true, ResumeLine: var line })
            {
                // Some grains after that line may have been written too, so they must not count as conflicts.
                var existing = options.Existing == ExistingGrains.Replace ? "replace" : "skip";
                var from = HasLines ? $" --from-line {line}" : "";
                await ctl.Errors.WriteLineAsync($"The import is incomplete. To continue, run it again with --existing {existing}{from}");
            }
        }
    }

    public void Print(ParseResult parsed, string kind, GrainImportResult result)
    {
        var (dryRun, (created, replaced, skipped, warnings)) = (parsed.GetValue(DryRun), result);
        foreach (var warning in warnings) ctl.Errors.WriteLine($"Warning: {TextOf(kind, warning)}");
        ctl.Output.WriteLine(ctl.IsJson(parsed)
            ? JsonText.Of(new { kind, dryRun, created, replaced, skipped, warnings = warnings.Count }, indented: false)
            : $"{kind}: {created} created, {replaced} replaced, {skipped} skipped{(dryRun ? " (dry run; nothing was written)" : "")}");
    }

    string TextOf(string kind, GrainImportMessage message) =>
        Printable.Of(HasLines ? message.ToString() : $"{kind}/{message.Identity}: {message.Text}");
}
