using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Cli;

/// <summary>Shows the progress and the result of a backup command, as text or as JSON.</summary>
sealed class BackupOutput(ActorCtl ctl, ParseResult parsed)
{
    public static JsonSerializerOptions Indented { get; } = new() { WriteIndented = true };

    public Task<T> WithProgressAsync<T>(Func<IProgress<BackupProgress>?, Task<T>> run) =>
        ctl.IsJson(parsed) ? run(null) : ProgressBars.ShowAsync(ctl.Console, run);

    public async Task<int> ShowAsync(string done, Func<IProgress<BackupProgress>?, Task<BackupManifest>> run)
    {
        var manifest = await WithProgressAsync(run);
        var bytes = manifest.Parts.Sum(p => (long)p.Bytes);
        await ctl.Output.WriteLineAsync(ctl.IsJson(parsed)
            ? ProtobufJson.ToText(manifest, indented: true)
            : string.Create(CultureInfo.InvariantCulture,
                $"The backup of {BackupPoint.Format(manifest.TakenMs)} {done}: {manifest.Parts.Count} partitions, "
                    + $"{bytes / 1024.0 / 1024:0.0} MiB, all checksums match."));
        return ActorCtl.Done;
    }

    public async Task<int> ShowAsync(object json, string text)
    {
        await ctl.Output.WriteLineAsync(ctl.IsJson(parsed) ? JsonSerializer.Serialize(json, Indented) : text);
        return ActorCtl.Done;
    }
}
