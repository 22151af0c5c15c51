using System.Security.Cryptography;
using System.Text.Json;
using Wasmtime;

namespace EdgeStory;

/// <summary>
/// Takes a node, a function and a device step by step from registration to a rollback. Every request is retried until it gets a response, and at the
/// end each resource must exist exactly once.
/// </summary>
sealed class Life(Api api, int number)
{
    static readonly byte[][] Modules = [.. new[] { "hello", "hello-2" }.Select(name => Module.ConvertText(Places.Function(name)))];

    readonly string _function = $"f{number}";
    readonly string _region = $"life-{number}";
    RegisteredNode _node = null!;
    RegisteredDevice _device = null!;
    Command _command = null!;
    int _syncs;

    /// <summary>The steps of the lifecycle, in order.</summary>
    public IReadOnlyList<(string Name, Func<CancellationToken, Task> Take)> Steps =>
    [
        ("registration", RegisterAsync),
        ("artifact", ct => UploadAsync(1, ct)),
        ("deployment", ct => DeployAsync(1, ct)),
        ("plan", ct => SyncAsync(1, ct)),
        ("command", CommandAsync),
        ("next version", async ct =>
        {
            await UploadAsync(2, ct);
            await DeployAsync(2, ct);
            await SyncAsync(2, ct);
        }),
        ("rollback", ct => api.PostAsync<Deployment>($"functions/{_function}/rollback", null, ct)),
        ("plan of the rollback", ct => SyncAsync(1, ct)),
    ];

    /// <exception cref="StoryException">A resource is missing or duplicated.</exception>
    public async Task CheckAsync(Stage stage, CancellationToken ct)
    {
        var nodes = await stage.UntilAsync($"{_region} is listed",
            () => api.GetAsync<Page<NodeInfo>>($"nodes?region={_region}", ct), page => page.Data.Count > 0, ct);
        var node = await api.GetAsync<NodeInfo>($"nodes/{_node.Node.Id}", ct);
        var function = await stage.UntilAsync($"{_function} has recorded its rollback",
            () => api.GetAsync<FunctionInfo>($"functions/{_function}", ct), f => f.Deployments[0].ReadyNodes == 1, ct);
        var syncs = await stage.UntilAsync($"the syncs of {_region} are listed",
            () => api.GetAsync<Page<JsonElement>>($"nodes/{_node.Node.Id}/syncs", ct), page => page.Data.Count >= _syncs, ct);
        var commands = await api.GetAsync<Page<Command>>($"devices/{_device.DeviceId}/commands", ct);
        Expect("nodes", 1, nodes.Data.Count);
        Expect("functions of the node", "1 Ready", string.Join(' ', node.Functions.Select(f => $"{f.Version} {f.State}")));
        Expect("syncs", (_syncs, _syncs), (node.Syncs, syncs.Data.Count));
        Expect("modules", string.Join(' ', Modules.Select(HashOf)), string.Join(' ', function.Versions.Select(v => v.Hash)));
        foreach (var version in function.Versions) Expect("module", version.Hash, HashOf(await api.DownloadAsync(version.ArtifactUrl, ct)));
        var deployments = string.Join(", ", function.Deployments.Select(d => $"{d.Version} {d.Status}"));
        Expect("deployments", "1 Completed, 2 RolledBack, 1 Superseded", deployments);
        Expect("commands", $"{_command.CommandId} Executed", string.Join(' ', commands.Data.Select(c => $"{c.CommandId} {c.Status}")));
    }

    async Task RegisterAsync(CancellationToken ct)
    {
        _node = await api.PostAsync<RegisteredNode>("nodes/register", new RegisterNode("edge", _region), ct);
        _device = await api.PostAsync<RegisteredDevice>("devices/register", new RegisterDevice("sensor", "simulated", _region), ct);
        await api.PostAsync<RegisteredFunction>("functions/register", new RegisterFunction { Name = _function }, ct);
    }

    async Task UploadAsync(int version, CancellationToken ct)
    {
        var made = await api.PostAsync<FunctionVersion>($"functions/{_function}/upload", Modules[version - 1], ct);
        Expect("uploaded version", version, made.Version);
    }

    Task DeployAsync(int version, CancellationToken ct) =>
        api.PostAsync<Deployment>($"functions/{_function}/deploy", new Deploy(version, $"region=='{_region}'"), ct);

    /// <summary>Requests plans until one adds the given version, and acknowledges that plan.</summary>
    async Task SyncAsync(int version, CancellationToken ct)
    {
        while (true)
        {
            var plan = await api.SendAsync<SyncPlan>(HttpMethod.Get, $"nodes/{_node.Node.Id}/sync", null, _node.Token, ct);
            if (plan.Actions.Any(a => a.Type == SyncActionType.AddFunction && a.Payload.Function!.Version == version))
            {
                await api.PostAsync<JsonElement>($"nodes/{_node.Node.Id}/sync/ack", new SyncAck(plan.SyncId, new SyncResult(true)), ct, _node.Token);
                _syncs++;
                return;
            }

            await Task.Delay(20, ct);
        }
    }

    async Task CommandAsync(CancellationToken ct)
    {
        _command = await api.PostAsync<Command>($"devices/{_device.DeviceId}/commands", new NewCommand("reboot"), ct);
        var commands = await api.SendAsync<Command[]>(HttpMethod.Get, $"sync/commands/{_device.DeviceId}", null, _device.Token, ct);
        Expect("pending commands", _command.CommandId, string.Join(' ', commands.Select(c => c.CommandId)));
        await api.PostAsync<Command>($"sync/ack/{_command.CommandId}", new CommandAck(true), ct, _device.Token);
    }

    void Expect<T>(string what, T expected, T found)
    {
        if (!Equals(expected, found)) throw new StoryException($"{what} of life cycle {number}: found {found}, expected {expected}");
    }

    static string HashOf(byte[] module) => Convert.ToHexStringLower(SHA256.HashData(module));
}
