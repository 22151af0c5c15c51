using ActorCluster.Benchmarks.VirtualActors;
using Microsoft.Extensions.DependencyInjection;
using OrleansShop;

namespace ActorCluster.Cluster.Tests.Transfer.FromOrleans;

/// <summary>A database into which a real silo has written transactional, journaled and plain states.</summary>
public sealed class BankDatabase : IAsyncLifetime
{
    const string IsPrepared = "convert_from(payloadbinary, 'UTF8') LIKE '%TransactionManager%'";

    /// <summary>PostgreSQL may run as another user, who must be able to enter the directory.</summary>
    readonly string _directory = Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), $"actorcluster-{Guid.NewGuid():N}")).FullName;

    PostgresServer? _postgres;

    public string Connection => $"{_postgres!.Connection};Timeout=120;Command Timeout=120";

    public async Task InitializeAsync()
    {
        if (PostgresFactAttribute.IsSkipped) return;
        _postgres = await PostgresServer.StartAsync(Path.Combine(_directory, "postgres"), connections: 20, Soon);
        using var silo = await OrleansSilo.StartAsync(Connection);
        var grains = silo.Services.GetRequiredService<Orleans.IGrainFactory>();
        await grains.GetGrain<ICustomerGrain>("ann").Fill();
        await grains.GetGrain<IJournalGrain>("ann", "OrleansShop.SnapshotGrain").Withdraw(1750);
        await grains.GetGrain<IJournalGrain>("ann", "OrleansShop.LogGrain").Withdraw(1750);
        await grains.GetGrain<IAccountGrain>(16).Pay(750, grains.GetGrain<IAccountGrain>(-2));
        await UntilAsync(async () => await OrleansSilo.ExecuteAsync(Connection, $"SELECT 1 FROM OrleansStorage WHERE {IsPrepared}") is null);
        await silo.StopAsync(Soon);
        await OrleansSilo.ExecuteAsync(Connection, $"""
            UPDATE Overwritten SET graintypestring = 'prepared';
            INSERT INTO OrleansStorage SELECT * FROM Overwritten WHERE {IsPrepared} LIMIT 1
            """);
    }

    public async Task DisposeAsync()
    {
        if (_postgres is not null) await _postgres.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }
}
