using System.IO.Compression;
using ActorCluster.Sql.Tests.Fixture;
using Npgsql;

namespace ActorCluster.Sql.Tests.Upgrades;

/// <summary>A database that the mirror of a release wrote, and the backup that it follows. Data/Write.cs describes their contents.</summary>
sealed record ReleasedMirror(TestDatabase Database, string Archive)
{
    public const string Stored = "stored", Typed = "typed";

    /// <param name="servers">The servers.</param>
    /// <param name="engine">The kind of database.</param>
    /// <param name="views"><see cref="Stored"/> or <see cref="Typed"/>.</param>
    /// <param name="release">The release that wrote the database.</param>
    public static async Task<ReleasedMirror> RestoreAsync(TestServers servers, string engine, string views, string release = "0.7.0")
    {
        var folder = servers.NewFolder();
        await ZipFile.ExtractToDirectoryAsync(Path.Combine(AppContext.BaseDirectory, "Upgrades", "Data", $"mirrors-{release}.zip"), folder, Soon);
        var archive = Path.Combine(folder, "archive");
        if (engine == TestServers.Sqlite) return new(new TestDatabase(engine, Path.Combine(folder, $"{views}.db")), archive);

        // The lines that begin with a backslash are commands of psql.
        var database = await servers.CreateAsync(engine);
        var schema = new NpgsqlConnectionStringBuilder(database.To).SearchPath;
        var dump = (await File.ReadAllLinesAsync(Path.Combine(folder, $"{views}.sql"), Soon)).Where(line => !line.StartsWith('\\'));
        await database.QueryAsync($"DROP SCHEMA {schema};\n{string.Join('\n', dump)}\nALTER SCHEMA released_mirror RENAME TO {schema}");
        return new(database, archive);
    }
}
