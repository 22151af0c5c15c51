using ActorCluster.Client;
using ActorCluster.Protocol.Grains;
using ActorCluster.Testing.Commands;
using Xunit.Abstractions;

namespace ActorCluster.Compatibility.Tests.Fixture;

/// <summary>Members whose program can be replaced, their application nodes, and the client processes that put load on them.</summary>
/// <param name="directory">Holds the data directories.</param>
/// <param name="output">Receives the steps of the test and the logs of the nodes.</param>
/// <param name="settings">Additional arguments for every node.</param>
sealed class ApplicationCluster(string directory, ITestOutputHelper output, params string[] settings) : IAsyncDisposable
{
    /// <summary>The default number of members.</summary>
    public const int Size = 3;

    /// <summary>The limit for every wait. Only a failing test reaches it.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(4);

    readonly List<ApplicationProcess> _nodes = [];
    readonly Dictionary<string, ApplicationProcess> _applicationNodes = [];
    readonly List<LoadClient> _clients = [];
    ActorClusterClient? _operator;

    /// <summary>Gets how many operations each client completes after each step.</summary>
    public int OperationsPerStep { get; init; } = 150;

    public int Members { get; init; } = Size;

    public string[] Addresses => field ??= Ports.TakeAddresses(Members);

    public string[] HttpAddresses => field ??= Ports.TakeAddresses(Members);

    public ActorClusterClient Client => _operator!;

    public AdminClient Admin => _operator!.Admin;

    string Seeds => string.Join(',', Addresses);

    public static string NameOf(int node) => $"n{node + 1}";

    public async Task StartAsync(string assembly)
    {
        for (var node = 0; node < Members; node++) _nodes.Add(StartNode(node, assembly));
        foreach (var node in _nodes) await node.WaitUntilServingAsync("health");
        _operator = await ActorClusterClient.ConnectAsync(Addresses, new() { RequestTimeout = TimeSpan.FromMinutes(1) });
    }

    public async Task<LoadClient> StartLoadAsync(string assembly)
    {
        var client = new LoadClient(_clients.Count + 1, assembly, Addresses);
        _clients.Add(client);
        await client.WaitUntilServingAsync();
        await client.WaitForOperationsAsync(OperationsPerStep);
        return client;
    }

    /// <summary>Restarts a node with another program, and waits until it leads a partition again and every client has made progress since.</summary>
    public async Task DeployAsync(int node, string assembly, params string[] moreSettings)
    {
        output.WriteLine($"{DateTime.UtcNow:T} deploying {LabelOf(assembly)} to {NameOf(node)}");
        await _nodes[node].StopCleanlyAsync();
        output.WriteLine(_nodes[node].Log());
        _nodes[node].Dispose();

        // The full load runs while leadership moves away and back. In between, it would only take the cores from the starting process.
        await Task.WhenAll(_clients.Select(client => client.ThrottleAsync(true)));
        _nodes[node] = StartNode(node, assembly, moreSettings);
        await _nodes[node].WaitUntilServingAsync("health");
        await Task.WhenAll(_clients.Select(client => client.ThrottleAsync(false)));
        await Eventually.HoldsAsync(
            Timeout,
            async () => (await Admin.PartitionsAsync()).Partitions_.Any(p => p.LeaderName == NameOf(node))
                ? null
                : $"{NameOf(node)} leads no partition");
        await WaitForProgressAsync();
    }

    /// <summary>Starts an application node, and waits until it is ready and every client has made progress since.</summary>
    public async Task StartApplicationNodeAsync(string name, string assembly)
    {
        output.WriteLine($"{DateTime.UtcNow:T} starting {LabelOf(assembly)} as {name}");
        var http = Ports.TakeAddress();
        _applicationNodes.Add(name, new(name, assembly, http, settings, ("Storage", "false"), ("Name", name), ("Http", http), ("Seeds", Seeds)));
        await _applicationNodes[name].WaitUntilServingAsync("health");
        await WaitForProgressAsync();
    }

