using System.Text.RegularExpressions;

namespace ActorCluster.Sql.Databases;

/// <summary>Splits libpq's two forms of an address (https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNSTRING).</summary>
static partial class LibpqSyntax
{
    /// <summary>Returns the values of a URL by keyword, or null if it is invalid.</summary>
    public static Dictionary<string, string>? OfUrl(string text)
    {
        if (Url().Match(text) is not { Success: true, Groups: var parts }) return null;
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var name in (string[])["user", "password", "host", "port", "dbname"])
        {
            var captures = parts[name].Captures.Select(capture => Uri.UnescapeDataString(capture.Value)).ToList();
            if (captures.Exists(value => value.Length > 0)) values[name] = string.Join(',', captures);
        }

        foreach (var parameter in parts["query"].Value.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            if (Array.ConvertAll(parameter.Split('=', 2), Uri.UnescapeDataString) is not [var name, var value]) return null;

            // This is the spelling of JDBC.
            if ((name, value) is ("ssl", "true")) values["sslmode"] = "require";
            else values[name] = value;
        }

        return values;
    }

    /// <summary>Returns the values of a text such as <c>host=db dbname=shop</c> by keyword, or null if it is invalid.</summary>
    public static Dictionary<string, string>? OfKeywords(string text)
    {
        if (Keywords().Match(text) is not { Success: true, Groups: var parts }) return null;
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in parts["name"].Captures.Zip(parts["value"].Captures)) values[name.Value] = Escape().Replace(value.Value, "$1");
        return values;
    }

    /// <summary>
    /// An at sign after the host and a number sign are invalid, because a password with a slash, a question mark or a number sign would otherwise
    /// be read as the host and the database.
    /// </summary>
    [GeneratedRegex("""
        ^\w+://
        (?:(?<user>[^:@/?\#]*)(?::(?<password>[^@/?\#]*))?@)?
        (?>(?:\[(?<host>[^\]@/?\#]+)\]|(?<host>[^:,@/?\#\[]*))(?::(?<port>\d*)|(?<port>))(?:,|(?=[/?]|$)))+?
        (?:/(?<dbname>[^@?\#]*))?
        (?:\?(?<query>[^@\#]*))?$
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Url();

    [GeneratedRegex(@"^(?>\s*(?<name>\w+)\s*=\s*(?:'(?<value>(?:[^'\\]|\\.)*)'|(?!')(?<value>(?:[^\s\\]|\\.)*)))*\s*$")]
    private static partial Regex Keywords();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex Escape();
}
