using System.Text;
using System.Text.Json.Nodes;
using ActorCluster.Client;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>Compares a mirror with an export, which the live cluster produces without the archive.</summary>
static class Exports
{
    public static string Canonical(string json) => json == "NULL" ? "null" : Canonical(JsonNode.Parse(json));

    /// <summary>Checks a kind whose name needs no conversion, and whose states and entries are JSON.</summary>
    public static async Task AssertEqualAsync(ActorClusterClient client, string kind, TestDatabase database)
    {
        using var export = new MemoryStream();
        await client.Transfer.ExportAsync(kind, export, ct: Soon);
        var expected = new List<(string Group, string Text)>();
        foreach (var line in Encoding.UTF8.GetString(export.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var grain = JsonNode.Parse(line)!;
            if (grain["part"] is null) expected.Add(($"{grain["identity"]}", Canonical(grain["state"])));
            expected.AddRange(
                from collection in grain["collections"]?.AsArray() ?? []
                from item in collection["items"]!.AsArray()
                select ($"{grain["identity"]}/{collection["name"]}/{item["key"]}", Canonical(item["value"])));
        }

        var rows = await database.QueryAsync($"SELECT identity, state FROM {kind}_grains");
        if (await database.OneAsync($"SELECT entries_table FROM mirror_kinds WHERE kind = '{kind}'") is not "NULL" and var entries)
        {
            var query = $"SELECT identity || '/' || collection || '/' || coalesce(key_text, ''), value_json FROM {entries} ORDER BY position";
            rows = [.. rows, .. await database.QueryAsync(query)];
        }

        var actual = rows.Select(row => row.Split('|', 2)).Select(row => (Group: row[0], Text: Canonical(row[1])));

        // The sort is stable, so the entries of a list stay in their order.
        Assert.NotEmpty(expected);
        Assert.Equal(expected.OrderBy(row => row.Group, StringComparer.Ordinal), actual.OrderBy(row => row.Group, StringComparer.Ordinal));
    }

    static string Canonical(JsonNode? node) => node switch
    {
        JsonObject members =>
            $"{{{string.Join(',', members.OrderBy(m => m.Key, StringComparer.Ordinal).Select(m => $"{m.Key}:{Canonical(m.Value)}"))}}}",
        JsonArray items => $"[{string.Join(',', items.Select(Canonical))}]",
        _ => node?.ToString() ?? "null",
    };
}
