using System.CommandLine;
using System.Net;
using ActorCluster.Benchmarks.Calls;

namespace ActorCluster.Benchmarks.Systems;

/// <summary>The server processes of a peer, on loopback. Those that run this program have the runtime's default settings.</summary>
sealed class PeerServers(string directory) : IDisposable
{
    readonly List<ServerProcess> _servers = [];
    readonly List<IPEndPoint> _usage = [];

    public string Processes => ServerProcess.Describe(_servers);

    /// <summary>Creates a hidden command that <see cref="StartAsync"/> can start.</summary>
    /// <param name="verb">The name of the command.</param>
    /// <param name="option">The server's own option.</param>
    /// <param name="serve">Runs the server, with the address to listen on and the value of that option.</param>
    public static Command Command<T>(string verb, Option<T> option, Func<IPEndPoint, T?, CancellationToken, Task> serve)
    {
        var listen = new Option<string>("--listen") { Required = true };
        var usage = new Option<string>("--usage") { Required = true };
        var command = new Command(verb) { listen, usage, option };
        command.Hidden = true;
        command.SetAction(async (parsed, ct) =>
        {
            using var counters = new UsageEndpoint(IPEndPoint.Parse(parsed.GetValue(usage)!), () => 0);
            await counters.StartAsync(ct);
            await serve(IPEndPoint.Parse(parsed.GetValue(listen)!), parsed.GetValue(option), ct);
        });
        return command;
    }

    /// <summary>Starts a command of this program, and returns its address when it listens.</summary>
    public async Task<IPEndPoint> StartAsync(string verb, string[] arguments, CancellationToken ct)
    {
        var free = ServerProcess.FreeEndpoints(2);
        _usage.Add(free[1]);
        string[] addresses = ["--listen", free[0].ToString(), "--usage", free[1].ToString()];
        await StartProgramAsync("dotnet", [.. ServerHost.WithDefaultRuntime(directory), verb, .. addresses, .. arguments], free[0], ct);
        return free[0];
    }

    /// <summary>Starts any program, and waits until it listens on the given address.</summary>
    public Task StartProgramAsync(string program, string[] arguments, IPEndPoint address, CancellationToken ct)
    {
        var name = $"server{_servers.Count + 1}";
        var server = new ServerProcess(name, address, Path.Combine(directory, name + ".log"), program, arguments);
        _servers.Add(server);
        server.Start();
        return server.WaitListeningAsync(ct);
    }

    /// <summary>Returns the total usage of all the servers so far.</summary>
    public async Task<Usage> UsageAsync(CancellationToken ct) => CallMeter.CpuOf(_servers) + await UsageEndpoint.ReadAsync(_usage, ct);

    public void Dispose()
    {
        foreach (var server in _servers) server.Dispose();
    }
}
