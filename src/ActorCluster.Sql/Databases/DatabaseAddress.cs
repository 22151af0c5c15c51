using Npgsql;

namespace ActorCluster.Sql.Databases;

/// <summary>A SQLite file or a PostgreSQL database. No error quotes the text that it was parsed from, which can contain a password.</summary>
sealed class DatabaseAddress(string description, Func<Database> create)
{
    const string Expected = "expected the path of a SQLite file, postgresql://USER:PASSWORD@HOST/DATABASE, "
        + "Host=...;Database=...;Username=... or host=... dbname=... user=...";

    /// <exception cref="SqlMirrorException">The settings are invalid.</exception>
    public static DatabaseAddress Of(SqlMirrorOptions options)
    {
        if (options.DataSource is not { } source) return Parse(options.To);
        if (!string.IsNullOrEmpty(options.To)) throw new SqlMirrorException("both To and DataSource are set; remove one");
        if (PostgresSettings.OfNpgsql(source.ConnectionString) is not { Multiplexing: false } settings)
            throw new SqlMirrorException("DataSource has an invalid connection string, or uses multiplexing; the mirror needs its own connections");
        return Of(settings, source.CreateConnection);
    }

    public Database Create() => create();

    public override string ToString() => description;

    static DatabaseAddress Parse(string text)
    {
        if (string.IsNullOrWhiteSpace(text)) throw new SqlMirrorException($"no database is specified; {Expected}");
        var isUrl = text.StartsWith("postgres://", StringComparison.OrdinalIgnoreCase)
            || text.StartsWith("postgresql://", StringComparison.OrdinalIgnoreCase);
        var isPath = text.StartsWith('.') || Path.IsPathRooted(text);
        if (isUrl || (!isPath && text.Contains('=', StringComparison.Ordinal))) return OfPostgres(text, isUrl);

        // A mistyped URL must not become the name of a file.
        if (!isPath && text.AsSpan().ContainsAny(':', '@')) throw new SqlMirrorException($"the database is invalid; {Expected}");
        var path = Path.GetFullPath(text);
        return new DatabaseAddress(text, () => SqliteDatabase.Of(path));
    }

    static DatabaseAddress OfPostgres(string text, bool isUrl)
    {
        var environment = (string name) => Environment.GetEnvironmentVariable(name);
        var (settings, tls) = (isUrl ? PostgresSettings.OfUrl(text, environment) : PostgresSettings.OfPairs(text, environment))
            ?? throw new SqlMirrorException(isUrl
                ? "the URL of the database is invalid; give it a host, percent-encode its password, and use only libpq's keywords"
                : $"the connection string is invalid or has no host; {Expected}");

        // The lock belongs to the session, so it must end with the connection. Probes detect a lost server, which no timeout can during a load.
        settings.Pooling = settings.Multiplexing = settings.Enlist = settings.IncludeErrorDetail = false;
        settings.CommandTimeout = settings.MaxAutoPrepare = 0;
        (settings.TcpKeepAlive, settings.TcpKeepAliveTime, settings.TcpKeepAliveInterval) = (true, 20, 5);
        settings.ApplicationName ??= "actorcluster-mirror";
        var connection = settings.ConnectionString;
        return Of(settings, () => new(connection) { SslClientAuthenticationOptionsCallback = tls.Configure });
    }

    static DatabaseAddress Of(NpgsqlConnectionStringBuilder settings, Func<NpgsqlConnection> connect)
    {
        var owner = $"{Environment.MachineName} {Guid.NewGuid():N}";
        return new($"postgresql://{settings.Host}:{settings.Port}/{settings.Database}", () =>
        {
            var connection = connect();
            return new PostgresDatabase(connection, new PostgresLock(connection, keepsSessions: settings.Pooling, owner));
        });
    }
}
