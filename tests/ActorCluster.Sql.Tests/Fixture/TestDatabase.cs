using System.Data.Common;
using System.Globalization;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>A database as an analyst sees it.</summary>
sealed class TestDatabase(string engine, string to)
{
    public string To => to;

    public bool IsSqlite => engine == TestServers.Sqlite;

    /// <summary>Returns each row as its values between vertical bars, in the same form for both databases.</summary>
    public async Task<string[]> QueryAsync(string sql)
    {
        await using DbConnection connection = IsSqlite
            ? new SqliteConnection($"Data Source={to};Pooling=false;Default Timeout=120")
            : new NpgsqlConnection(to);
        await connection.OpenAsync(Soon);
        await using var command = connection.CreateCommand();
        command.CommandText = sql;
        await using var reader = await command.ExecuteReaderAsync(Soon);
        var rows = new List<string>();
        while (await reader.ReadAsync(Soon)) rows.Add(string.Join('|', Enumerable.Range(0, reader.FieldCount).Select(i => TextOf(reader[i]))));
        return [.. rows];
    }

    public async Task<string> OneAsync(string sql) => Assert.Single(await QueryAsync(sql));

    public async Task ExpectAsync(string sql, params string[] rows) => Assert.Equal(rows, await QueryAsync(sql));

    /// <summary>Returns the whole text of a JSON column, with its members in one order.</summary>
    public async Task<string[]> JsonAsync(string sql) => [.. (await QueryAsync(sql)).Select(Exports.Canonical)];

    public SqlMirrorOptions Options(string archive, Action<SqlMirrorOptions>? configure = null)
    {
        var options = new SqlMirrorOptions { From = archive, To = to, PollInterval = TimeSpan.FromMilliseconds(50), MaxLag = TimeSpan.FromHours(1) };
        configure?.Invoke(options);
        return options;
    }

    /// <summary>Applies a point with a new mirror, as a follower does after a restart, and returns the mirror's log.</summary>
    public async Task<string> CopyAsync(string archive, Action<SqlMirrorOptions>? configure = null, DateTimeOffset? at = null)
    {
        var log = new MirrorLines();
        using var mirror = new SqlMirror(Options(archive, configure), log);
        await mirror.CopyAsync(at, progress: null, Soon);
        return log.ToString();
    }

    static string? TextOf(object value) => value switch
    {
        DBNull => "NULL",
        bool truth => truth ? "1" : "0",
        DateTime time => time.ToString("yyyy-MM-dd HH:mm:ss.FFFFFFF", CultureInfo.InvariantCulture),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };
}
