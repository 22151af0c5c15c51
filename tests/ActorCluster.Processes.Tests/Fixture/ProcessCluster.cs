using ActorCluster.Client;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>A cluster of real processes, which a <see cref="ProcessClusterBuilder"/> creates. This file starts and stops its nodes.</summary>
sealed partial class ProcessCluster(string directory, IReadOnlyList<NodeProcess> nodes) : IDisposable
{
    public static readonly TimeSpan Patience = WaitTimeout;

    readonly HashSet<NodeProcess> _expectedDown = [];
    readonly List<NodeProcess> _others = [];

    public IReadOnlyList<NodeProcess> Nodes { get; private set; } = nodes;

    public IEnumerable<NodeProcess> Running => Nodes.Where(n => n.IsRunning && !n.IsPaused);

    public IEnumerable<string> Addresses => Nodes.Select(n => n.Settings.Address);

    /// <summary>Starts the nodes that do not run yet, and waits until all serve.</summary>
    public Task StartAsync()
    {
        foreach (var node in Nodes) Start(node);
        return AreReadyAsync();
    }

    /// <summary>Connects a client, whose requests by default outlast every fault.</summary>
    public Task<ActorClusterClient> ConnectAsync(int? timeoutSeconds = null) => ActorClusterClient.ConnectAsync(
        Addresses, new() { RequestTimeout = timeoutSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : Patience });

    /// <summary>Moves all nodes to their hosts' second addresses, which also become the seeds. The nodes must be down.</summary>
    public void MoveAll(TestNetwork network)
    {
        var seeds = string.Join(',', Nodes.Select((n, i) => $"{network.SecondAddressOf(i)}:{n.Settings.Port}"));
        for (var i = 0; i < Nodes.Count; i++) Nodes[i].Move(Nodes[i].Settings with { Host = network.SecondAddressOf(i), Seeds = seeds });
    }

    /// <summary>Starts one more node, which joins the cluster.</summary>
    public NodeProcess Join()
    {
        var first = Nodes[0].Settings;
        var node = new NodeProcess(first.Sibling($"n{Nodes.Count + 1}") with { More = first.More });
        Nodes = [.. Nodes, node];
        node.Start();
        return node;
    }

    /// <summary>Starts a node that is not a member, such as an application node. It ends with the cluster.</summary>
    public NodeProcess StartOther(NodeSettings settings)
    {
        _others.Add(new NodeProcess(settings));
        _others[^1].Start();
        return _others[^1];
    }

    /// <summary>Starts stopped nodes, resumes paused ones, and waits until all serve.</summary>
    public async Task RestoreAsync()
    {
        await ClusterHealth.AssertShowsLossesAsync(Nodes);
        foreach (var node in Nodes)
        {
            node.Resume();
            Start(node);
        }

        await ServesAsync();
    }

    /// <summary>Waits until the running nodes serve after a fault. If all nodes run, they must also report a healthy cluster again.</summary>
    public async Task ServesAsync()
    {
        await ClusterHealth.AssertShowsLossesAsync(Nodes);
        await EventuallyAsync(() => ClusterHealth.FindProblemAsync(Nodes));
        await AreReadyAsync();
    }

    public Task EventuallyAsync(Func<Task<string?>> problem, TimeSpan? within = null)
    {
        var started = Running.ToList();
        return Eventually.HoldsAsync(
            within ?? Patience,
            async () =>
            {
                foreach (var node in started.Where(n => !n.IsRunning && !_expectedDown.Contains(n)))
                    Assert.Fail($"{node.Name} exited unexpectedly:\n{node.Log()}");
                return await problem();
            },
            Logs,
            backsOff: true);
    }

    /// <summary>kill -9.</summary>
    public void Kill(NodeProcess node)
    {
        _expectedDown.Add(node);
        node.Kill();
    }

    public Task<int> StopAsync(NodeProcess node)
    {
        _expectedDown.Add(node);
        return node.StopAsync();
    }

    /// <summary>Allows the node to exit on its own from now on.</summary>
    public void MayEnd(NodeProcess node) => _expectedDown.Add(node);

    public void Start(NodeProcess node)
    {
        _expectedDown.Remove(node);
        node.Start();
    }

    /// <summary>Starts a node and waits until it serves. If all nodes run, they must also report a healthy cluster again.</summary>
    public async Task RestartAsync(NodeProcess node)
    {
        await ClusterHealth.AssertShowsLossesAsync(Nodes);
        Start(node);
        await HealthyAsync(node);
        await EventuallyAsync(() => ClusterHealth.FindProblemAsync(Nodes));
    }

    /// <summary>Stops a node gracefully if it runs, and restarts it with other settings.</summary>
    public async Task DeployAsync(NodeProcess node, NodeSettings settings)
    {
        if (node.IsRunning) Assert.Equal(0, await StopAsync(node));
        node.Move(settings);
        await RestartAsync(node);
    }

    public string Logs() => string.Join("\n\n", Nodes.Concat(_others).Select(n => n.Log()));

    public void Dispose()
    {
        foreach (var node in _others.Concat(Nodes)) node.Dispose();
        if (Environment.GetEnvironmentVariable("KEEP_CLUSTER_DATA") is null && Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }
}
