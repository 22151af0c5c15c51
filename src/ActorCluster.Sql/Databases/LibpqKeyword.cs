namespace ActorCluster.Sql.Databases;

/// <summary>A keyword of libpq (https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-PARAMKEYWORDS).</summary>
/// <param name="Name">The keyword.</param>
/// <param name="Variable">The environment variable that supplies its default, or null if it has none or the mirror can ignore it.</param>
/// <param name="Setting">Npgsql's name for it, or null if Npgsql has none.</param>
/// <param name="Values">The values that the mirror supports, which can be none, or null for any.</param>
sealed record LibpqKeyword(string Name, string? Variable, string? Setting = null, string[]? Values = null)
{
    static readonly string[] Modes = ["disable", "prefer", "require"];

    public static IReadOnlyList<LibpqKeyword> All { get; } =
    [
        new("host", "PGHOST"),
        new("port", "PGPORT"),
        new("dbname", "PGDATABASE", "Database"),
        new("user", "PGUSER", "Username"),
        new("password", Variable: null, "Password"), // Npgsql reads PGPASSWORD for each connection.
        new("passfile", "PGPASSFILE", "Passfile"),
        new("options", "PGOPTIONS", "Options"),
        new("application_name", "PGAPPNAME", "Application Name"),
        new("connect_timeout", "PGCONNECT_TIMEOUT", "Timeout"),
        new("channel_binding", "PGCHANNELBINDING", "Channel Binding", Modes),
        new("require_auth", "PGREQUIREAUTH", "Require Auth"),
        new("gssencmode", "PGGSSENCMODE", "GSS Encryption Mode", Modes),
        new("krbsrvname", "PGKRBSRVNAME", "Kerberos Service Name"),
        new("sslmode", "PGSSLMODE", "SSL Mode", ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"]),
        new("requiressl", "PGREQUIRESSL", Values: ["0", "1"]),
        new("sslnegotiation", "PGSSLNEGOTIATION", "SSL Negotiation", ["postgres", "direct"]),
        new("sslcert", "PGSSLCERT", "SSL Certificate"),
        new("sslkey", "PGSSLKEY", "SSL Key"),
        new("sslpassword", Variable: null, "SSL Password"),
        new("sslcertmode", "PGSSLCERTMODE", Values: ["allow", "disable"]),
        new("sslrootcert", "PGSSLROOTCERT", "Root Certificate"),
        new("ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION", Values: ["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"]),
        new("ssl_max_protocol_version", "PGSSLMAXPROTOCOLVERSION", Values: ["TLSv1.2", "TLSv1.3"]),

        // The other values prefer or demand a server to which the mirror cannot write.
        new("target_session_attrs", "PGTARGETSESSIONATTRS", "Target Session Attributes", ["any", "primary", "read-write"]),

        // These values describe what the mirror does anyway.
        new("load_balance_hosts", "PGLOADBALANCEHOSTS", Values: ["disable"]),
        new("sslsni", "PGSSLSNI", Values: ["1"]),
        new("sslcompression", Variable: null, Values: ["0"]),
        new("gssdelegation", "PGGSSDELEGATION", Values: ["0"]),
        new("client_encoding", Variable: null, Values: ["UTF8"]),
        new("keepalives", Variable: null, Values: ["1"]),

        new("hostaddr", "PGHOSTADDR", Values: []),
        new("service", "PGSERVICE", Values: []),
        new("sslcrl", "PGSSLCRL", Values: []),
        new("sslcrldir", "PGSSLCRLDIR", Values: []),
        new("requirepeer", "PGREQUIREPEER", Values: []),
        .. ((string[])
        [
            "fallback_application_name", "gsslib", "keepalives_count", "keepalives_idle", "keepalives_interval", "max_protocol_version",
            "min_protocol_version", "oauth_client_id", "oauth_client_secret", "oauth_issuer", "oauth_scope", "replication", "scram_client_key",
            "scram_server_key", "servicefile", "sslkeylogfile", "tcp_user_timeout",
        ]).Select(name => new LibpqKeyword(name, Variable: null, Values: [])),
    ];

    /// <summary>Gets whether it is a part of the server's address, which an Npgsql connection string never takes from the environment.</summary>
    public bool IsAddress => Name is "host" or "hostaddr" or "port" or "dbname" or "service";

    /// <summary>Returns a value in the spelling of <see cref="Values"/>.</summary>
    /// <param name="value">The value, which no error quotes, because a wrong separator can make the password a part of it.</param>
    /// <param name="source">The keyword or the variable that has the value.</param>
    /// <exception cref="SqlMirrorException">The mirror does not support the keyword or the value.</exception>
    public string Validate(string value, string source) => Values switch
    {
        null => value,
        [] => throw new SqlMirrorException($"{source} is not supported by the mirror; remove it, or set DataSource to your own NpgsqlDataSource"),
        _ => Array.Find(Values, each => Plain(each).Equals(Plain(value), StringComparison.OrdinalIgnoreCase))
            ?? throw new SqlMirrorException($"the value of {source} is not supported by the mirror; expected {string.Join(", ", Values)}"),
    };

    /// <summary>Returns a valid value as Npgsql spells it.</summary>
    public string Translate(string value) => Name switch
    {
        "sslmode" => Plain(value),
        "require_auth" => string.Join(',', value.Split(',').Select(method => method.TrimStart('!') switch
        {
            "password" => "Password",
            "md5" => "MD5",
            "gss" => "GSS",
            "sspi" => "SSPI",
            "scram-sha-256" => "ScramSHA256",
            "none" => "None",
            _ => throw new FormatException(),
        } is var name && method.StartsWith('!') ? $"!{name}" : name)),
        _ => value,
    };

    static string Plain(string value) => value.Replace("-", "", StringComparison.Ordinal);
}
