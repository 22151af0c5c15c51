using System.Net;
using ActorCluster.Benchmarks.VirtualActors;
using ActorCluster.Remoting.Tests.Tls;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>A PostgreSQL that accepts only TLS 1.2. Its certificate names 127.0.0.1, but not localhost.</summary>
public sealed class TlsServer : IAsyncLifetime
{
    PostgresServer _server = null!;

    /// <summary>Gets the folder with right.crt, which has signed the server's certificate, and wrong.crt.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("actorcluster-sql-tls-").FullName;

    public int Port { get; } = IPEndPoint.Parse(Ports.TakeAddress()).Port;

    internal TestDatabase Database => new(TestServers.Postgres, $"{_server.Connection};Pooling=false;Timeout=120");

    public async Task InitializeAsync()
    {
        if (!TestServers.HasPostgres || OperatingSystem.IsWindows()) return;
        File.SetUnixFileMode(Folder, File.GetUnixFileMode(Folder) | UnixFileMode.OtherExecute);
        var (right, wrong) = (new TestAuthority("right"), new TestAuthority("wrong"));
        await File.WriteAllTextAsync(Path.Combine(Folder, "right.crt"), right.Certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(Path.Combine(Folder, "wrong.crt"), wrong.Certificate.ExportCertificatePem());
        var files = right.Write(Path.Combine(Folder, "server"), right.Sign("server"));
        var directory = Path.Combine(Folder, "postgres");
        _server = await PostgresServer.StartAsync(directory, 10, new IPEndPoint(IPAddress.Loopback, Port), Soon);
        await Database.QueryAsync("CREATE DATABASE mirrors");
        await Database.QueryAsync("ALTER DATABASE mirrors SET default_transaction_read_only = on");
        await Database.QueryAsync("CREATE ROLE secured SUPERUSER LOGIN PASSWORD 'hunter'");
        await _server.CrashAsync();

        var data = Path.Combine(directory, "data");
        await File.WriteAllTextAsync(Path.Combine(data, "pg_hba.conf"), """
            hostssl all secured 127.0.0.0/8 scram-sha-256
            hostssl all all 127.0.0.0/8 trust

            """);
        await File.AppendAllTextAsync(Path.Combine(data, "postgresql.conf"), $"""
            ssl = on
            ssl_cert_file = '{files.Certificate}'
            ssl_key_file = '{files.Key}'
            ssl_max_protocol_version = 'TLSv1.2'
            fsync = off

            """);
        File.SetUnixFileMode(files.Key, UnixFileMode.UserRead);
        Assert.Equal(0, (await Programs.RunAsync("chown", ["-R", $"--reference={data}", Path.Combine(Folder, "server")])).Code);
        await _server.RestartAsync(Soon);
    }

    public async Task DisposeAsync()
    {
        if (_server is not null) await _server.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }
}
