using System.Text.Json;

namespace ActorCluster.Cluster.Tests.Transfer.FromOrleans;

/// <summary>Every value that a silo stored reaches the ported state, or the import stops.</summary>
public sealed class OrleansStateTests(TransferKinds node, BankDatabase database) : IClassFixture<TransferKinds>, IClassFixture<BankDatabase>
{
    [PostgresFact]
    public async Task A_transactional_state_has_its_committed_value()
    {
        Assert.DoesNotContain("Warning", await ImportAsync(0, "funds=account:integer"));
        Assert.Equal(250, await node.Client.GetGrain<IAccount>(16).Balance());
        Assert.Equal(1750, await node.Client.GetGrain<IAccount>(-2).Balance());
    }

    [PostgresFact]
    public async Task A_transaction_in_doubt_stops_the_import() =>
        Assert.Contains("is in doubt", await ImportAsync(1, "prepared=logs:integer", "--allow-unknown"));

    [PostgresFact]
    public async Task A_journaled_state_is_read_from_its_snapshot()
    {
        await ImportAsync(0, "OrleansShop.SnapshotGrain=snapshots:string");
        Assert.Equal("""{"Balance":250}""", await StateAsync("snapshots"));
    }

    [PostgresFact]
    public async Task A_journaled_state_is_rebuilt_from_its_events()
    {
        await ImportAsync(0, "OrleansShop.LogGrain=logs:string");
        Assert.Equal("""{"Balance":250}""", await StateAsync("logs"));
        Assert.Contains("Apply(Doubled)", await ImportAsync(1, "OrleansShop.LogGrain=shelf:string", "--allow-unknown"));
    }

    [PostgresFact]
    public async Task Members_are_found_by_the_names_that_Json_NET_gave_them()
    {
        Assert.DoesNotContain("Warning", await ImportAsync(0, "profile=profile:string"));
        Assert.Equal(JsonSerializer.Serialize(OrleansShop.Profile.Sample()), await StateAsync("profile"));
    }

    [PostgresFact]
    public async Task References_address_the_ported_grains()
    {
        await ImportAsync(0, "contacts=contacts:string");
        var state = JsonElement.Parse(await StateAsync("contacts"));
        Assert.Equal(["account/16", "account/-2", "account/255+a+b"], state.GetProperty("Accounts").Deserialize<List<string>>());
        Assert.Equal($"meter/{Guid.AllBitsSet:N}", state.GetProperty("Meter").GetString());
        Assert.Equal(["snapshots/10", "logs/a/b"], state.GetProperty("Journals").Deserialize<List<string>>());
    }

    [Theory]
    [InlineData("""{"Meter":{"Id":{"Type":"meter","Key":"10"}}}""", "IGrainWithIntegerKey")]
    [InlineData("""{"Accounts":[{"Id":{"Type":"account","Key":"ann"}}]}""", "not an integer")]
    [InlineData("""{"Journals":[{"Id":{"Type":"diary","Key":"ann"}}]}""", "logs, snapshots")]
    public async Task An_ambiguous_reference_is_rejected(string state, string reason)
    {
        var line = $$"""{"identity":"bob","orleansState":{{state}}}""";
        Assert.Contains(reason, (await Assert.ThrowsAsync<GrainImportException>(() => node.Client.ImportAsync("contacts", line))).Message);
    }

    [PostgresFact]
    public async Task A_value_without_a_member_needs_a_flag()
    {
        Assert.Matches("'Remark'.*'Cached'.*--allow-unknown", await ImportAsync(1, "remarks=remarks:string"));
        Assert.Empty(await node.Client.ExportAsync("remarks"));
        Assert.Matches("Warning.*'Cached'.*'Remark'", await ImportAsync(0, "remarks=remarks:string", "--allow-unknown"));
        Assert.Equal("""{"Balance":250,"Remark":"late"}""", await StateAsync("remarks"));
    }

    [PostgresFact]
    public async Task A_zero_that_Orleans_omitted_becomes_the_initial_value_only_on_request()
    {
        Assert.Matches("Funds.Balance.*--omitted", await ImportAsync(1, "spent=spent:string"));
        await ImportAsync(0, "spent=spent:string", "--omitted", "default");
        Assert.Equal("""{"Balance":0}""", await StateAsync("spent"));
        await ImportAsync(0, "spent=spent:string", "--omitted", "initial", "--existing", "replace");
        Assert.Equal("""{"Balance":1000}""", await StateAsync("spent"));
    }

    [Fact]
    public async Task An_ordinary_import_only_warns()
    {
        var result = await node.Client.ImportAsync("spent", """{"identity":"bob","orleansState":{"Remark":"late"}}""");
        Assert.Matches("Funds.Balance.*'Remark'", Assert.Single(result.Warnings).Text);
        Assert.Equal("""{"Balance":1000,"Remark":"late"}""", await StateAsync("spent", "bob"));
    }

    async Task<string> StateAsync(string kind, string identity = "ann") => (await node.Client.Repair.InspectAsync(kind, identity)).StateJson;

    async Task<string> ImportAsync(int exitCode, string mapping, params string[] options)
    {
        var (code, _, errors) = await node.RunAsync(["import-orleans", "--connection", database.Connection, "--map", mapping, .. options]);
        Assert.True(code == exitCode, $"The exit code is {code}. {errors}");
        return errors;
    }
}
