using System.CommandLine;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Files;
using ActorCluster.Protocol;

namespace ActorCluster.Cli.Transfer;

/// <summary><c>actorctl grain export</c> writes the grains of a kind to standard output or to a file.</summary>
sealed class GrainExportCommand
{
    readonly ActorCtl _ctl;
    readonly Argument<string> _kind = new("kind") { Description = "kind of the grains" };
    readonly Argument<string> _file = new("file") { Description = "file to create; - is standard output", DefaultValueFactory = _ => "-" };
    readonly Option<string?> _after = new("--after") { Description = "export only the grains after this identity", HelpName = "IDENTITY" };
    readonly Option<bool> _resume = new("--resume") { Description = "continue the interrupted export in the file" };
    readonly Option<bool> _versions = new("--with-versions") { Description = "add ifVersion, so that an import replaces only unchanged grains" };
    readonly Option<bool> _dryRun = new("--dry-run") { Description = "read and count the grains, but write nothing" };

    public GrainExportCommand(ActorCtl ctl)
    {
        _ctl = ctl;
        const string description = "exports a kind as JSON Lines, with reminders and collections";
        Root = ctl.Command("export", description, RunAsync, _kind, _file, _after, _resume, _dryRun, _versions);
        Root.Validators.Add(result =>
        {
            if (IsGiven(_resume) && (result.GetValue(_file) is null or "-" || IsGiven(_after) || IsGiven(_dryRun)))
                result.AddError("--resume needs a file, and cannot be combined with --after or --dry-run");

            bool IsGiven(Option option) => result.GetResult(option) is { Implicit: false };
        });
    }

    public Command Root { get; }

    async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var (kind, path) = (parsed.GetRequiredValue(_kind), parsed.GetRequiredValue(_file));
        var (resumes, isDryRun) = (parsed.GetValue(_resume), parsed.GetValue(_dryRun));
        var isPiped = path == "-" && !isDryRun;
        await using var to = isDryRun ? Stream.Null : isPiped ? _ctl.Bytes.Output() : Open(path, resumes);
        var transfer = parsed.GetValue(_versions) ? client.Transfer.WithVersions() : client.Transfer;
        GrainExportResult result;
        try
        {
            var (terminal, after) = (isPiped && _ctl.IsForPeople ? null : _ctl.ErrorConsole, parsed.GetValue(_after));
            result = await TransferBar.ShowAsync(terminal, async bar =>
            {
                if (resumes) return await transfer.ResumeExportAsync(kind, to, bar, ct);
                if (terminal is not null && after is null) bar.Total = await TryCountAsync(client, kind, ct);
                return await transfer.ExportAsync(kind, to, after, bar, ct);
            });
        }
        catch (Exception e) when (e is RequestFailedException or OperationCanceledException or IOException && !isPiped && !isDryRun)
        {
            await _ctl.Errors.WriteLineAsync($"'{path}' is incomplete. To continue, run the command again with --resume.");
            throw;
        }

        if (result.Undelivered > 0)
            await _ctl.Errors.WriteLineAsync($"Warning: {result.Undelivered} pending send(s) or dead letter(s) of these grains are not exported.");
        await (isPiped ? _ctl.Errors : _ctl.Output).WriteLineAsync(_ctl.IsJson(parsed)
            ? JsonText.Of(new { grains = result.Grains, undelivered = result.Undelivered }, indented: false)
            : $"{result.Grains} grain(s) {(isDryRun ? "would be exported" : "exported")}");
        return ActorCtl.Done;
    }

    static async Task<long?> TryCountAsync(ActorClusterClient client, string kind, CancellationToken ct)
    {
        try
        {
            return await client.ListGrains(kind).CountAsync(ct);
        }
        catch (RequestFailedException)
        {
            return null; // Only the progress bar needs the total. The export reports a failure that persists.
        }
    }

    static FileStream Open(string path, bool resumes)
    {
        if (!resumes && new FileInfo(path) is { Exists: true, Length: > 0 })
            throw new IOException($"'{path}' already exists. Delete it, or add --resume to continue an interrupted export.");
        var file = new FileStream(PrivateFiles.CreateFile(path), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);

        // A device such as /dev/null has no length, so its rights are never changed.
        if (file is { CanSeek: true, Length: > 0 }) PrivateFiles.TryRestrict(path);
        return file;
    }
}
