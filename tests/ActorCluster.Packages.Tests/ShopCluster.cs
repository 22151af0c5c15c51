using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Packages.Tests;

/// <summary>The application of docs/tutorial/start.md on three nodes, started as that page does.</summary>
public sealed class ShopCluster(Installation installed) : IAsyncLifetime
{
    const int Nodes = 3;

    readonly string _folder = installed.Folder("Shop");
    readonly int _port = Ports.Take(Nodes);
    Command? _shop;
    JsonElement[] _nodes = [];

    /// <summary>The address of a node that is still running.</summary>
    public string Node => AddressOf(_nodes.First(node => IsAlive(ProcessOf(node))));

    string Seeds => string.Join(',', _nodes.Select(AddressOf));

    public async Task InitializeAsync()
    {
        _shop = Command.Start(
            _folder, "env", "ASPNETCORE_URLS=http://127.0.0.1:0", installed.Tool("actorctl"), "dev", "--json", "--program", "out/Shop.dll",
            "--port", _port.ToString(CultureInfo.InvariantCulture), "--http-port", Ports.Take(Nodes).ToString(CultureInfo.InvariantCulture));
        _nodes = [.. JsonElement.Parse(await _shop.FirstLineAsync()).GetProperty("nodes").EnumerateArray()];
    }

    public Task DisposeAsync()
    {
        _shop?.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>Runs a command of the installed tool against these nodes.</summary>
    public Task<string> ActorCtlAsync(params string[] arguments) =>
        Command.RunAsync(_folder, installed.Tool("actorctl"), ["--seeds", Seeds, .. arguments]);

    /// <summary>Runs a line of the manual as a shell does.</summary>
    public Task<string> ShellAsync(string line) =>
        Command.RunAsync(_folder, "bash", "-c", $"export PATH={installed.Folder("tools")}:$PATH ACTORCLUSTER_SEEDS={Seeds}\n{line}");

    /// <summary>Kills the process of a node.</summary>
    public void Kill(string name)
    {
        using var process = Process.GetProcessById(ProcessOf(_nodes.Single(node => node.GetProperty("name").GetString() == name)));
        process.Kill();
        process.WaitForExit();
    }

    /// <summary>Returns a program of the page with the ports of these nodes.</summary>
    public string WithPorts(string program) =>
        program.Replace("127.0.0.1:4050", AddressAt(0), StringComparison.Ordinal).Replace("127.0.0.1:4051", AddressAt(1), StringComparison.Ordinal);

    string AddressAt(int node) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_port + node}");

    static string AddressOf(JsonElement node) => node.GetProperty("address").GetString()!;

    static int ProcessOf(JsonElement node) => node.GetProperty("process").GetInt32();

    static bool IsAlive(int process) => Array.Exists(Process.GetProcesses(), running => running.Id == process);
}
