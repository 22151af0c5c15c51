namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>Describes a cluster of real processes on this machine, and starts it.</summary>
/// <param name="Partitions">The initial number of partitions.</param>
/// <param name="Options">Additional command-line options of every node.</param>
sealed record ProcessClusterBuilder(int Partitions, params string[] Options)
{
    static int _count;

    public int Nodes { get; init; } = 3;

    public int SnapshotEntries { get; init; } = 100;

    /// <summary>The network whose first hosts get the nodes, or null for loopback.</summary>
    public TestNetwork? Network { get; init; }

    /// <summary>The folder of the data directories, or null for one below the test's output, which is on a real disk.</summary>
    public string? Directory { get; init; }

    /// <inheritdoc cref="NodeSettings.Program"/>
    public string? Program { get; init; }

    /// <inheritdoc cref="NodeSettings.HeapBytes"/>
    public long HeapBytes { get; init; }

    /// <summary>Returns further options for the node with a number, which starts at 0.</summary>
    public Func<int, string[]> OptionsOf { get; init; } = _ => [];

    /// <summary>Makes any other change to the settings of each node.</summary>
    public Func<NodeSettings, NodeSettings> Configure { get; init; } = settings => settings;

    /// <summary>Creates the cluster without starting a node.</summary>
    public ProcessCluster Build()
    {
        var directory = Directory
            ?? Path.Combine(AppContext.BaseDirectory, "cluster-data", $"{Environment.ProcessId}-{Interlocked.Increment(ref _count)}");
        var nodes = Enumerable.Range(0, Nodes).Select(host => SettingsOf(host, $"n{host + 1}")).ToList();
        var seeds = string.Join(',', nodes.Select(node => node.Address));
        var complete = nodes.Select((node, host) => Configure(node with { Seeds = seeds, More = [.. Options, .. OptionsOf(host)] }));
        return new ProcessCluster(directory, [.. complete.Select(settings => new NodeProcess(settings))]);

        NodeSettings SettingsOf(int host, string name) =>
            new(name, Network?.AddressOf(host) ?? "127.0.0.1", Ports.Take(), Ports.Take(), Path.Combine(directory, name))
            {
                Defaults = new() { ["--expect"] = Nodes, ["--partitions"] = Partitions, ["--snapshot-entries"] = SnapshotEntries },
                Within = Network?.On(host) ?? [],
                Program = Program,
                HeapBytes = HeapBytes,
            };
    }

    /// <summary>Starts all nodes and waits until they serve.</summary>
    public async Task<ProcessCluster> StartAsync()
    {
        var cluster = Build();
        try
        {
            await cluster.StartAsync();
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }
}
