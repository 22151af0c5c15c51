using ActorCluster.Benchmarks.VirtualActors;
using Microsoft.Extensions.DependencyInjection;
using OrleansShop;

namespace ActorCluster.Cluster.Tests.Transfer.FromOrleans;

/// <summary>A real Orleans silo writes to PostgreSQL, actorctl imports the rows, and the ported grains are called.</summary>
public sealed class OrleansImportTests(TransferKinds node) : IClassFixture<TransferKinds>, IDisposable
{
    static readonly Guid Id = new("00112233-4455-6677-8899-aabbccddeeff");
    static readonly string Basket = typeof(BasketState).FullName!;

    /// <summary>Orleans stores all but the first two as numbers.</summary>
    static readonly string[] Owners = ["alice", "zoë+1", "42", "0", "cafe+Bar", $"{Guid.AllBitsSet:N}"];

    /// <summary>PostgreSQL may run as another user, who must be able to enter the directory.</summary>
    readonly string _directory = Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), $"actorcluster-{Guid.NewGuid():N}")).FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [PostgresFact]
    public async Task The_state_that_a_silo_stored_is_imported_and_its_grains_are_called()
    {
        await using var postgres = await PostgresServer.StartAsync(Path.Combine(_directory, "postgres"), connections: 20, Soon);
        var connection = $"{postgres.Connection};Timeout=120;Command Timeout=120";
        await WriteWithOrleansAsync(connection);
        await OrleansSilo.ExecuteAsync(connection, "CREATE TABLE OrleansRemindersTable AS SELECT 1");

        Assert.Equal($"""
            state/{Basket}: 6 row(s) of service 'shop'
            state/OrleansShop.Reading: 2 row(s) of service 'shop'
            stock/OrleansShop.Reading: 4 row(s) of service 'shop'

            """, (await RunAsync()).Output);
        Assert.Contains("selects both", (await RunAsync("state=basket:lowercase")).Errors);
        Assert.Contains("loses its letter case", (await RunAsync($"{Basket}=basket:string")).Errors);
        Assert.Contains("not an integer", (await RunAsync("state/OrleansShop.Reading=meter:integer")).Errors);
        Assert.Contains("No row has the type 'stok'", (await RunAsync("stok=shelf:integer")).Errors);
        Assert.Contains("stores protobuf", (await RunAsync("stock=shelf:integer", $"{Basket}=counter:lowercase")).Errors);
        Assert.Empty(await node.Client.ExportAsync("shelf"));

        var imported = await RunAsync($"{Basket}=basket:lowercase", "state/OrleansShop.Reading=meter:guid", "stock=shelf:integer");

        Assert.Equal((0, "Not imported: 1 Orleans reminder(s). The ported grains must set them again.\n"), (imported.Code, imported.Errors));
        foreach (var owner in Owners) Assert.Equal(BasketState.Of(owner).Describe(), await node.Client.Basket(owner).Describe());
        Assert.Equal((11, 12), (await node.Client.Meter($"{Id:N}").Add(10), await node.Client.Meter($"{Id:N}+east").Add(10)));
        foreach (var (identity, total) in new[] { ("255", 3), ("-1", 4), ("0", 5), ("255+west", 6) })
            Assert.Equal(total + 10, await node.Client.Shelf(identity).Add(10));

        await OrleansSilo.ExecuteAsync(connection, "UPDATE OrleansStorage SET serviceid = 'other', payloadbinary = '\\x2001' WHERE grainidn1 = -1");
        Assert.Contains("is not JSON", (await RunAsync("stock=shelf:integer")).Errors);
        var ofService = await node.RunAsync(
            ["import-orleans", "--connection", connection, "--map", "stock=shelf:integer", "--service-id", "shop", "--existing", "skip"]);
        Assert.Equal("shelf: 0 created, 0 replaced, 3 skipped\n", ofService.Output);

        Task<(int Code, string Output, string Errors)> RunAsync(params string[] mappings) =>
            node.RunAsync(["import-orleans", "--connection", connection, .. mappings.SelectMany(mapping => new[] { "--map", mapping })]);
    }

    [Fact]
    public async Task An_invalid_connection_string_is_not_repeated()
    {
        var (code, _, errors) = await node.RunAsync(["import-orleans", "--connection", "hunter2=x"]);
        Assert.Equal(1, code);
        Assert.DoesNotContain("hunter2", errors);
    }

    static async Task WriteWithOrleansAsync(string connection)
    {
        using var silo = await OrleansSilo.StartAsync(connection);
        var grains = silo.Services.GetRequiredService<Orleans.IGrainFactory>();
        foreach (var owner in Owners.Append("gone")) await grains.GetGrain<IBasketGrain>(owner).Fill();
        await grains.GetGrain<IBasketGrain>("gone").Clear();
        await grains.GetGrain<IMeterGrain>(Id).Set(1);
        await grains.GetGrain<IMeterGrain>(Id, keyExtension: "east").Set(2);
        foreach (var (key, total) in new[] { (255, 3), (-1, 4), (0, 5) }) await grains.GetGrain<IStockGrain>(key).Set(total);
        await grains.GetGrain<IStockGrain>(255, keyExtension: "west").Set(6);
        await silo.StopAsync(Soon);
    }
}