    /// <summary>Stops an application node as a scale-in does, and waits until every client has made progress since.</summary>
    public async Task StopApplicationNodeAsync(string name)
    {
        await _applicationNodes[name].StopCleanlyAsync();
        KillApplicationNode(name);
        await WaitForProgressAsync();
    }

    public void KillApplicationNode(string name)
    {
        output.WriteLine($"{DateTime.UtcNow:T} {name} ends\n{_applicationNodes[name].Log()}");
        _applicationNodes[name].Dispose();
        _applicationNodes.Remove(name);
    }

    /// <summary>Waits until every member reports that exactly these application nodes are attached, and that they run grains for it.</summary>
    public Task WaitForGuestsAsync(params string[] names) => Eventually.HoldsAsync(Timeout, async () =>
    {
        foreach (var address in Addresses)
        {
            var nodes = (await Admin.DeploymentAsync(address)).Nodes.Where(node => node.IsApplicationNode).ToList();
            if (!nodes.Select(node => node.Name).SequenceEqual(names) || nodes.Exists(node => node.Guests == 0))
                return $"{address} reports the application nodes [{string.Join(", ", nodes)}]";
        }

        return null;
    });

    public Task WaitForProgressAsync() =>
        Task.WhenAll(_clients.Where(client => !client.IsStopped).Select(client => client.WaitForOperationsAsync(OperationsPerStep)));

    public void Signal(int node, int signal) => _nodes[node].Signal(signal);

    /// <summary>Kills a node without warning, and waits until another one reports the loss.</summary>
    public Task KillAsync(int node)
    {
        _nodes[node].Dispose();
        output.WriteLine(_nodes[node].Log());
        return Eventually.HoldsAsync(Timeout, async () =>
        {
            using var health = await _nodes[(node + 1) % Members].Http.GetAsync("health/cluster");
            return health.IsSuccessStatusCode ? $"the cluster is reported as healthy without {NameOf(node)}" : null;
        });
    }

    /// <summary>Starts a killed node again, and waits until the cluster is healthy.</summary>
    public async Task RestartAsync(int node, string assembly, params string[] moreSettings)
    {
        await (_nodes[node] = StartNode(node, assembly, moreSettings)).WaitUntilServingAsync("health");
        foreach (var member in _nodes) await member.WaitUntilServingAsync("health/cluster");
    }

    /// <summary>Returns all dead letters with their arguments.</summary>
    public async Task<List<DeadLetter>> ReadDeadLettersAsync()
    {
        var letters = new List<DeadLetter>();
        var after = "";
        do
        {
            var page = await _operator!.DeadLetters.ListAsync(after: after);
            foreach (var letter in page.Letters) letters.Add((await _operator.DeadLetters.GetAsync(letter.Id))!);
            after = page.Next;
        }
        while (after.Length > 0);
        return letters;
    }

    /// <summary>Returns the sends and reminders that the cluster reports to operators as delayed.</summary>
    public async Task<IReadOnlyList<DelayedDeliveries>> ReadDelayedAsync() => (await _operator!.DeadLetters.GetSummaryAsync()).Delayed;

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _clients.Select(client => client.Process).Concat(_nodes).Concat(_applicationNodes.Values))
        {
            process.Dispose();
            output.WriteLine(process.Log());
        }

        if (_operator is not null) await _operator.DisposeAsync();
    }

    static string? LabelOf(string assembly) =>
        assembly == Checkout.Current.StandaloneNode ? "the standalone node" : Path.GetFileName(Path.GetDirectoryName(assembly));

    ApplicationProcess StartNode(int node, string assembly, params string[] moreSettings) => new(
        NameOf(node),
        assembly,
        HttpAddresses[node],
        [.. settings, .. moreSettings],
        [
            ("Name", NameOf(node)), ("Listen", Addresses[node]), ("Http", HttpAddresses[node]), ("Seeds", Seeds), ("Expect", $"{Members}"),
            ("Partitions", "6"), ("DataDirectory", Path.Combine(directory, NameOf(node))), ("SnapshotEntries", "500"), ("LeaderBalanceAfter", "1s"),
        ]);
}
