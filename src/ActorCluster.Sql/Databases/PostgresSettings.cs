using System.Text.RegularExpressions;
using Npgsql;

namespace ActorCluster.Sql.Databases;

/// <summary>
/// Reads the three forms in which providers name a PostgreSQL database: a URL, Npgsql's connection string, and libpq's keywords
/// (https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNSTRING).
/// </summary>
static partial class PostgresSettings
{
    /// <summary>The parameters of libpq, with Npgsql's names for them.</summary>
    static readonly Dictionary<string, string> Parameters = new(StringComparer.Ordinal)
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

    public static string ParameterNames => string.Join(", ", Parameters.Keys);

    /// <summary>Returns null if the URL is invalid.</summary>
    public static NpgsqlConnectionStringBuilder? OfUrl(string text) => Validated(() => FromUrl(new Uri(text)));

    /// <summary>Returns null if the text is invalid in both forms. Npgsql alone would read all of libpq's keywords as one value.</summary>
    public static NpgsqlConnectionStringBuilder? OfPairs(string text) => Validated(() => new(text)) ?? Validated(() => FromKeywords(text));

    static NpgsqlConnectionStringBuilder? Validated(Func<NpgsqlConnectionStringBuilder> parse)
    {
        try
        {
            var settings = parse();

            // After a wrong separator, the password is a part of another value, which our log or the server's error would show.
            var hasStrayPassword =
                settings.Any(pair => !pair.Key.Contains("Password", StringComparison.Ordinal) && Password().IsMatch($"{pair.Value}"));
            return !hasStrayPassword && settings.Host?.Split(',').All(host => Host().IsMatch(host.Trim())) == true ? settings : null;
        }
        catch (Exception e) when (e is ArgumentException or FormatException or KeyNotFoundException or OverflowException or InvalidCastException)
        {
            // The exception can quote the password.
            return null;
        }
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
            Set(settings, name, Uri.UnescapeDataString(escaped));
        }

        return settings;
    }

    static NpgsqlConnectionStringBuilder FromKeywords(string text)
    {
        if (Keywords().Match(text) is not { Success: true } match) throw new FormatException();
        var settings = new NpgsqlConnectionStringBuilder();
        foreach (var (name, value) in match.Groups["name"].Captures.Zip(match.Groups["value"].Captures))
            Set(settings, name.Value, Escape().Replace(value.Value, "$1"));
        return settings;
    }

    static void Set(NpgsqlConnectionStringBuilder settings, string name, string value) =>
        settings[Parameters[name]] = name == "sslmode" ? value.Replace("-", "", StringComparison.Ordinal) : value;

    [GeneratedRegex(@"^(?>\s*(?<name>\w+)\s*=\s*(?:'(?<value>(?:[^'\\]|\\.)*)'|(?!')(?<value>(?:[^\s\\]|\\.)*)))*\s*$")]
    private static partial Regex Keywords();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escape();

    [GeneratedRegex(@"(password|pwd|psw)\s*=", RegexOptions.IgnoreCase)]
    private static partial Regex Password();

    /// <summary>Matches a name or an IP address with an optional port, and the folder or abstract name of a Unix socket.</summary>
    [GeneratedRegex(@"^(?:(?:[\w.-]+|\[[\w:.%]+\])(?::\d+)?|[0-9a-fA-F.]*(?::[0-9a-fA-F.]*){2,}(?:%\w+)?|(?:[/@]|[A-Za-z]:[\\/])[^=]*)$")]
    private static partial Regex Host();
}
