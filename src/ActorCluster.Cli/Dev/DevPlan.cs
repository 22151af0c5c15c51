using System.Globalization;

namespace ActorCluster.Cli.Dev;

/// <summary>A node on this machine.</summary>
/// <param name="Name">The name of the node.</param>
/// <param name="Address">The address at which other nodes and clients reach it.</param>
/// <param name="Http">The address of its HTTP API.</param>
/// <param name="Data">Its data directory, or <c>memory:</c>.</param>
sealed record PlannedNode(string Name, string Address, string Http, string Data);

/// <summary>An application node on this machine.</summary>
/// <param name="Name">The name of the node.</param>
/// <param name="Http">The address of its health probes, and of the application's web server if it has one.</param>
sealed record PlannedApplicationNode(string Name, string Http);

/// <summary>The layout of a cluster that runs entirely on this machine. It performs no I/O.</summary>
sealed record DevPlan(IReadOnlyList<PlannedNode> Nodes)
{
    public const int MostNodes = 9;

    /// <summary>The port at which clients look for a cluster by default.</summary>
    public const int UsualPort = 4050;

    public const int UsualHttpPort = 8080;

    /// <summary>The number of port ranges to try.</summary>
    const int Rows = 50;

    /// <summary>The <c>--data</c> value of a node without a disk.</summary>
    const string InMemory = "memory:";

    public IReadOnlyList<PlannedApplicationNode> ApplicationNodes { get; private init; } = [];

    string Seeds => string.Join(',', Nodes.Select(node => node.Address));

    /// <param name="count">The number of nodes.</param>
    /// <param name="port">The first node's cluster port.</param>
    /// <param name="http">The first node's HTTP port.</param>
    /// <param name="directory">The directory that contains a folder for each node, or null to keep all data in memory.</param>
    public static DevPlan Of(int count, int port, int http, string? directory) => new([.. Enumerable.Range(0, count).Select(i => new PlannedNode(
        NameOf(i), At(port + i), At(http + i), directory is null ? InMemory : Path.Combine(directory, NameOf(i))))]);

    /// <summary>Returns this plan with application nodes, whose HTTP ports start at <paramref name="http"/>.</summary>
    public DevPlan WithApplicationNodes(int count, int http) => this with
    {
        ApplicationNodes =
        [
            .. from i in Enumerable.Range(0, count)
            select new PlannedApplicationNode(string.Create(CultureInfo.InvariantCulture, $"app{i + 1}"), At(http + i)),
        ],
    };

    /// <summary>Returns the first port of a range of consecutive free ports.</summary>
    /// <param name="first">The preferred first port.</param>
    /// <param name="count">The number of ports.</param>
    /// <param name="only">Whether to try only the preferred range.</param>
    /// <param name="isFree">Returns whether a port is free.</param>
    /// <exception cref="ArgumentException">No range is free.</exception>
    public static int RowFrom(int first, int count, bool only, Func<int, bool> isFree)
    {
        for (var row = 0; row < (only ? 1 : Rows); row++)
        {
            var port = first + (row * (MostNodes + 1));
            if (Enumerable.Range(port, count).All(isFree)) return port;
        }

        var taken = Enumerable.Range(first, count).First(port => !isFree(port));
        throw new ArgumentException(string.Create(
            CultureInfo.InvariantCulture,
            $"port {taken} is in use; {count} consecutive ports must be free. Choose others with --port and --http-port"));
    }

    /// <summary>Returns the number of nodes that have data in a directory.</summary>
    public static int NodesIn(string directory, Func<string, bool> exists) =>
        Enumerable.Range(0, MostNodes).TakeWhile(i => exists(Path.Combine(directory, NameOf(i)))).Count();

    /// <summary>Returns the command-line arguments of a node.</summary>
    /// <param name="node">A node of this plan.</param>
    /// <param name="more">Additional settings for all nodes.</param>
    public IEnumerable<string> ArgumentsOf(PlannedNode node, IEnumerable<string> more) =>
    [
        "--name", node.Name, "--listen", node.Address, "--http", node.Http, "--seeds", Seeds,
        "--expect", Nodes.Count.ToString(CultureInfo.InvariantCulture), "--data", node.Data, .. more,
    ];

    /// <summary>Returns the same settings as configuration environment variables, for an application that hosts a node.</summary>
    public IEnumerable<(string Name, string Value)> VariablesOf(PlannedNode node) =>
    [
        ("ActorCluster__Name", node.Name),
        ("ActorCluster__Listen", node.Address),
        ("ActorCluster__Http", node.Http),
        ("ActorCluster__Seeds", Seeds),
        ("ActorCluster__Expect", Nodes.Count.ToString(CultureInfo.InvariantCulture)), ("ActorCluster__DataDirectory", node.Data),
    ];

    /// <summary>Returns the command-line arguments of an application node.</summary>
    public IEnumerable<string> ArgumentsOf(PlannedApplicationNode node, IEnumerable<string> more) =>
        ["--storage", "false", "--name", node.Name, "--http", node.Http, "--seeds", Seeds, .. more];

    /// <summary>Returns the same settings as variables. A web application gets the node's port, because its processes cannot share one.</summary>
    public IEnumerable<(string Name, string Value)> VariablesOf(PlannedApplicationNode node) =>
    [
        ("ActorCluster__Storage", "false"),
        ("ActorCluster__Name", node.Name),
        ("ActorCluster__Http", node.Http),
        ("ActorCluster__Seeds", Seeds),
        ("ASPNETCORE_URLS", $"http://{node.Http}"),
    ];

    static string NameOf(int index) => string.Create(CultureInfo.InvariantCulture, $"n{index + 1}");

    static string At(int port) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");
}
