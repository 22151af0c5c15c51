using System.Net;
using ActorCluster.Benchmarks.VirtualActors;
using Npgsql;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>Gives each test empty databases. The tests share one PostgreSQL server, which some of them crash, so they run one at a time.</summary>
public sealed class TestServers : IAsyncLifetime
{
    public const string Name = "servers";
    public const string Sqlite = "sqlite";
    public const string Postgres = "postgres";

    const string Mirrors = "mirrors";

    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-sql-").FullName;
    int _created;

    /// <summary>Gets whether the tests use PostgreSQL. The full suite fails without it.</summary>
    public static bool HasPostgres => PostgresServer.Programs is not null || FullSuite.RequiresTools;

    public static TheoryData<string> Engines => HasPostgres ? [Sqlite, Postgres] : [Sqlite];

    internal PostgresServer Server { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        if (!HasPostgres) return;
        // The server's own user must reach its directory.
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.OtherExecute);
        Server = await PostgresServer.StartAsync(Path.Combine(_folder, "postgres"), 30, IPEndPoint.Parse(Ports.TakeAddress()), Soon);
        await new TestDatabase(Postgres, ConnectionOf("postgres", "public"))
            .QueryAsync($"CREATE DATABASE {Mirrors} TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'");
    }

    public async Task DisposeAsync()
    {
        if (HasPostgres) await Server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    internal string NewFolder() => Directory.CreateDirectory(Path.Combine(_folder, $"folder{++_created}")).FullName;

    internal async Task<TestDatabase> CreateAsync(string engine)
    {
        if (engine == Sqlite) return new TestDatabase(engine, Path.Combine(NewFolder(), "mirror.db"));
        var schema = $"schema{++_created}";
        var database = new TestDatabase(engine, ConnectionOf(Mirrors, schema));
        await database.QueryAsync($"CREATE SCHEMA {schema}");
        return database;
    }

    internal async Task<TestDatabase[]> CreateEachAsync() =>
        HasPostgres ? [await CreateAsync(Sqlite), await CreateAsync(Postgres)] : [await CreateAsync(Sqlite)];

    string ConnectionOf(string database, string schema) => new NpgsqlConnectionStringBuilder(Server.Connection)
    {
        Database = database,
        SearchPath = schema,
        Pooling = false,
        Timeout = (int)WaitTimeout.TotalSeconds,
        CommandTimeout = (int)WaitTimeout.TotalSeconds,
    }.ConnectionString;
}

[CollectionDefinition(TestServers.Name)]
public sealed class TestServersCollection : ICollectionFixture<TestServers>;

sealed class PostgresFactAttribute : FactAttribute
{
    public PostgresFactAttribute()
    {
        if (!TestServers.HasPostgres) Skip = "PostgreSQL is not installed";
    }
}
