using System.Diagnostics;
using System.Globalization;
using System.Net;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Systems;
using Npgsql;

namespace ActorCluster.Benchmarks.VirtualActors;

/// <summary>A PostgreSQL server for this run only, with its own data directory, that syncs before it responds.</summary>
sealed class PostgresServer : IDisposable, IAsyncDisposable
{
    /// <summary>The user, created by Debian's package, as which root runs the server, because PostgreSQL does not run as root.</summary>
    const string User = "postgres";

    readonly ServerProcess _process;

    PostgresServer(ServerProcess process, string connection) => (_process, Connection) = (process, connection);

    public string Connection { get; }

    /// <summary>The directory of the PostgreSQL binaries, or null if PostgreSQL is not installed.</summary>
    public static string? Programs { get; } = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Concat(Directory.Exists("/usr/lib/postgresql")
            ? Directory.GetDirectories("/usr/lib/postgresql").OrderDescending(StringComparer.Ordinal).Select(d => Path.Combine(d, "bin"))
            : [])
        .FirstOrDefault(d => File.Exists(Path.Combine(d, "initdb")) && File.Exists(Path.Combine(d, "postgres")));

    public static Task<PostgresServer> StartAsync(string directory, int connections, CancellationToken ct) =>
        StartAsync(directory, connections, address: null, ct);

    /// <summary>Starts a server on an address, or on a free one. A server that will be restarted needs an address that stays reserved.</summary>
    public static async Task<PostgresServer> StartAsync(string directory, int connections, IPEndPoint? address, CancellationToken ct)
    {
        var programs = Programs
            ?? throw new InvalidOperationException("PostgreSQL is not installed: neither PATH nor /usr/lib/postgresql has initdb and postgres");
        Directory.CreateDirectory(directory);
        if (Environment.UserName == "root") await RunAsync("chown", [User, directory], ct);
        var data = Path.Combine(directory, "data");
        var initialize = As(User, Path.Combine(programs, "initdb"), "-D", data, "-U", "benchmark", "-A", "trust", "--no-sync");
        await RunAsync(initialize[0], initialize[1..], ct);

        var endpoint = address ?? ServerProcess.FreeEndpoints(1)[0];
        var serve = As(
            User, Path.Combine(programs, "postgres"), "-D",
            data, "-c", "unix_socket_directories=", "-h", endpoint.Address.ToString(), "-p", endpoint.Port.ToString(CultureInfo.InvariantCulture),
            "-c", string.Create(CultureInfo.InvariantCulture, $"max_connections={connections}"));
        var process = new ServerProcess("postgres", endpoint, Path.Combine(Path.GetDirectoryName(directory)!, "postgres.log"), serve[0], serve[1..]);
        process.Start();
        var server = new PostgresServer(process, ConnectionTo(endpoint));
        await server.AnswersAsync(ct);
        return server;
    }

    /// <summary>Returns the CPU time of all the server's processes, and the bytes appended to its write-ahead log.</summary>
    public async Task<Usage> UsageAsync(CancellationToken ct)
    {
        var cpu = ProcessTree.ProcessorTime(_process.Id);
        await using var connection = new NpgsqlConnection(Connection);
        await connection.OpenAsync(ct);
        await using var position = new NpgsqlCommand("SELECT (pg_current_wal_insert_lsn() - '0/0')::bigint", connection);
        return new Usage(cpu.TotalMicroseconds, LogBytes: (long)(await position.ExecuteScalarAsync(ct))!);
    }

    public void Dispose() => _process.Dispose();

    /// <summary>Shuts the server down and waits until none of its processes uses the data directory.</summary>
    public async ValueTask DisposeAsync()
    {
        await CrashAsync();
        Dispose();
    }

    /// <summary>Starts the server again after <see cref="CrashAsync"/>, and waits until it has recovered.</summary>
    public Task RestartAsync(CancellationToken ct)
    {
        _process.Start();
        return AnswersAsync(ct);
    }

    /// <summary>Ends all the server's processes without a checkpoint.</summary>
    public async Task CrashAsync()
    {
        const int immediateShutdown = 3; // SIGQUIT
        if (_process.IsRunning) _process.Signal(immediateShutdown);
        while (_process.IsRunning) await Task.Delay(TimeSpan.FromMilliseconds(20));
    }

    static string ConnectionTo(IPEndPoint endpoint) => new NpgsqlConnectionStringBuilder
    {
        Host = endpoint.Address.ToString(),
        Port = endpoint.Port,
        Username = "benchmark",
        Database = "postgres",
        MaxPoolSize = 100,
        MaxAutoPrepare = 10,
        AutoPrepareMinUsages = 1,
    }.ConnectionString;

    async Task AnswersAsync(CancellationToken ct)
    {
        await using var database = NpgsqlDataSource.Create(Connection);
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                await using var connection = await database.OpenConnectionAsync(ct);
                return;
            }
            catch (NpgsqlException) when (attempt < 1000)
            {
                _process.ThrowIfEnded();
                await Task.Delay(TimeSpan.FromMilliseconds(100), ct);
            }
        }
    }

    /// <summary>Wraps a command so that it switches user and then execs the program, which lets signals reach the program.</summary>
    static string[] As(string user, params string[] command) =>
        Environment.UserName == "root" ? ["setpriv", "--reuid", user, "--regid", user, "--clear-groups", .. command] : command;

    static async Task RunAsync(string program, IReadOnlyList<string> arguments, CancellationToken ct)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(ct), process.StandardError.ReadToEndAsync(ct));
        await process.WaitForExitAsync(ct);
        await output;
        if (process.ExitCode != 0) throw new InvalidOperationException($"{program} ended with exit code {process.ExitCode}: {(await errors).Trim()}");
    }
}
