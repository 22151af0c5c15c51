using System.Security.Cryptography;
using System.Text;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Serialization;
using ActorCluster.Sql.Databases;
using ActorCluster.Sql.Values;

namespace ActorCluster.Sql.Schema;

/// <summary>Writes the SQL of views. Each column is a deterministic expression over one row, so that an index can have the same one.</summary>
sealed class ViewQueries(Database database)
{
    /// <summary>Returns a short text that changes with a definition.</summary>
    public static string HashOf(string sql) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(sql)), 0, 8);

    /// <summary>Returns the query of a view, or that of a number of its first columns.</summary>
    public string QueryOf(MirroredKind kind, View view, int count = int.MaxValue)
    {
        var columns = view.ColumnNames.Take(count).Select(name => $"{ExpressionOf(view, name)} AS {SqlNames.Quote(name)}");
        return $"SELECT\n  {string.Join(",\n  ", columns)}\nFROM {SqlNames.Quote(kind.TableOf(view))}{FilterOf(view)}";
    }

    /// <summary>Returns the clause that selects the rows of a view from its table, which is empty for the states.</summary>
    public string FilterOf(View view) => view.Collection is null ? "" : $" WHERE collection = {database.LiteralOf(view.Collection)}";

    /// <summary>Returns null if the view has no such column.</summary>
    public string? ExpressionOf(View view, string name)
    {
        if (name == ValueSource.Identity && view.Schema is { HasGuidKey: true }) return Hyphenated(name);
        if (view.FixedColumns.Contains(name, StringComparer.Ordinal)) return name;
        if (view.Columns.Find(column => column.Name == name) is not { } found) return null;
        if (found is { Source.Column: ValueSource.Position } or { Source.Column: ValueSource.Identity, Type: ColumnType.Verbatim })
            return found.Source.Column;

        var member = view.Schema?.Find(found.Source, view.NotedFields);
        if (member is null && found.Type is not (ColumnType.Name or ColumnType.Identity)) return database.ExpressionOf(found);
        var json = member is null ? StoredJsonOf(found.Source) : JsonOf(view, view.Schema!, member);
        return found.Type switch
        {
            // A value without a name, such as a combination of flags, stays as it is stored.
            ColumnType.Name => EnumIn(json, member?.EnumMembers ?? [], known => known.Name, otherwise: database.TextOf(json)),
            ColumnType.Text => TextIn(json, member!),
            ColumnType.Identity => IdentityIn(database.TextOf(json), member?.ReferencedKey ?? SchemaKey.Text),
            _ => database.ExpressionOf(found.Type, json),
        };
    }

    /// <summary>Returns an expression for a member's text in the spelling that the grain would write, whichever an earlier type has stored.</summary>
    string TextIn(string json, MemberSchema member)
    {
        var text = database.ExpressionOf(ColumnType.Text, json);
        return member.Type == SchemaType.Guid ? $"CAST(lower({text}) AS text)"
            : member.Type == SchemaType.Text ? EnumIn(json, member.EnumMembers, known => known.Text, otherwise: text)
            : text;
    }

    /// <summary>Returns an expression for the JSON at a location, which is NULL if a row has none there.</summary>
    string StoredJsonOf(ValueSource source) => source.Member is null ? source.Column : database.MemberOf(source.Column, source.Member);

    /// <summary>Returns an expression for the JSON that the grain would read for a member, which is NULL if only its code can know that.</summary>
    string JsonOf(View view, ViewSchema schema, MemberSchema member)
    {
        if (member.Name.Length == 0) return view.JsonColumn;
        var noted = view.NotedFields.Where(note => ViewSchema.Reads(member, note.Field) && !member.Names.Contains(note.Property));
        List<string> places =
        [
            .. member.Names.Select(Unclaimed),
            .. noted.Select(note => $"CASE WHEN {IsNoted(note)} THEN {Stored(note.Property)} END"),
            .. member.FormerNames.Select(Unclaimed),
        ];
        if (member.InitialJson.Length > 0)
        {
            // A grain without a stored state has the initial one, but the value of an entry can be null.
            var text = Encoding.UTF8.GetString(StorableText.OfJson(Encoding.UTF8.GetBytes(member.InitialJson)).Span);
            var initial = $"CAST({database.LiteralOf(text)} AS {database.Types.Json})";
            places.Add(view.Collection is null ? initial : $"CASE WHEN {view.JsonColumn} <> 'null' THEN {initial} END");
        }

        var json = places is [var only] ? only : $"coalesce({string.Join(", ", places)})";

        // A migration can change any member.
        return schema.StateVersion is { } version ? $"CASE WHEN state_version = {version} THEN {json} END" : json;

        string Stored(string name) => database.MemberOf(view.JsonColumn, StorableText.Of(name));

        string IsNoted(NotedField note) => $"coalesce({database.Types.Find}(CAST({Stored(note.Property + Metadata.NotesSuffix)} AS text), "
            + $"{database.LiteralOf($"\"{note.Field}\"")}), 0) > 0";

        // A getter can have returned another field in the version that wrote a row.
        string Unclaimed(string name) =>
            view.NotedFields.Where(note => note.Property == name && schema.Members.Any(other => other != member && other.Field == note.Field))
                .Aggregate(Stored(name), (stored, note) => $"CASE WHEN NOT {IsNoted(note)} THEN {stored} END");
    }

    /// <summary>Spells a key as a <see cref="Guid"/> is spelled in JSON. An identity that is not such a key stays as it is.</summary>
    static string Hyphenated(string identity) =>
        $"CAST(CASE WHEN length({identity}) >= 32 AND ltrim(substr({identity}, 1, 32), '0123456789abcdef') = '' "
        + $"AND substr({identity}, 33, 1) IN ('', '+') THEN substr({identity}, 1, 8) || '-' || substr({identity}, 9, 4) || '-' || "
        + $"substr({identity}, 13, 4) || '-' || substr({identity}, 17, 4) || '-' || substr({identity}, 21) ELSE {identity} END AS text)";

    string IdentityIn(string reference, SchemaKey key)
    {
        var identity = $"substr({reference}, {database.Types.Find}({reference}, '/') + 1)";
        return ViewSchema.IsGuid(key) ? Hyphenated(identity) : $"CAST({identity} AS text)";
    }

    /// <summary>A converter that writes texts also reads numbers and names, and prefers an exact match to one in another case.</summary>
    string EnumIn(string json, IList<EnumSchema> members, Func<EnumSchema, string> shown, string otherwise)
    {
        if (members.Count == 0) return otherwise;
        var (stored, texts) = (database.TextOf(json), members.Where(member => member.Text.Length > 0).ToList());
        var spellings = texts.Select(member => (Text: member.Text, Member: member))
            .Concat(texts.Select(member => (Text: member.Name, Member: member)))
            .Concat(members.Select(member => (Text: member.Number, Member: member)))
            .DistinctBy(spelling => spelling.Text).ToList();
        var inAnyCase = texts.Count == 0 ? otherwise : Match(text => $"lower({text})", otherwise);
        return $"CAST({Match(text => text, inAnyCase)} AS text)";

        string Match(Func<string, string> fold, string others) => spellings.Aggregate(
            new StringBuilder($"CASE {fold(stored)}"),
            (sql, spelling) => sql.Append(" WHEN ").Append(fold(Literal(spelling.Text))).Append(" THEN ").Append(Literal(shown(spelling.Member))),
            sql => $"{sql} ELSE {others} END");

        string Literal(string text) => database.LiteralOf(StorableText.Of(text));
    }
}
