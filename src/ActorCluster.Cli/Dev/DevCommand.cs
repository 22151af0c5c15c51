using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;

namespace ActorCluster.Cli.Dev;

/// <summary><c>actorctl dev</c> runs a cluster of local processes until the command ends.</summary>
sealed class DevCommand
{
    public const string Name = "dev";

    /// <summary>The time limit for the nodes to stop.</summary>
    public static readonly TimeSpan StopTime = TimeSpan.FromSeconds(20);

    static readonly TimeSpan StartTime = TimeSpan.FromSeconds(60);
    static readonly TimeSpan AttachPoll = TimeSpan.FromMilliseconds(100);

    readonly ActorCtl _ctl;
    readonly Func<string, string?> _environment;
    readonly Lock _writing = new();
    readonly Option<int?> _nodes =
        new("--nodes") { Description = "number of nodes (default: 3, or the number that --data contains)", HelpName = "N" };
    readonly Option<int?> _applicationNodes = new("--application-nodes")
    {
        Description = $"run --program as this many application nodes, and the tool {NodeProgram.Tool} as the storage nodes",
        HelpName = "N",
    };
    readonly Option<string?> _data =
        new("--data") { Description = "directory that keeps the nodes' data between runs (default: in memory)", HelpName = "DIR" };
    readonly Option<int?> _port = Port("--port", DevPlan.UsualPort, "nodes and clients");
    readonly Option<int?> _http = Port("--http-port", DevPlan.UsualHttpPort, "HTTP");
    readonly Option<string?> _program = new("--program")
    {
        Description = $"the node executable, or your application that hosts a node (default: the tool {NodeProgram.Tool})",
        HelpName = "FILE",
    };
    readonly Option<bool> _logs = new("--logs") { Description = "show all log output of the nodes, not only errors" };
    readonly Option<bool> _noBrowser = new("--no-browser") { Description = "do not open the dashboard" };
    readonly Argument<string[]> _more = new(UnknownOptions.NodeFlagsArgument)
    {
        Description = $"settings for all nodes, as options of {NodeProgram.Tool}; put -- before them",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public DevCommand(ActorCtl ctl, Func<string, string?> environment)
    {
        (_ctl, _environment) = (ctl, environment);
        foreach (var option in new[] { _nodes, _applicationNodes })
        {
            option.Validators.Add(result =>
            {
                if (result.Tokens is [var token] && int.TryParse(token.Value, CultureInfo.InvariantCulture, out var count)
                    && count is < 1 or > DevPlan.MostNodes)
                    result.AddError($"{option.Name} must be 1 to {DevPlan.MostNodes}");
            });
        }

        _applicationNodes.Validators.Add(result =>
        {
            if (result.GetResult(_program) is null) result.AddError("--application-nodes needs --program FILE, the application that they run");
        });
        Root = new Command(Name, "runs a development cluster on this machine until Ctrl+C")
        {
            _more, _nodes, _applicationNodes, _data, _port, _http, _program, _logs, _noBrowser,
        };
        Root.SetAction(RunAsync);
    }

    public Command Root { get; }

    async Task<int> RunAsync(ParseResult parsed, CancellationToken ct)
    {
        var given = parsed.GetValue(_program);
        var isEmbedded = given is not null && parsed.GetValue(_applicationNodes) is null;
        if ((given is null ? FindTool(suggestsProgram: true) : FindProgram(given)) is not { } program) return ActorCtl.Failed;
        if ((given is null || isEmbedded ? program : FindTool(suggestsProgram: false)) is not { } storage) return ActorCtl.Failed;
        var plan = PlanOf(parsed);
        var kept = parsed.GetValue(_data) is { } data ? Directory.CreateDirectory(data).FullName : Path.GetTempPath();
        // An application's settings files are in its own directory.
        var directory = Path.GetDirectoryName(program)!;
        var more = parsed.GetValue(_more) ?? [];
        // Variables reach an application's section whatever it does with its arguments, and the node executable accepts them too.
        var settings = given is null ? [] : NodeFlags.VariablesOf(more).ToArray();
        var nodes = new List<LocalNode>();
        try
        {
            foreach (var node in plan.Nodes)
                Start(node.Name, storage, isEmbedded ? directory : kept, plan.ArgumentsOf(node, more), plan.VariablesOf(node));
            foreach (var node in plan.ApplicationNodes) Start(node.Name, program, directory, plan.ArgumentsOf(node, more), plan.VariablesOf(node));
            return await FollowAsync(parsed, plan, nodes, ct);
        }
        catch (Exception e) when (ct.IsCancellationRequested && e is OperationCanceledException or RequestFailedException)
        {
            return ActorCtl.Done; // Ctrl+C during startup
        }
        finally
        {
            // In-memory nodes have nothing to save, so they need no graceful shutdown.
            await Task.WhenAll(nodes.Select(node => node.StopAsync(parsed.GetValue(_data) is null ? TimeSpan.Zero : StopTime)));
            foreach (var node in nodes) node.Dispose();
        }

        void Start(string name, string file, string folder, IEnumerable<string> arguments, IEnumerable<(string Name, string Value)> variables) =>
            nodes.Add(new LocalNode(
                name, NodeProgram.Start(file, folder, arguments, variables.Concat(settings)), (line, isError) => Tell(parsed, name, line, isError)));
    }

    async Task<int> FollowAsync(ParseResult parsed, DevPlan plan, List<LocalNode> nodes, CancellationToken ct)
    {
        using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var connecting = ActorClusterClient.ConnectAsync(
            plan.Nodes.Select(n => n.Address), new() { RequestTimeout = StartTime, Label = "actorctl" }, giveUp.Token);
        var ended = Task.WhenAny(nodes.Select(n => n.Ended));
        if (await Task.WhenAny(connecting, ended) == ended && !ct.IsCancellationRequested)
        {
            // The node that exited explains the failure better than a timeout on the others would.
            await giveUp.CancelAsync();
            await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _ctl.Errors.WriteLineAsync(nodes.First(n => n.Ended.IsCompleted).ExitReport());
            return ActorCtl.Failed;
        }

        await using var client = await connecting;
        if (await WhyNotAttachedAsync(client, plan, nodes, ct) is { } problem)
        {
            await _ctl.Errors.WriteLineAsync(problem);
            return ActorCtl.Failed;
        }

        Say(_ctl.IsJson(parsed) ? JsonText.Of(Described(plan, nodes), indented: false) : Greeting(plan, nodes, parsed.GetValue(_data)));
        if (_ctl.IsForPeople && !_ctl.IsJson(parsed) && !parsed.GetValue(_noBrowser)) OpenInBrowser($"http://{plan.Nodes[0].Http}/dashboard");
        using var end = _ctl.EndOf(parsed, ct);
        var exits = nodes.ConvertAll(node => ReportExitAsync(node, end.Token));
        var over = Task.WhenAll(exits.Take(plan.Nodes.Count));
        var watching = WatchAsync(client, parsed, end.Token);
        await Task.WhenAny(over, watching);
        if (end.IsCancellationRequested) return ActorCtl.Done;
        await end.CancelAsync();
        await watching;
        await _ctl.Errors.WriteLineAsync(plan.ApplicationNodes.Count == 0 ? "all nodes have exited" : "all storage nodes have exited");
        return ActorCtl.Failed;
    }

    /// <summary>Waits until all application nodes have attached. Returns an error if a process exits or the time limit expires.</summary>
    static async Task<string?> WhyNotAttachedAsync(ActorClusterClient client, DevPlan plan, List<LocalNode> nodes, CancellationToken ct)
    {
        var time = TimeProvider.System;
        var began = time.GetTimestamp();
        var missing = plan.ApplicationNodes.Select(node => node.Name).ToList();
        while (missing.Count > 0)
        {
            await Task.Delay(AttachPoll, time, ct);
            if (nodes.Find(node => node.Ended.IsCompleted) is { } ended) return ended.ExitReport();
            if (time.GetElapsedTime(began) > StartTime)
                return $"{string.Join(", ", missing)} did not attach. The program must read the configuration section ActorCluster; see --logs.";
            var report = await client.Admin.DeploymentAsync(ct: ct);
            missing.RemoveAll(name => report.Nodes.Any(node => node.IsApplicationNode && node.Name == name));
        }

        return null;
    }

    /// <summary>Opens the dashboard, except on Linux without a desktop, where that would start a text browser in this terminal.</summary>
    void OpenInBrowser(string address)
    {
        if (OperatingSystem.IsLinux() && string.IsNullOrEmpty(_environment("DISPLAY") + _environment("WAYLAND_DISPLAY"))) return;
        try
        {
            Process.Start(new ProcessStartInfo(address) { UseShellExecute = true })?.Dispose();
        }
        catch (Win32Exception e)
        {
            _ctl.Errors.WriteLine($"could not open a browser: {e.Message}");
        }
    }

    async Task WatchAsync(ActorClusterClient client, ParseResult parsed, CancellationToken end)
    {
        try
        {
            await foreach (var change in client.Admin.WatchAsync(ct: end))
                Say(_ctl.IsJson(parsed) ? ProtobufJson.ToText(change) : Reports.LineOf(change, TimeZoneInfo.Local));
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            return;
        }
    }

    async Task ReportExitAsync(LocalNode node, CancellationToken end)
    {
        await node.Ended.WaitAsync(end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!end.IsCancellationRequested) await _ctl.Errors.WriteLineAsync(node.End); // its errors have already been printed
    }

    /// <summary>Returns the full path of the user's program. If it is missing, prints an error and returns null.</summary>
    string? FindProgram(string given)
    {
        if (File.Exists(given)) return Path.GetFullPath(given);
        _ctl.Errors.WriteLine($"--program: the file {given} does not exist");
        return null;
    }

    /// <summary>Finds the standalone node. If it is missing, prints an error and returns null.</summary>
    string? FindTool(bool suggestsProgram)
    {
        if (NodeProgram.Places(AppContext.BaseDirectory, Environment.ProcessPath, _environment("PATH")).FirstOrDefault(File.Exists) is { } found)
            return found;
        _ctl.Errors.WriteLine($"The node executable was not found. It is a separate tool: dotnet tool install -g {NodeProgram.Tool}");
        var advice = suggestsProgram ? " Use --program FILE to specify another location." : "";
        _ctl.Errors.WriteLine($"Searched the PATH and the directory of {Environment.ProcessPath}.{advice}");
        return null;
    }

    DevPlan PlanOf(ParseResult parsed)
    {
        var directory = parsed.GetValue(_data) is { } data ? Path.GetFullPath(data) : null;
        var kept = directory is null ? 0 : DevPlan.NodesIn(directory, Directory.Exists);
        var count = parsed.GetValue(_nodes) ?? (kept > 0 ? kept : 3);
        if (count < kept) throw new ArgumentException($"{directory} has a cluster of {kept} nodes: start {kept} or more, or use another directory");
        var applications = parsed.GetValue(_applicationNodes) ?? 0;
        var port = DevPlan.RowFrom(parsed.GetValue(_port) ?? DevPlan.UsualPort, count, only: parsed.GetValue(_port) is not null, IsFree);
        var http = DevPlan.RowFrom(
            parsed.GetValue(_http) ?? DevPlan.UsualHttpPort, count + applications, only: parsed.GetValue(_http) is not null, IsFree);
        return DevPlan.Of(count, port, http, directory).WithApplicationNodes(applications, http + count);
    }

    static string Greeting(DevPlan plan, List<LocalNode> nodes, string? data)
    {
        var first = plan.Nodes[0];
        var seeds = first.Address.EndsWith(string.Create(CultureInfo.InvariantCulture, $":{DevPlan.UsualPort}"), StringComparison.Ordinal)
            ? ""
            : $" --seeds {first.Address}";
        var applications = plan.ApplicationNodes.Count == 0
            ? ""
            : $"\n  program    {string.Join(", ", plan.ApplicationNodes.Select(node => $"{node.Name} http://{node.Http}"))}";
        return $"""
            A cluster of {plan.Nodes.Count} is up. Press Ctrl+C to stop it.

              dashboard  http://{first.Http}/dashboard
              HTTP       curl -X PUT --data-binary hello http://{first.Http}/v1/kv/greeting
              commands   actorctl{seeds} status{applications}
              processes  {string.Join(", ", nodes.Select(node => string.Create(CultureInfo.InvariantCulture, $"{node.Name} {node.Id}")))}
              data       {(data is null ? "in memory only; --data DIR keeps it on disk" : Path.GetFullPath(data))}

            """;
    }

    static object Described(DevPlan plan, List<LocalNode> nodes) => new
    {
        dashboard = $"http://{plan.Nodes[0].Http}/dashboard",
        nodes = plan.Nodes.Select((node, i) => new { node.Name, node.Address, node.Http, node.Data, Process = nodes[i].Id }),
        applicationNodes = plan.ApplicationNodes.Select((node, i) => new { node.Name, node.Http, Process = nodes[plan.Nodes.Count + i].Id }),
    };

    /// <summary>Prints a node's log line. Errors are always printed, and other lines only with --logs.</summary>
    void Tell(ParseResult parsed, string node, string line, bool isError)
    {
        if (!isError && !parsed.GetValue(_logs)) return;
        // With --json, the standard output must contain only JSON.
        Write(_ctl.IsJson(parsed) ? _ctl.Errors : _ctl.Output, $"{node}: {Printable.Of(line)}");
    }

    void Say(string line) => Write(_ctl.Output, line);

    void Write(TextWriter writer, string line)
    {
        lock (_writing)
        {
            writer.WriteLine(line);
            writer.Flush();
        }
    }

    static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            return false;
        }
    }

    static Option<int?> Port(string name, int usual, string whom)
    {
        var option = new Option<int?>(name)
        {
            Description = $"first node's port for {whom}; the other nodes use the following ports (default: {usual}, or the next free range)",
            HelpName = "PORT",
        };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, CultureInfo.InvariantCulture, out var port)
                && port is < 1 or > ushort.MaxValue - DevPlan.MostNodes)
                result.AddError($"{name} must be 1 to {ushort.MaxValue - DevPlan.MostNodes}");
        });
        return option;
    }
}
