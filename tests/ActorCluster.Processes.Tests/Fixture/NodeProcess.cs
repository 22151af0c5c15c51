using System.Globalization;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>The process of a node, with its settings and its HTTP API.</summary>
sealed class NodeProcess : ChildProcess
{
    public NodeProcess(NodeSettings settings) : base(settings.Name)
    {
        (Settings, Http) = (settings, new HttpNode(settings));
        WorkingDirectory = Path.GetDirectoryName(Programs.Dll("ActorCluster.Node"));
    }

    public NodeSettings Settings { get; private set; }

    public HttpNode Http { get; private set; }

    /// <summary>Gets the number of errors that the node has logged in all its runs.</summary>
    public int LoggedErrors { get; private set; }

    protected override TimeSpan ExitTimeout => TimeSpan.FromSeconds(30);

    public override void Start()
    {
        var isLimited = Settings.HeapBytes > 0;
        CommandLine = Settings.CommandLine;
        Variables.Clear();

        // Test nodes run for only seconds, too briefly for recompiling hot methods to pay off. Those with a heap limit get a lasting load.
        if (!isLimited) Variables["DOTNET_TC_CallCountingDelayMs"] = "2710"; // hexadecimal: 10 s without new methods
        Variables["DOTNET_GCgen0size"] = null; // drop the test host's setting, so that the node's memory use is as in production
        if (isLimited) Variables["DOTNET_GCHeapHardLimit"] = Settings.HeapBytes.ToString("X", CultureInfo.InvariantCulture);

        // A test network is private to its test.
        if (Settings is { Host: not "127.0.0.1", Token: null }) Variables["ActorCluster__Insecure"] = "true";
        foreach (var (setting, value) in Settings.Application ?? []) Variables[$"ActorCluster__{setting}"] = value;
        base.Start();
    }

    /// <summary>Changes the node's address, options or release. The node must be down.</summary>
    public void Move(NodeSettings settings)
    {
        Http.Dispose();
        (Settings, Http) = (settings, new HttpNode(settings));
    }

    /// <summary>Deletes the node's data directory. The node must be down.</summary>
    public void Wipe() => Directory.Delete(Settings.DataDirectory, recursive: true);

    public override void Dispose()
    {
        Kill();
        base.Dispose();
        Http.Dispose();
    }

    protected override void OnLine(string line)
    {
        // The standalone node and .NET's console logger mark an error differently.
        if (line.StartsWith("fail:", StringComparison.Ordinal) || line.Split(' ') is [_, "fail", ..]) LoggedErrors++;
    }
}
