using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Testing.Backups;

/// <summary>Describes the data of a backup as sorted lines, regardless of its format and its partitions.</summary>
static class BackupContents
{
    public static async Task<List<string>> OfAsync(IBackupPlace place, ulong? atMs = null)
    {
        var point = await OpenAsync(place, atMs);
        var lines = await point.Manifest.Parts.ToAsyncEnumerable().SelectMany(p => point.PiecesAsync(p, default)).SelectMany(Of).ToListAsync();
        lines.Sort(StringComparer.Ordinal);
        return lines;
    }

    public static Task<BackupPoint> OpenAsync(IBackupPlace place, ulong? atMs = null) =>
        BackupPoint.OpenAsync(place, atMs is null ? null : DateTimeOffset.FromUnixTimeMilliseconds((long)atMs), default);

    public static async Task<IReadOnlyList<ulong>> TimesAsync(IBackupPlace place) =>
        (await PointList.ReadAsync(place, at: null, int.MaxValue, default)).TimesMs;

    static IEnumerable<string> Of(PartitionSnapshot piece) =>
    [
        .. piece.Items.Select(item => $"key {item}"),
        .. piece.Leases.Select(lease => $"lease {lease}"),
        .. piece.LeasedKeys.Select(pair => $"leased {pair}"),
        .. piece.Parts.Where(part => part.Part == "grains").SelectMany(part => Of(GrainStates.Parser.ParseFrom(part.State))),
        .. piece.Parts.Where(part => part.Part == "tables").SelectMany(part => Of(TableRows.Parser.ParseFrom(part.State))),
    ];

    /// <summary>Describes definitions, items and catalog entries.</summary>
    static IEnumerable<string> Of(TableRows rows) => rows.Rows.Where(row => row.Key[0] is 1 or 2 or 9).Select(row => $"table {row}");

    static IEnumerable<string> Of(GrainStates states) =>
    [
        .. states.Grains.Select(grain => $"grain {grain}"),
        .. states.Collections.SelectMany(owner => owner.Rows.Select(row => $"row {owner.Identity} {row.Key.ToBase64()} {row.Value.ToBase64()}")),
        .. states.Channels.SelectMany(channel => channel.Pending).Select(pending => $"message {pending}"),
        .. states.DeadLetters.Select(letter => $"letter {letter}"),
        .. states.Locks.Select(locked => $"lock {locked}"),
    ];
}
