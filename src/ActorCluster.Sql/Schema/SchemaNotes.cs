using ActorCluster.Sql.Databases;

namespace ActorCluster.Sql.Schema;

/// <summary>Notes the columns that do not show what the grains would say.</summary>
sealed class SchemaNotes(Database database)
{
    public const string OtherVersions = "the members of states with another version than the application's are NULL; run 'actorctl grain migrate'";

    const string Undeclared = "these columns have only stored values, because the class does not declare them";
    const string ByCode = "these columns have stored values or NULL, although the class has code that can give them other values";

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

    static void Replace(MirroredKind kind, View view, params (string Text, IEnumerable<string> Columns)[] notes)
    {
        var prefix = $"in {view.Name}, ";
        kind.Notes.RemoveWhere(note => note.StartsWith(prefix, StringComparison.Ordinal));
        foreach (var (text, columns) in notes)
        {
            if (string.Join(", ", columns) is { Length: > 0 } names) kind.Note($"{prefix}{text}: {names}");
        }
    }
}
