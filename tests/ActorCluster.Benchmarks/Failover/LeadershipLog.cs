using System.Globalization;

namespace ActorCluster.Benchmarks.Failover;

/// <summary>
/// Reads the new lines about one group from a node's log. Each line starts with the time at which it was logged:
/// <c>2026-03-01T12:00:00.123Z info RaftGroupActor: group 1002: Leader in term 5, leader …</c>.
/// </summary>
sealed class LeadershipLog
{
    readonly string _file;
    readonly long _from;
    readonly string _mark;

    /// <param name="file">The node's log.</param>
    /// <param name="group">The group's id.</param>
    public LeadershipLog(string file, ulong group)
    {
        _file = file;
        _from = new FileInfo(file).Length;
        _mark = string.Create(CultureInfo.InvariantCulture, $"RaftGroupActor: group {group}: ");
    }

    /// <summary>Returns the time at which the replica first stopped following a leader.</summary>
    public DateTimeOffset? Lost(DateTimeOffset after) => First(after, static what => !what.StartsWith("Leader ", StringComparison.Ordinal));

    /// <summary>When the replica first became leader.</summary>
    public DateTimeOffset? Led(DateTimeOffset after) => First(after, static what => what.StartsWith("Leader ", StringComparison.Ordinal));

    DateTimeOffset? First(DateTimeOffset after, Func<string, bool> is_)
    {
        using var stream = new FileStream(_file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        stream.Position = _from;
        using var reader = new StreamReader(stream);
        while (reader.ReadLine() is { } line)
        {
            var at = line.IndexOf(_mark, StringComparison.Ordinal);
            if (at < 0 || !is_(line[(at + _mark.Length)..])) continue;
            if (TryTime(line, after) is { } time) return time;
        }

        return null;
    }

    /// <summary>Parses a line's timestamp, which contains only the time of day up to release 0.4.0.</summary>
    static DateTimeOffset? TryTime(string line, DateTimeOffset after)
    {
        const string format = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";
        if (DateTimeOffset.TryParseExact(line.Split(' ')[0], format, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var logged))
            return logged;
        if (!TimeSpan.TryParseExact(line.AsSpan(0, Math.Min(12, line.Length)), @"hh\:mm\:ss\.fff", CultureInfo.InvariantCulture, out var time))
            return null;
        var at = new DateTimeOffset(after.UtcDateTime.Date, TimeSpan.Zero) + time;
        return at < after.AddHours(-12) ? at.AddDays(1) : at;
    }
}
