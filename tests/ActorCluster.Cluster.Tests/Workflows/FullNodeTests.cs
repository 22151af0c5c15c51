using ActorCluster.Protocol.Access;
using ActorCluster.Testing.Http;
using ActorCluster.Workflows;

namespace ActorCluster.Cluster.Tests.Workflows;

/// <summary>An operator can end instances although their storage is full.</summary>
public sealed class FullNodeTests
{
    [Fact]
    public async Task Instances_and_their_children_are_terminated_over_HTTP_and_by_a_client()
    {
        await using var node = await WorkflowApi.StartAsync();
        string[] ids = ["http", "http-key", "client", "client-key"];
        foreach (var id in ids) await node.Grains.Workflow<Nesting>(id).StartAsync(1);
        await UntilCountAsync(node, WorkflowStatus.Running, 2 * ids.Length);
        await node.CallAsync(AccessRole.Writer, "PUT /v1/kv/ballast", new string('x', WorkflowApi.PartitionBytes));
        await node.CallAsync(AccessRole.Writer, "POST /v1/workflows/nesting/new/start", "0").ReturnsAsync(503, "Overloaded");

        await node.CallAsync(AccessRole.Writer, "POST /v1/workflows/nesting/http/terminate", "").ReturnsAsync(200);
        await node.CallAsync(AccessRole.Writer, "POST /v1/workflows/nesting/http-key/terminate", "", "Idempotency-Key: a").ReturnsAsync(200);
        await using var client = await node.ConnectAsync(AccessRole.Writer);
        await client.Workflow("nesting", "client").TerminateAsync();
        await client.Once("b").Workflow("nesting", "client-key").TerminateAsync();

        await UntilCountAsync(node, WorkflowStatus.Terminated, 2 * ids.Length);
    }

    static Task UntilCountAsync(WorkflowApi node, WorkflowStatus status, int expected) =>
        UntilAsync(() => node.Grains.ListWorkflows("nesting", status).CountAsync().AsTask(), count => count == expected);
}
