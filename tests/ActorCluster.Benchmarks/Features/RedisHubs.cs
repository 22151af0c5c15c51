using System.CommandLine;
using System.Net;
using ActorCluster.Benchmarks.Systems;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Benchmarks.Features;

/// <summary>Starts one Redis server, and three web servers with SignalR's Redis backplane. All have their default settings.</summary>
static class RedisHubs
{
    const string Verb = "redis-hub";
    const string Redis = "redis-server";

    public static bool IsInstalled =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(directory => File.Exists(Path.Combine(directory, Redis)));

    /// <summary>Creates the hidden command that runs one web server.</summary>
    public static Command Make() => PeerServers.Command(Verb, new Option<string>("--redis") { Required = true }, async (listen, redis, ct) =>
    {
        await using var server = RelayHub.CreateServer(listen, signalR => signalR.AddStackExchangeRedis(redis!));
        await server.StartAsync(ct);
        await Task.Delay(Timeout.Infinite, ct);
    });

    /// <summary>Starts the servers, and returns the addresses of the web servers.</summary>
    public static async Task<IPEndPoint[]> StartAsync(PeerServers servers, string directory, CancellationToken ct)
    {
        var redis = ServerProcess.FreeEndpoints(1)[0];
        await servers.StartProgramAsync(Redis, ["--bind", $"{redis.Address}", "--port", $"{redis.Port}", "--dir", directory], redis, ct);
        var hubs = new IPEndPoint[3];
        for (var i = 0; i < hubs.Length; i++) hubs[i] = await servers.StartAsync(Verb, ["--redis", redis.ToString()], ct);
        return hubs;
    }
}
