using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Market.Checks;

/// <summary>Checks the names and converters of a [GrainJson] context in states, queries and messages: docs/reference/serialization.md.</summary>
sealed class JsonContexts : Check
{
    public override int Runs => 3;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var preferences = new Preferences { DisplayName = id, PaysIn = Currency.Euro };
        var json = $$"""{"display_name":"{{id}}","pays_in":"Euro"}""";
        Assert.Equal(new Preferences(), await Grains.Profile(id).Swap(preferences));
        Assert.Equal(json, JsonNode.Parse((await Caller.Repair.InspectAsync("profile", id, ct)).StateJson)!.ToJsonString());

        var indexes = Grains.ListGrains("profile");
        await Eventually(async () => Assert.Single(await indexes.GetIndexesAsync(ct), index => index.ReadyPartitions == index.Partitions));
        Assert.Equal(preferences, (await Grains.Query<Preferences>("profile").Where(p => p.DisplayName == id).SingleAsync(ct)).State);

        using var http = new HttpClient();
        var body = new { preferences = new { display_name = "ann", pays_in = "Euro" } };
        using var response = await http.PostAsJsonAsync($"{Caller.Node}/cluster/v1/grains/profile/{id}/Swap", body, ct);
        Assert.Equal(json, await response.Content.ReadAsStringAsync(ct));
        await Caller.Repair.DeactivateAsync("profile", id, ct);
        Assert.Equal(preferences with { DisplayName = "ann" }, await Grains.Profile(id).Swap(preferences));
    }
}
