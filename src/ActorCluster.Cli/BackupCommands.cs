using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol;

namespace ActorCluster.Cli;

/// <summary>Creates a command that connects to a cluster.</summary>
delegate Command ClusterCommand(
    string name, string description, Func<ActorClusterClient, ParseResult, CancellationToken, Task<int>> run, params Symbol[] parts);

/// <summary><c>actorctl backup</c> takes backups of a running cluster, lists and verifies them, and restores them.</summary>
sealed class BackupCommands
{
    const int ListedPoints = 20;

    readonly ActorCtl _ctl;
    readonly BackupPlaces _places;
    readonly Argument<string> _place = new("place") { Description = BackupPlaces.Description };
    readonly Option<string> _at = new("--at") { Description = $"use the last point at or before {PointInTime.Description}" };

    public BackupCommands(ActorCtl ctl, ClusterCommand command)
    {
        (_ctl, _places) = (ctl, new BackupPlaces(ctl));
        var list = new Command("list", $"shows the period that a backup covers, and its last {ListedPoints} points") { _place, _at, _places.Key };
        list.SetAction(ListAsync);
        var verify = new Command("verify", "verifies the checksums of all points, or of one, and shows those that can be restored")
        {
            _place, _at, _places.Key,
        };
        verify.SetAction(VerifyAsync);
        Root = new Command("backup", "takes, verifies and restores consistent backups of a running cluster")
        {
            command("take", "takes a point-in-time backup of the cluster; writes pause for a few milliseconds", TakeAsync, _place, _places.Key),
            list,
            verify,
        };
        foreach (var restore in new RestoreCommands(ctl, _places, _place, _at).Create(command)) Root.Add(restore);
    }

    public Command Root { get; }

    IArchivePlace PlaceOf(ParseResult parsed) => _places.Open(parsed.GetRequiredValue(_place), parsed);

    DateTimeOffset? TimeOf(ParseResult parsed) => parsed.GetValue(_at) is { } text ? PointInTime.Parse(text, TimeProvider.System.GetUtcNow()) : null;

    async Task<int> ListAsync(ParseResult parsed, CancellationToken ct)
    {
        var list = await PointList.ReadAsync(PlaceOf(parsed), TimeOf(parsed), ListedPoints, ct);
        var (points, damaged) = (list.TimesMs.Select(BackupPoint.Format), list.DamagedMs.Select(BackupPoint.Format));
        var lines = points.Select(point => damaged.Contains(point) ? $"{point}  damaged" : point);
        _ctl.Output.WriteLine(_ctl.IsJson(parsed)
            ? JsonSerializer.Serialize(new { clusterId = list.ClusterId, all = JsonOf(list.All), points, damaged }, BackupOutput.Indented)
            : string.Join(Environment.NewLine, [$"Cluster {Printable.Of(list.ClusterId)}: {TextOf(list.All)}", .. lines]));
        return ActorCtl.Done;
    }

    Task<int> TakeAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var place = _places.OpenNew(parsed.GetRequiredValue(_place), parsed);
        return new BackupOutput(_ctl, parsed).ShowAsync("was taken", progress => client.Backups.TakeAsync(place, progress, ct));
    }

    async Task<int> VerifyAsync(ParseResult parsed, CancellationToken ct)
    {
        var (place, at, output) = (PlaceOf(parsed), TimeOf(parsed), new BackupOutput(_ctl, parsed));
        if (await Archive.FindAsync(place, ct) is not { } archive)
        {
            await BackupPoint.OpenAsync(place, at, ct);
            return await output.ShowAsync("is intact", progress => BackupClient.VerifyAsync(place, progress, ct));
        }

        var (problems, restorable) = at is { } time
            ? await ArchiveReport.VerifyAtAsync(archive, time, ct)
            : await output.WithProgressAsync(progress => ArchiveReport.VerifyAsync(archive, progress, ct));
        var intact = $"The {(at is null ? "backup" : "point")} is intact: all checksums match.";
        var ranges = restorable.Select(range => $"Restorable: {TextOf(range)}").DefaultIfEmpty("No point can be restored.");
        _ctl.Output.WriteLine(_ctl.IsJson(parsed)
            ? JsonSerializer.Serialize(new { problems, restorable = restorable.Select(JsonOf) }, BackupOutput.Indented)
            : string.Join(Environment.NewLine, [.. problems.DefaultIfEmpty(intact), .. ranges]));
        return problems.Count == 0 ? ActorCtl.Done : ActorCtl.Failed;
    }

    static string TextOf(PointRange range) => range.Count == 1
        ? $"1 point at {BackupPoint.Format(range.FirstMs)}"
        : $"{range.Count} points from {BackupPoint.Format(range.FirstMs)} to {BackupPoint.Format(range.LastMs)}";

    static object JsonOf(PointRange range) =>
        new { first = BackupPoint.Format(range.FirstMs), last = BackupPoint.Format(range.LastMs), count = range.Count };
}
