namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>The settings with which a node starts.</summary>
sealed record NodeSettings(string Name, string Host, int Port, int HttpPort, string DataDirectory)
{
    public string Address => $"{Host}:{Port}";

    public string Seeds { get; init; } = "";

    /// <summary>The options of a member by name, which apply unless <see cref="More"/> has them.</summary>
    public Dictionary<string, int> Defaults { get; init; } = [];

    /// <summary>Additional command-line options.</summary>
    public IReadOnlyList<string> More { get; init; } = [];

    /// <summary>The command prefix that wraps the node's command, such as one that enters a network namespace.</summary>
    public IReadOnlyList<string> Within { get; init; } = [];

    /// <summary>The node's heap limit in bytes, or 0 for no limit.</summary>
    public long HeapBytes { get; init; }

    /// <summary>The program to run, or null for ActorCluster.Node.</summary>
    public string? Program { get; init; }

    /// <summary>The ActorCluster.Node assembly of another release, or null for that of this build.</summary>
    public string? NodeDll { get; init; }

    /// <summary>The token that the test sends to the node's HTTP API, or null if the node requires none.</summary>
    public string? Token { get; init; }

    /// <summary>The settings of an application node by name, which replace the options of a member, or null for a member.</summary>
    public Dictionary<string, string>? Application { get; init; }

    public string[] CommandLine =>
    [
        .. Within, "dotnet", .. Program is null ? [NodeDll ?? Programs.Dll("ActorCluster.Node")] : (string[])[Program, "node"],
        .. Application is null ? OptionsOfMember : [], .. More,
    ];

    string[] OptionsOfMember =>
    [
        "--name", Name, "--listen", Address, "--http", $"{Host}:{HttpPort}", "--seeds", Seeds, "--data", DataDirectory,
        .. Defaults.Where(option => !More.Contains(option.Key)).SelectMany(option => (string[])[option.Key, $"{option.Value}"]),
    ];

    /// <summary>Returns the settings of another node of the same cluster, with ports and a directory of its own and without more options.</summary>
    public NodeSettings Sibling(string name) => this with
    {
        Name = name,
        Port = Ports.Take(),
        HttpPort = Ports.Take(),
        DataDirectory = Path.Combine(Path.GetDirectoryName(DataDirectory)!, name),
        More = [],
    };
}
