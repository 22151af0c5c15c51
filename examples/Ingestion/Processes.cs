using System.Net;
using System.Net.Sockets;
using ActorCluster.Client;
using ActorCluster.Protocol;
using NATS.Client.Core;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;
using NATS.Net;

namespace Ingestion;

/// <summary>The broker and the nodes of a scenario, with their data and logs in a temporary directory.</summary>
sealed class Processes : IAsyncDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-ingestion-");
    readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(10));
    readonly NatsClient _nats;

    public Processes(int nodes)
    {
        // These ports are below the ephemeral range, so they are still free when a process restarts.
        var ports = Enumerable.Range(0, 10_000).Select(i => 12_000 + (((Environment.ProcessId * 10) + i) % 10_000))
            .Where(IsFree).Take(nodes + 1).ToArray();
        var brokerUrl = $"nats://127.0.0.1:{ports[nodes]}";
        Addresses = [.. ports[..nodes].Select(port => $"127.0.0.1:{port}")];
        _nats = new NatsClient(brokerUrl);
        JetStream = _nats.CreateJetStreamContext();
        Broker = new ChildProcess(PathOf("nats.log"), "nats-server", "-js", "-a", "127.0.0.1", "-p", $"{ports[nodes]}", "-sd", PathOf("nats"));
        Nodes = [.. Addresses.Select((address, i) => new ChildProcess(
            PathOf($"n{i}.log"), "dotnet", typeof(Processes).Assembly.Location, "node", $"--Nats={brokerUrl}", $"--ActorCluster:Name=n{i}",
            $"--ActorCluster:Listen={address}", $"--ActorCluster:Seeds={string.Join(',', Addresses)}", $"--ActorCluster:Expect={nodes}",
            "--ActorCluster:Partitions=4", $"--ActorCluster:DataDirectory={PathOf($"n{i}")}"))];
    }

    public string[] Addresses { get; }

    public ChildProcess[] Nodes { get; }

    public ChildProcess Broker { get; }

    public INatsJSContext JetStream { get; }

    public CancellationToken Timeout => _timeout.Token;

    /// <summary>Gets or sets a value that indicates whether the data and the logs can be deleted.</summary>
    public bool HasSucceeded { get; set; }

    public async Task StartBrokerAsync()
    {
        Console.WriteLine($"Starting nats-server and {Nodes.Length} node(s); data and logs are in {_directory.FullName}");
        Broker.Start();
        await CreateStreamAsync();
    }

    public Task CreateStreamAsync()
    {
        var stream = new StreamConfig(JetStreamReader.Stream, [JetStreamReader.SubjectPrefix + "*"]);
        return UntilAsync(async () => await JetStream.CreateStreamAsync(stream, Timeout) is not null);
    }

    public Task<ActorClusterClient> StartNodesAsync(params string[] settings)
    {
        foreach (var node in Nodes) node.Start(settings);
        return ActorClusterClient.ConnectAsync(Addresses, new() { RequestTimeout = TimeSpan.FromMinutes(2) }, Timeout);
    }

    /// <summary>Sends a message. The broker recognizes a retry by its ID.</summary>
    public Task ProduceAsync(string meter, string json, string id) => UntilAsync(async () =>
        (await JetStream.PublishAsync(JetStreamReader.SubjectPrefix + meter, json, opts: new NatsJSPubOpts { MsgId = id })).Error is null);

    public async Task UntilAsync(Func<Task<bool>> condition)
    {
        while (!await HoldsAsync()) await Task.Delay(200, Timeout);

        async Task<bool> HoldsAsync()
        {
            try
            {
                return await condition();
            }
            catch (Exception e) when (e is RequestFailedException or NatsException)
            {
                return false; // A process is restarting.
            }
        }
    }

    public string PathOf(string name) => Path.Combine(_directory.FullName, name);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Append(Broker).Select(process => process.KillAsync()));
        await _nats.DisposeAsync();
        _timeout.Dispose();
        if (HasSucceeded) _directory.Delete(recursive: true);
    }

    static bool IsFree(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
