using System.Net;
using ActorCluster.Benchmarks.Systems;
using Npgsql;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>A PgBouncer in transaction mode, in front of one test database.</summary>
sealed class PgBouncer(ServerProcess process, TestDatabase pooled) : IDisposable
{
    /// <summary>Gets the program, or null if it is not installed.</summary>
    public static string? Program { get; } = $"{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin".Split(':')
        .Select(directory => Path.Combine(directory, "pgbouncer")).FirstOrDefault(File.Exists);

    public TestDatabase Database => pooled;

    public static async Task<PgBouncer> StartAsync(TestDatabase database, string folder)
    {
        var (server, address) = (new NpgsqlConnectionStringBuilder(database.To), IPEndPoint.Parse(Ports.TakeAddress()));
        var (settings, connect) = (Path.Combine(folder, "pgbouncer.ini"), $"SET search_path = {server.SearchPath}");

        // With the round robin, consecutive transactions of a client get different sessions. PgBouncer does not run as root.
        await File.WriteAllTextAsync(settings, $"""
            [databases]
            pooled = host={server.Host} port={server.Port} dbname={server.Database} user={server.Username} connect_query='{connect}'
            [pgbouncer]
            listen_addr = {address.Address}
            listen_port = {address.Port}
            unix_socket_dir =
            auth_type = any
            admin_users = {server.Username}
            pool_mode = transaction
            server_round_robin = 1
            {(Environment.UserName == "root" ? "user = postgres" : "")}

            """);
        var process = new ServerProcess("pgbouncer", address, Path.Combine(folder, "pgbouncer.log"), Program ?? "pgbouncer", [settings]);
        process.Start();
        await UntilAsync(() =>
        {
            process.ThrowIfEnded();
            return process.LogTail().Any(line => line.Contains("process up", StringComparison.Ordinal));
        });
        (server.Port, server.Database, server.SearchPath, server.MaxAutoPrepare) = (address.Port, "pooled", null, 0);
        return new(process, new TestDatabase(TestServers.Postgres, server.ConnectionString));
    }

    /// <summary>Runs a command of the administration console, which understands only the simple queries of psql.</summary>
    public async Task AdministerAsync(string command)
    {
        var address = new NpgsqlConnectionStringBuilder(pooled.To);
        var (code, output) = await Programs.RunAsync(
            "psql", ["-Xw", $"host={address.Host} port={address.Port} user={address.Username} dbname=pgbouncer", "-c", command]);
        Assert.True(code == 0, output);
    }

    public void Dispose() => process.Dispose();
}

sealed class PgBouncerFactAttribute : FactAttribute
{
    public PgBouncerFactAttribute()
    {
        if (!FullSuite.RequiresTools && (PgBouncer.Program is null || !TestServers.HasPostgres)) Skip = "PgBouncer or PostgreSQL is not installed";
    }
}
