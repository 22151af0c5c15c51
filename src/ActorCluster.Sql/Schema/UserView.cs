using System.Text.RegularExpressions;

namespace ActorCluster.Sql.Schema;

/// <summary>A view or a materialized view that a user has created.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Sql">Its definition, as the database prints it.</param>
sealed partial record UserView(string Name, string Sql)
{
    const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;

    /// <summary>The column, which may have quotes and the name of its relation.</summary>
    const string Identity = """(("[^"]+"|\b\w+)\.)?"?\bidentity\b"?""";

    /// <summary>The last arguments of a call that removes hyphens. PostgreSQL prints them with casts.</summary>
    const string HyphenToNothing = @",\s*'-'(::text)?\s*,\s*''";

    /// <summary>Returns whether the definition names a table or a view in a place where it can select from it.</summary>
    public bool Reads(string relation) => Regex.IsMatch(
        Sql, $"""(\bfrom|\bjoin|\bmain"?\.|[,(])\s*["`\[]?\b{Regex.Escape(relation)}\b""", Options | RegexOptions.NonBacktracking);

    /// <summary>
    /// Returns whether the definition shows that it takes the identities of a kind for 32 digits: it inserts hyphens into them, or it compares
    /// them and also has a source of such digits. A definition that removes their hyphens works with both spellings.
    /// </summary>
    public bool ExpectsKeysWithoutHyphens(MirroredKind kind) => !NormalizesIdentity().IsMatch(Sql)
        && ((SplitsIdentity().IsMatch(Sql) && Sql.Contains("'-'", StringComparison.Ordinal))
            || (ComparesIdentity().IsMatch(Sql) && (KeyWithoutHyphens().IsMatch(Sql) || Reads(kind.Grains) || Reads(kind.Entries))));

    [GeneratedRegex($@"replace\s*\(\s*{Identity}\s*{HyphenToNothing}", Options)]
    private static partial Regex NormalizesIdentity();

    [GeneratedRegex($"""substr(ing)?"?\s*\(\s*{Identity}""", Options)]
    private static partial Regex SplitsIdentity();

    [GeneratedRegex($@"{Identity}\s*(=|<>|!=|(not\s+)?in\b)|(=|<>|\busing\s*\()\s*{Identity}", Options)]
    private static partial Regex ComparesIdentity();

    [GeneratedRegex($"{HyphenToNothing}|'[0-9a-f]{{32}}['+]", Options)]
    private static partial Regex KeyWithoutHyphens();
}
