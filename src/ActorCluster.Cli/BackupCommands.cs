using System.CommandLine;
using System.Globalization;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using Spectre.Console;

namespace ActorCluster.Cli;

/// <summary>Creates a command that connects to a cluster.</summary>
delegate Command ClusterCommand(
    string name, string description, Func<ActorClusterClient, ParseResult, CancellationToken, Task<int>> run, params Symbol[] parts);

/// <summary><c>actorctl backup</c> takes backups of a running cluster, verifies them and restores them.</summary>
sealed class BackupCommands
{
    readonly TextWriter _output;
    readonly IAnsiConsole _console;
    readonly Option<bool> _json;
    readonly Func<string, string?> _environment;
    readonly Argument<string> _place = new("place") { Description = BackupPlaces.Description };

    public BackupCommands(TextWriter output, IAnsiConsole console, Option<bool> json, Func<string, string?> environment, ClusterCommand command)
    {
        (_output, _console, _json, _environment) = (output, console, json, environment);
        var verify = new Command("verify", "reads a backup and verifies its checksums") { _place };
        verify.SetAction((parsed, ct) => ShowAsync(parsed, "is intact", progress => BackupClient.VerifyAsync(PlaceOf(parsed), progress, ct)));
        Root = new Command("backup", "takes, verifies and restores consistent backups of a running cluster")
        {
            command("take", "takes a point-in-time backup of the cluster; writes pause for a few milliseconds", (client, parsed, ct) =>
                ShowAsync(parsed, "was taken", progress => client.Backups.TakeAsync(PlaceOf(parsed), progress, ct)), _place),
            verify,
            command(
                "restore",
                "restores a backup into a new cluster of any size; existing data with the same keys is overwritten",
                (client, parsed, ct) =>
                ShowAsync(parsed, "was restored", progress => client.Backups.RestoreAsync(PlaceOf(parsed), progress, ct)), _place),
        };
    }

    public Command Root { get; }

    IBackupPlace PlaceOf(ParseResult parsed) => BackupPlaces.Open(parsed.GetRequiredValue(_place), _environment);

    async Task<int> ShowAsync(ParseResult parsed, string done, Func<IProgress<BackupProgress>?, Task<BackupManifest>> run)
    {
        var manifest = parsed.GetValue(_json) ? await run(null) : await ProgressBars.ShowAsync(_console, run);
        var bytes = manifest.Parts.Sum(p => (long)p.Bytes);
        _output.WriteLine(parsed.GetValue(_json)
            ? ProtobufJson.ToText(manifest, indented: true)
            : string.Create(CultureInfo.InvariantCulture,
                $"The backup of {DateTimeOffset.FromUnixTimeMilliseconds((long)manifest.TakenMs):u} {done}: {manifest.Parts.Count} partitions, "
                    + $"{bytes / 1024.0 / 1024:0.0} MiB, all checksums match."));
        return ActorCtl.Done;
    }
}
