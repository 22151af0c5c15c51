using Wasmtime;

namespace EdgeStory;

/// <summary>Deploys, upgrades and rolls back a function at the edge, and kills a control plane node along the way.</summary>
sealed class Story(Stage stage)
{
    const string Function = "hello";

    static readonly (string Name, string Region)[] Agents =
        [("shibuya-1", "tokyo"), ("shibuya-2", "tokyo"), ("umeda-1", "osaka"), ("umeda-2", "osaka"), ("mitte-1", "berlin")];

    public async Task RunAsync(CancellationToken ct)
    {
        var (api, victim) = (stage.Api, stage.ControlPlane[^1]);
        var agents = Agents.Select(a => stage.StartAgent(a.Name, a.Region)).ToArray();
        await UntilAllAsync("all agents are online", node => node.Status == NodeStatus.Online, ct);
        stage.Say($"Five agents in three regions are online");

        await api.PostAsync<RegisteredFunction>("functions/register", new RegisterFunction { Name = Function }, ct);
        await api.PostAsync<Route>("routes", new Route { Path = "/hello", FunctionId = Function }, ct);
        await DeployAsync("hello", ct);
        await UntilAllRunAsync(1, ct);

        await using var visitors = new Visitors(agents, "/hello");
        await stage.UntilAsync("an agent responds", () => Task.FromResult(visitors.Responses), answers => answers.Count > 0, ct);
        stage.Say($"GET {agents[0]}hello: {visitors.Responses.Keys.First()} Every agent is called continuously from now on");

        await DeployAsync("hello-2", ct);
        await victim.KillAsync();
        stage.Say($"kill -9 {victim.Name}, a node of the control plane, during the rollout");
        await UntilAllRunAsync(2, ct);
        victim.Start();

        await DeployAsync("broken", ct);
        var after = await UntilAsync("version 3 is rolled back", function => function.Deployments[0].Version == 2, ct);
        stage.Say($"It was rolled back automatically: {after.Deployments.First(d => d.Version == 3).Reason}");
        await UntilAllRunAsync(2, ct);

        var calls = await visitors.EndAsync();
        if (visitors.Responses.Count != 2)
            throw new StoryException($"a version other than 1 or 2 responded: {string.Join(" | ", visitors.Responses.Keys)}");
        stage.Say($"{calls:N0} calls to the agents, and none failed");
    }

    async Task DeployAsync(string module, CancellationToken ct)
    {
        var version = await stage.Api.PostAsync<FunctionVersion>($"functions/{Function}/upload", Module.ConvertText(Places.Function(module)), ct);
        var deployment = await stage.Api.PostAsync<Deployment>($"functions/{Function}/deploy", new Deploy(version.Version), ct);
        stage.Say($"Version {version.Version} of {Function} is uploaded and deployed to {deployment.TargetNodes} nodes");
    }

    Task<FunctionInfo> UntilAsync(string what, Func<FunctionInfo, bool> isRight, CancellationToken ct) =>
        stage.UntilAsync(what, () => stage.Api.GetAsync<FunctionInfo>($"functions/{Function}", ct), isRight, ct);

    async Task UntilAllRunAsync(int version, CancellationToken ct)
    {
        var running = new FunctionState(Function, version, FunctionStanding.Ready);
        await UntilAllAsync($"version {version} runs on all agents", node => node.Functions.Contains(running), ct);
        stage.Say($"Version {version} runs on all agents");
    }

    Task UntilAllAsync(string what, Func<NodeInfo, bool> isRight, CancellationToken ct) =>
        stage.UntilAsync(what, () => stage.Api.GetAsync<Page<NodeInfo>>("nodes", ct), nodes => nodes.Data.Count(isRight) == Agents.Length, ct);
}
