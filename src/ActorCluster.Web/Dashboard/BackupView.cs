using System.Text.Json;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Web.Dashboard;

/// <summary>Builds the dashboard's data about the continuous backup. A figure that the node does not know is omitted. It performs no I/O.</summary>
sealed class BackupView
{
    /// <summary>The history is long and rarely changes, so it is a row that is sent only then.</summary>
    readonly ChangingRows<ulong> _history = new();
    BackupStatus? _status;

    public void Advance(BackupStatus? status)
    {
        _status = status;
        _history.Begin();
        if (status is not null) _history.Put(0, status.History ?? new(), Write);
        _history.End();
    }

    public void WriteStatusTo(Utf8JsonWriter json)
    {
        if (_status is not { } status) return;
        json.WriteStartObject("backup"u8);
        json.WriteString("place"u8, status.Place);
        if (status.RestorableMs > 0) json.WriteNumber("ageMs"u8, status.AgeMs);
        json.WriteString("error"u8, status.Error);
        json.WriteBoolean("isDamaged"u8, status.IsDamaged);
        WriteKnown(json, "oldestMs"u8, status.OldestMs);
        WriteKnown(json, "restorableMs"u8, status.RestorableMs);
        WriteKnown(json, "verifiedMs"u8, status.VerifiedMs);
        WriteKnown(json, "pointBytes"u8, status.PointBytes);
        WriteKnown(json, "archiveBytes"u8, status.ArchiveBytes);
        WriteKnown(json, "roundMs"u8, status.RoundMs);
        json.WriteEndObject();
    }

    public void WriteHistoryTo(Utf8JsonWriter json, bool all)
    {
        if (_status is not null) _history.WriteTo(json, "archive", all);
    }

    static void Write(Utf8JsonWriter json, ArchiveHistory history)
    {
        json.WriteStartArray("gaps"u8);
        foreach (var gap in history.Gaps)
        {
            json.WriteStartObject();
            json.WriteNumber("fromMs"u8, gap.FromMs);
            json.WriteNumber("toMs"u8, gap.ToMs);
            json.WriteBoolean("isDamage"u8, gap.IsDamage);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteStartArray("versions"u8);
        foreach (var start in history.Versions)
        {
            json.WriteStartObject();
            json.WriteString("version"u8, start.Version);
            json.WriteNumber("firstSeenMs"u8, start.FirstSeenMs);
            WriteKnown(json, "beforeMs"u8, start.BeforeMs);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    static void WriteKnown(Utf8JsonWriter json, ReadOnlySpan<byte> name, ulong value)
    {
        if (value > 0) json.WriteNumber(name, value);
    }
}
