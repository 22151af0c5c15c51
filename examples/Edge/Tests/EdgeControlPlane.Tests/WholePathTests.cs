using System.Net;

namespace EdgeControlPlane.Tests;

/// <summary>Uses a dedicated control plane, because plans include everything that any test has deployed to all nodes.</summary>
public sealed class WholePathTests(ControlPlane plane) : IClassFixture<ControlPlane>
{
    [Fact]
    public async Task A_function_goes_from_its_upload_to_a_node()
    {
        var (node, token) = await plane.CreateAsync<RegisteredNode>("/api/v1/nodes/register", new RegisterNode("edge-1", "whole"));
        var made = await plane.CreateAsync<RegisteredFunction>("/api/v1/functions/register", new RegisterFunction { Name = "whole" });
        var version = await plane.SendAsync<FunctionVersion>(HttpMethod.Post, made.UploadUrl, new ByteArrayContent(Modules.Hello));
        Assert.Equal(1, version.Version);
        await plane.UntilListedAsync("whole");
        var here = new Deploy(PopSelector: "region=='whole'");
        var deployment = await plane.SendAsync<Deployment>(HttpMethod.Post, "/api/v1/functions/whole/deploy", here);
        Assert.Equal((1, DeploymentStatus.InProgress), (deployment.TargetNodes, deployment.Status));

        var path = $"/api/v1/nodes/{node.Id}";
        await UntilAsync(async () =>
            (await plane.SendAsync<HeartbeatReply>(HttpMethod.Post, $"{path}/heartbeat", new Heartbeat(), token)).Revision > node.Revision);
        var plan = await PlanAsync(new RegisteredNode(node, token), actions: 1);
        var action = Assert.Single(plan.Actions);
        Assert.Equal((SyncActionType.AddFunction, version), (action.Type, action.Payload.Function));
        using var module = await plane.SendAsync(HttpMethod.Get, version.ArtifactUrl, token: token);
        Assert.Equal(Modules.Hello, await module.Content.ReadAsByteArrayAsync());

        await plane.SendAsync<object>(HttpMethod.Post, $"{path}/sync/ack", new SyncAck(plan.SyncId, new SyncResult(true)), token);
        Assert.Empty((await plane.SendAsync<SyncPlan>(HttpMethod.Get, $"{path}/sync", token: token)).Actions);
        node = await plane.GetAsync<NodeInfo>(path);
        Assert.Equal([new FunctionState("whole", 1, FunctionStanding.Ready)], node.Functions);
        Assert.Equal((NodeStatus.Online, 1), (node.Status, node.Syncs));
        await UntilAsync(async () =>
            (await plane.GetAsync<FunctionInfo>("/api/v1/functions/whole")).Deployments[0] is { Status: DeploymentStatus.Completed, ReadyNodes: 1 });
    }

    [Fact]
    public async Task I03_I06_I08_A_deployment_to_one_node_reaches_that_one_with_its_routes()
    {
        var (one, other) = (await NodeAsync("single"), await NodeAsync("single"));
        await FunctionAsync(new RegisterFunction { Name = "single" });
        var route = await plane.CreateAsync<Route>("/api/v1/routes", new Route { Path = "/single", FunctionId = "single" });

        var queued = await plane.SendAsync<Dictionary<string, string>>(HttpMethod.Post, $"/api/v1/functions/single/deploy/{one.Node.Id}");

        var plan = await PlanAsync(one, actions: 1);
        Assert.Equal(("queued", route.Id), (queued["status"], Assert.Single(plan.Routes).Id));
        Assert.Empty((await PostAsync<SyncPlan>(other, "sync", new PresentState(0, []))).Actions);
        await PostAsync<ErrorBody>(other, "sync/ack", new SyncAck(plan.SyncId, new SyncResult(true)), HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task D16_D17_The_bodies_of_the_specification_are_accepted()
    {
        var (node, other) = (await NodeAsync("spec-1"), await NodeAsync("spec-2"));
        await FunctionAsync(ControlPlane.Json("""
            {"name":"spec","owner_project_id":"p","entrypoint":"handle","runtime":"wasmedge","max_execution_ms":50,"memory_pages":2,
             "pop_selector":"region=='spec-2'"}
            """));
        foreach (var body in new[] { """{"version":1,"target_pop":["spec-0","spec-1"],"strategy":"pull"}""", "{}" })
            await plane.SendAsync<Deployment>(HttpMethod.Post, "/api/v1/functions/spec/deploy", ControlPlane.Json(body));
        await Task.WhenAll(PlanAsync(node, actions: 1), PlanAsync(other, actions: 1));

        await PostAsync<HeartbeatReply>(node, "heartbeat", ControlPlane.Json("""
            {"node_id":"n","status":"online","cpu":12.5,"mem_bytes":7,"functions":[{"id":"spec","version":1,"state":"cached"}]}
            """));

        var shown = await plane.GetAsync<NodeInfo>($"/api/v1/nodes/{node.Node.Id}");
        Assert.Equal((12.5, new FunctionState("spec", 1, FunctionStanding.Cached)), (shown.CpuPercent, Assert.Single(shown.Functions)));
    }

    [Fact]
    public async Task G12_Many_nodes_sync_many_functions_at_once()
    {
        var nodes = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => NodeAsync("many")));
        string[] functions = [.. Enumerable.Range(0, 20).Select(i => $"many-{i}")];
        foreach (var name in functions)
        {
            await FunctionAsync(new RegisterFunction { Name = name });
            await plane.SendAsync<Deployment>(HttpMethod.Post, $"/api/v1/functions/{name}/deploy", new Deploy { TargetPop = ["many"] });
        }

        await Task.WhenAll(nodes.Select(async node =>
            await PostAsync<object>(node, "sync/ack", new SyncAck((await PlanAsync(node, functions.Length)).SyncId, new SyncResult(true)))));

        foreach (var name in functions)
            await UntilAsync(async () => (await plane.GetAsync<FunctionInfo>($"/api/v1/functions/{name}")).Deployments[0].ReadyNodes == nodes.Length);
    }

    Task<RegisteredNode> NodeAsync(string region) => plane.CreateAsync<RegisteredNode>("/api/v1/nodes/register", new RegisterNode("edge", region));

    async Task FunctionAsync(object body)
    {
        var made = await plane.CreateAsync<RegisteredFunction>("/api/v1/functions", body);
        await plane.SendAsync<FunctionVersion>(HttpMethod.Post, made.UploadUrl, new ByteArrayContent(Modules.Hello));
    }

    Task<T> PostAsync<T>(RegisteredNode node, string path, object body, HttpStatusCode expected = HttpStatusCode.OK) =>
        plane.SendAsync<T>(HttpMethod.Post, $"/api/v1/nodes/{node.Node.Id}/{path}", body, node.Token, expected);

    /// <summary>Returns the first plan with the given number of actions.</summary>
    async Task<SyncPlan> PlanAsync(RegisteredNode node, int actions)
    {
        var path = $"/api/v1/nodes/{node.Node.Id}/sync";
        SyncPlan plan = null!;
        await UntilAsync(async () => (plan = await plane.SendAsync<SyncPlan>(HttpMethod.Get, path, token: node.Token)).Actions.Count == actions);
        return plan;
    }
}
