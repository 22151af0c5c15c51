using Npgsql;

namespace ActorCluster.Sql.Databases;

/// <summary>A SQLite file or a PostgreSQL database. No error quotes the text that it was parsed from, which can contain a password.</summary>
sealed class DatabaseAddress(string description, Func<Database> create)
{
    const string Expected = "expected the path of a SQLite file, postgresql://USER:PASSWORD@HOST/DATABASE or Host=...;Database=...;Username=...";

    /// <summary>The parameters of libpq's URLs, with Npgsql's names for them.</summary>
    static readonly Dictionary<string, string> UrlParameters = new(StringComparer.Ordinal)
    {
        ["host"] = "Host",
        ["port"] = "Port",
        ["dbname"] = "Database",
        ["user"] = "Username",
        ["password"] = "Password",
        ["options"] = "Options",
        ["application_name"] = "Application Name",
        ["connect_timeout"] = "Timeout",
        ["channel_binding"] = "Channel Binding",
        ["sslmode"] = "SSL Mode",
        ["sslcert"] = "SSL Certificate",
        ["sslkey"] = "SSL Key",
        ["sslrootcert"] = "Root Certificate",
    };

    /// <exception cref="SqlMirrorException">The text is invalid.</exception>
    public static DatabaseAddress Parse(string text)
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

    public Database Create() => create();

    public override string ToString() => description;

    static DatabaseAddress OfPostgres(string text, bool isUrl)
    {
        NpgsqlConnectionStringBuilder settings;
        try
        {
            settings = isUrl ? FromUrl(new Uri(text)) : new NpgsqlConnectionStringBuilder(text);
        }
        catch (Exception e) when (e is ArgumentException or FormatException or KeyNotFoundException or OverflowException or InvalidCastException)
        {
            // The inner exception can quote the password.
            var parameters = string.Join(", ", UrlParameters.Keys);
            throw new SqlMirrorException(isUrl
                ? $"the URL of the database is invalid; percent-encode its password, and use only the parameters {parameters}"
                : $"the connection string is invalid; {Expected}");
        }

        if (string.IsNullOrEmpty(settings.Host)) throw new SqlMirrorException($"the database has no host; {Expected}");

        // The lock belongs to the session, so it must end with the connection. Probes detect a lost server, which no timeout can during a load.
        settings.Pooling = settings.Multiplexing = settings.Enlist = settings.IncludeErrorDetail = false;
        settings.CommandTimeout = settings.MaxAutoPrepare = 0;
        (settings.TcpKeepAlive, settings.TcpKeepAliveTime, settings.TcpKeepAliveInterval) = (true, 20, 5);
        settings.ApplicationName ??= "actorcluster-mirror";
        var connection = settings.ConnectionString;
        return new($"postgresql://{settings.Host}:{settings.Port}/{settings.Database}", () => new PostgresDatabase(new NpgsqlConnection(connection)));
    }

    static NpgsqlConnectionStringBuilder FromUrl(Uri url)
    {
        // A password with a slash, a question mark or a number sign would otherwise be read as the host and the database.
        if ((url.PathAndQuery + url.Fragment).Contains('@', StringComparison.Ordinal) || url.Fragment.Length > 0) throw new FormatException();
        var settings = new NpgsqlConnectionStringBuilder { Host = url.Host };
        if (url.Port > 0) settings.Port = url.Port;
        if (url.AbsolutePath.Length > 1) settings.Database = Uri.UnescapeDataString(url.AbsolutePath[1..]);
        var user = url.UserInfo.Split(':', 2);
        if (user[0].Length > 0) settings.Username = Uri.UnescapeDataString(user[0]);
        if (user.Length > 1) settings.Password = Uri.UnescapeDataString(user[1]);
        foreach (var parameter in url.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            if (parameter.Split('=', 2) is not [var name, var escaped]) throw new FormatException();
            var value = Uri.UnescapeDataString(escaped);
            settings[UrlParameters[name]] = name == "sslmode" ? value.Replace("-", "", StringComparison.Ordinal) : value;
        }

        return settings;
    }
}
