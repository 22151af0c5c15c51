using ActorCluster.Protocol.Deployments;
using ActorCluster.Sql.Databases;

namespace ActorCluster.Sql.Schema;

/// <summary>Notes the columns that do not show what the grains would say.</summary>
sealed class SchemaNotes(Database database, ViewQueries queries)
{
    public const string OtherVersions = "the members of states with another version than the application's are NULL; run 'actorctl grain migrate'";

    const string Undeclared = "these columns have only stored values, because the class does not declare them";
    const string ByCode = "these columns have stored values or NULL, although the class has code that can give them other values";
    const string Correctable = "the option --typed-views (TypedViews) would correct these columns";

    /// <summary>A deployment must not make the mirror read whole tables.</summary>
    const int SampledRows = 10_000;

    /// <summary>Notes what the views lack although they follow the schema.</summary>
    public async Task NoteGapsAsync(MirroredKind kind, CancellationToken ct)
    {
        foreach (var view in kind.Views)
        {
            var columns = view.Columns.Where(column => column.Source.Column == view.JsonColumn)
                .ToLookup(column => view.Schema?.Find(column.Source, view.NotedFields)?.DependsOnCode, column => column.Name);
            Replace(kind, view, (Undeclared, view.Schema is { IsOpen: false } ? columns[null] : []), (ByCode, columns[true]));
        }

        if (!kind.MayHaveOtherVersions) return;
        kind.MayHaveOtherVersions = kind.States.Schema is { Members.Count: > 0, StateVersion: var version }
            && await database.QueryAsync($"SELECT 1 FROM {SqlNames.Quote(kind.Grains)} WHERE state_version <> {version} LIMIT 1", [], ct) is [_];
        if (kind.MayHaveOtherVersions) kind.Note(OtherVersions);
        else kind.Notes.Remove(OtherVersions);
    }

    /// <summary>Notes the columns that would have other values if the views followed the schema.</summary>
    public async Task NoteCorrectionsAsync(MirroredKind kind, KindSchema declared, CancellationToken ct)
    {
        foreach (var view in kind.Views)
        {
            var schema = new ViewSchema(declared, view);
            List<string> wrong = schema.HasGuidKey ? [ValueSource.Identity] : [];
            var members = view.Columns.GroupBy(column => column.Source).Where(same => schema.Find(same.Key, view.NotedFields) is not null).ToList();
            if (members.Count > 0)
            {
                var tests = members.Select(columns => $"max(CASE WHEN {DiffersIn(view, schema, columns)} THEN 1 END)");
                var rows = $"SELECT * FROM {SqlNames.Quote(kind.TableOf(view))}{queries.FilterOf(view)} LIMIT {SampledRows}";
                var found = (await database.QueryAsync($"SELECT {string.Join(", ", tests)} FROM ({rows}) AS sample", [], ct))[0];
                wrong.AddRange(members.Where((_, i) => found[i] is not DBNull).SelectMany(columns => columns, (_, column) => column.Name));
            }

            Replace(kind, view, (Correctable, wrong));
        }
    }

    static void Replace(MirroredKind kind, View view, params (string Text, IEnumerable<string> Columns)[] notes)
    {
        var prefix = $"in {view.Name}, ";
        kind.Notes.RemoveWhere(note => note.StartsWith(prefix, StringComparison.Ordinal));
        foreach (var (text, columns) in notes)
        {
            if (string.Join(", ", columns) is { Length: > 0 } names) kind.Note($"{prefix}{text}: {names}");
        }
    }

    string DiffersIn(View view, ViewSchema schema, IGrouping<ValueSource, ViewColumn> columns)
    {
        var (stored, member) = (queries.StoredJsonOf(columns.Key), schema.Find(columns.Key, view.NotedFields)!);
        var isMissing = $"({stored} IS NULL) <> ({queries.JsonOf(view, schema, member)} IS NULL)";
        if (database.Types.HasRichTypes && columns.Any(column => column.Type == ColumnType.Time))
            return $"{isMissing} OR substr({database.TextOf(stored)}, 1, 10) IN ('0001-01-01', '9999-12-31')";
        return member is { Type: SchemaType.Guid } or { Type: SchemaType.Text, EnumMembers.Count: > 0 }
            ? $"{isMissing} OR {queries.TextIn(stored, member)} <> {database.TextOf(stored)}"
            : isMissing;
    }
}
