using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;

namespace ActorCluster.Sql.Databases;

/// <summary>
/// Reads the three forms in which providers name a PostgreSQL database: a URL, libpq's keywords, and Npgsql's connection string. Npgsql gives some
/// settings a weaker meaning than libpq does, and ignores most of its environment variables, so all forms follow libpq here.
/// </summary>
sealed partial record PostgresSettings(NpgsqlConnectionStringBuilder Connection, PostgresTls Tls)
{
    const int DefaultPort = 5432;

    /// <summary>Returns null if the URL is invalid.</summary>
    /// <exception cref="SqlMirrorException">A keyword or a variable is not supported.</exception>
    public static PostgresSettings? OfUrl(string text, Func<string, string?> environment) => OfLibpq(LibpqSyntax.OfUrl(text), environment);

    /// <summary>Returns null if the text is invalid in both forms.</summary>
    /// <exception cref="SqlMirrorException">A keyword or a variable is not supported.</exception>
    public static PostgresSettings? OfPairs(string text, Func<string, string?> environment)
    {
        // Npgsql would read all of libpq's keywords as one value, and libpq would do the same with pairs between semicolons.
        var keywords = LibpqSyntax.OfKeywords(text);
        var isLibpq = AreKnown(keywords) && !text.Contains(';', StringComparison.Ordinal);
        return !isLibpq && OfNpgsql(text) is { } settings ? Complete(settings, [], environment, isLibpq: false) : OfLibpq(keywords, environment);
    }

    /// <summary>Reads Npgsql's connection string as it is, or returns null if it is invalid.</summary>
    public static NpgsqlConnectionStringBuilder? OfNpgsql(string text)
    {
        try
        {
            return new NpgsqlConnectionStringBuilder(text) is var settings && IsValid(settings) ? settings : null;
        }
        catch (Exception e) when (IsInvalidValue(e))
        {
            // The exception can quote the password.
            return null;
        }
    }

    /// <summary>No error names an unknown keyword, because it can be a part of the password.</summary>
    static bool AreKnown(Dictionary<string, string>? values) =>
        values?.Keys.All(name => LibpqKeyword.All.Any(keyword => keyword.Name == name)) == true;

    static PostgresSettings? OfLibpq(Dictionary<string, string>? values, Func<string, string?> environment) =>
        AreKnown(values) ? Complete([], values!, environment, isLibpq: true) : null;

    static PostgresSettings? Complete(
        NpgsqlConnectionStringBuilder settings, Dictionary<string, string> values, Func<string, string?> environment, bool isLibpq)
    {
        foreach (var keyword in LibpqKeyword.All)
        {
            if (values.TryGetValue(keyword.Name, out var given)) Set(settings, values, keyword, given, keyword.Name);
            else if (keyword.Variable is { } variable && environment(variable) is { Length: > 0 } value && (isLibpq || !keyword.IsAddress)
                && (keyword.Setting is null || !settings.ShouldSerialize(keyword.Setting)))
            {
                Set(settings, values, keyword, value, variable);
            }
        }

        if ((isLibpq && !TrySetHosts(settings, values)) || !IsValid(settings)) return null;

        // Npgsql rejects this setting for a single host. That host then rejects the mirror's writes instead, if it does not match.
        if (!settings.Host!.Contains(',', StringComparison.Ordinal)) settings.TargetSessionAttributes = null;

        // Npgsql demands channel binding only of a server that chooses SCRAM, so another one could ask for the password.
        if (settings.ChannelBinding == ChannelBinding.Require)
        {
            if (settings.RequireAuth is { } methods && methods.Contains("ScramSHA256", StringComparison.Ordinal) == methods.StartsWith('!'))
                throw new SqlMirrorException("channel_binding=require needs scram-sha-256, which require_auth excludes; change one of them");
            settings.RequireAuth = "ScramSHA256";
        }

        return new(settings, PostgresTls.TakeOver(settings, values, environment));
    }

    static void Set(NpgsqlConnectionStringBuilder settings, Dictionary<string, string> values, LibpqKeyword keyword, string value, string source)
    {
        values[keyword.Name] = value = keyword.Validate(value, source);
        try
        {
            if (keyword.Setting is { } setting && value.Length > 0) settings[setting] = keyword.Translate(value);
        }
        catch (Exception e) when (IsInvalidValue(e))
        {
            throw new SqlMirrorException($"the value of {source} is invalid, or not supported by the mirror; correct or remove it");
        }
    }

    /// <summary>libpq has one port for all hosts or one for each, and Npgsql appends the latter to their hosts.</summary>
    static bool TrySetHosts(NpgsqlConnectionStringBuilder settings, Dictionary<string, string> values)
    {
        var hosts = values.GetValueOrDefault("host", "").Split(',');
        var ports = Array.ConvertAll(values.GetValueOrDefault("port", "").Split(','), text =>
            text.Length == 0 ? DefaultPort : ushort.TryParse(text, CultureInfo.InvariantCulture, out var port) ? port : 0);
        if (ports.Contains(0) || (ports.Length > 1 && ports.Length != hosts.Length)) return false;
        if (ports.Length == 1) (settings.Host, settings.Port) = (string.Join(',', hosts), ports[0]);
        else settings.Host = string.Join(',', hosts.Zip(ports, (host, port) => $"{Bracketed(host)}:{port}"));
        return true;

        static string Bracketed(string host) => Uri.CheckHostName(host) == UriHostNameType.IPv6 && host[0] != '[' ? $"[{host}]" : host;
    }

    /// <summary>After a wrong separator, the password is a part of another value, which our log or the server's error would show.</summary>
    static bool IsValid(NpgsqlConnectionStringBuilder settings) =>
        !settings.Any(pair => !pair.Key.Contains("Password", StringComparison.Ordinal) && Password().IsMatch($"{pair.Value}"))
        && settings.Host?.Split(',').All(host => Host().IsMatch(host.Trim())) == true;

    static bool IsInvalidValue(Exception e) =>
        e is ArgumentException or FormatException or KeyNotFoundException or OverflowException or InvalidCastException;

    [GeneratedRegex(@"(password|pwd|psw)\s*=", RegexOptions.IgnoreCase)]
    private static partial Regex Password();

    /// <summary>Matches a name or an IP address with an optional port, and the folder or abstract name of a Unix socket.</summary>
    [GeneratedRegex(@"^(?:(?:[\w.-]+|\[[\w:.%]+\])(?::\d+)?|[0-9a-fA-F.]*(?::[0-9a-fA-F.]*){2,}(?:%\w+)?|(?:[/@]|[A-Za-z]:[\\/])[^=]*)$")]
    private static partial Regex Host();
}
