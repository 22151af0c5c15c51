using System.Net;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Orleans.Hosting;

namespace ActorCluster.Cluster.Tests.Transfer.FromOrleans;

/// <summary>Starts a silo with Orleans' ADO.NET storage provider and its default serializer.</summary>
static class OrleansSilo
{
    /// <summary>
    /// The provider loads its statements from the database, and its package does not contain them. These have the columns of Orleans' script for
    /// PostgreSQL. The table <c>Overwritten</c> keeps the earlier rows, which a silo that crashed would have left.
    /// </summary>
    const string Schema = $"""
        CREATE TABLE OrleansStorage (
            grainidhash integer, grainidn0 bigint, grainidn1 bigint, graintypehash integer, graintypestring varchar(512),
            grainidextensionstring varchar(512), serviceid varchar(150), payloadbinary bytea, modifiedon timestamp, version integer);
        CREATE TABLE Overwritten (LIKE OrleansStorage);
        CREATE TABLE OrleansQuery (QueryKey text, QueryText text);
        INSERT INTO OrleansQuery VALUES
            ('WriteToStorageKey', 'WITH earlier AS (DELETE FROM OrleansStorage {OfGrain} RETURNING *),
                kept AS (INSERT INTO Overwritten SELECT * FROM earlier)
                INSERT INTO OrleansStorage VALUES (@GrainIdHash, @GrainIdN0, @GrainIdN1, @GrainTypeHash, @GrainTypeString,
                @GrainIdExtensionString, @ServiceId, @PayloadBinary, now(), 1 + coalesce((SELECT version FROM earlier), 0))
                RETURNING version AS NewGrainStateVersion'),
            ('ReadFromStorageKey', 'SELECT payloadbinary, version FROM OrleansStorage {OfGrain}'),
            ('ClearStorageKey', 'UPDATE OrleansStorage SET payloadbinary = NULL, version = 2 {OfGrain} RETURNING version AS NewGrainStateVersion');
        """;

    const string OfGrain = "WHERE (grainidn0, grainidn1, graintypestring, grainidextensionstring) "
        + "IS NOT DISTINCT FROM (@GrainIdN0, @GrainIdN1, @GrainTypeString, @GrainIdExtensionString)";

    public static async Task<IHost> StartAsync(string connection)
    {
        await ExecuteAsync(connection, Schema);
        var endpoint = IPEndPoint.Parse(Ports.TakeAddress());
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.UseOrleans(silo => silo
            .UseLocalhostClustering(endpoint.Port, gatewayPort: 0, endpoint, serviceId: "shop")
            .ConfigureEndpoints(endpoint.Address, endpoint.Port, gatewayPort: 0)
            .Configure<Orleans.Configuration.SiloMessagingOptions>(options => options.ResponseTimeout = WaitTimeout)
            .Configure<Orleans.Configuration.TransactionalStateOptions>(options =>
                options.LockTimeout = options.LockAcquireTimeout = options.PrepareTimeout = WaitTimeout)
            .UseTransactions()
            .AddStateStorageBasedLogConsistencyProvider()
            .AddLogStorageBasedLogConsistencyProvider()
            .AddAdoNetGrainStorageAsDefault(options => (options.Invariant, options.ConnectionString) = ("Npgsql", connection)));
        var host = builder.Build();
        await host.StartAsync(Soon);
        return host;
    }

    public static async Task<object?> ExecuteAsync(string connection, string sql)
    {
        await using var database = NpgsqlDataSource.Create(connection);
        await using var command = database.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }
}
