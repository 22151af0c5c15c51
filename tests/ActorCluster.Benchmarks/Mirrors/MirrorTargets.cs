using ActorCluster.Benchmarks.VirtualActors;
using Npgsql;

namespace ActorCluster.Benchmarks.Mirrors;

/// <summary>Creates empty databases.</summary>
sealed class MirrorTargets(PostgresServer server, string directory)
{
    public const string Postgres = "PostgreSQL";

    int _created;

    public static string[] Engines { get; } = [Postgres, "SQLite"];

    public static async Task ExecuteAsync(string connectionString, string sql, CancellationToken ct)
    {
        await using var source = NpgsqlDataSource.Create(connectionString);
        await using var command = source.CreateCommand(sql);
        command.CommandTimeout = 0;
        await command.ExecuteNonQueryAsync(ct);
    }

    /// <summary>Returns the connection string or the path of a new database.</summary>
    public async Task<string> CreateAsync(string engine, CancellationToken ct)
    {
        var name = $"mirror{++_created}";
        if (engine != Postgres) return Path.Combine(directory, $"{name}.db");
        await ExecuteAsync(server.Connection, $"CREATE DATABASE {name} TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'", ct);

        // No load should pay for writing out the one before it.
        await ExecuteAsync(server.Connection, "CHECKPOINT", ct);
        return new NpgsqlConnectionStringBuilder(server.Connection) { Database = name, CommandTimeout = 0 }.ConnectionString;
    }
}
