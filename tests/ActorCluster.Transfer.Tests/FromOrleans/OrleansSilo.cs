using System.Net;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Orleans.Hosting;

namespace ActorCluster.Transfer.Tests.FromOrleans;

/// <summary>Starts a silo with Orleans' ADO.NET storage provider and its default serializer.</summary>
static class OrleansSilo
{
    /// <summary>
    /// The provider loads its statements from the database, and its package does not contain them. These have the columns of Orleans' script for
    /// PostgreSQL, and suffice to write each grain once.
    /// </summary>
    const string Schema = $"""
        CREATE TABLE OrleansStorage (
            grainidhash integer, grainidn0 bigint, grainidn1 bigint, graintypehash integer, graintypestring varchar(512),
            grainidextensionstring varchar(512), serviceid varchar(150), payloadbinary bytea, modifiedon timestamp, version integer);
        CREATE TABLE OrleansQuery (QueryKey text, QueryText text);
        INSERT INTO OrleansQuery VALUES
            ('WriteToStorageKey', 'INSERT INTO OrleansStorage VALUES (@GrainIdHash, @GrainIdN0, @GrainIdN1, @GrainTypeHash, @GrainTypeString,
                @GrainIdExtensionString, @ServiceId, @PayloadBinary, now(), 1) RETURNING version AS NewGrainStateVersion'),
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
            .AddAdoNetGrainStorageAsDefault(options => (options.Invariant, options.ConnectionString) = ("Npgsql", connection)));
        var host = builder.Build();
        await host.StartAsync(Soon);
        return host;
    }

    public static async Task ExecuteAsync(string connection, string sql)
    {
        await using var database = NpgsqlDataSource.Create(connection);
        await using var command = database.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }
}
