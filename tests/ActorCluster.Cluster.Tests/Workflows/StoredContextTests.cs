using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Testing.Http;
using ActorCluster.Workflows;

namespace ActorCluster.Cluster.Tests.Workflows;

/// <summary>Only an operator can read the rows in which an instance keeps its request context.</summary>
public sealed class StoredContextTests
{
    const string Kind = "workflow-nesting";
    const string Export = $"GET /v1/kinds/{Kind}/export";
    const string Journal = $"GET /v1/kinds/{Kind}/grains/a/collections/journal";
    const string Secret = "open sesame";

    [Theory]
    [InlineData(AccessRole.Reader)]
    [InlineData(AccessRole.Writer)]
    public async Task Another_role_is_rejected_and_can_still_read_the_history(AccessRole role)
    {
        await using var node = await StartAsync();
        await using var client = await node.ConnectAsync(role);

        await node.CallAsync(role, Export).ReturnsAsync(403, "only an operator");
        await node.CallAsync(role, Journal).ReturnsAsync(403, "only an operator");
        await AssertRefusedAsync(() => client.Transfer.ExportAsync(Kind, Stream.Null));
        await AssertRefusedAsync(() => client.Repair.ReadCollectionAsync(Kind, "a", "journal"));

        Assert.DoesNotContain(Secret, (await client.Workflow("nesting", "a").GetHistoryAsync()).ToJson(), StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, (await client.Repair.InspectAsync(Kind, "a")).StateJson, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_operator_gets_the_whole_rows()
    {
        await using var node = await StartAsync();
        await using var client = await node.ConnectAsync(AccessRole.Operator);

        await node.CallAsync(AccessRole.Operator, Export).ReturnsAsync(200, "journal");
        await node.CallAsync(AccessRole.Operator, Journal).ReturnsAsync(200);
        await client.Transfer.ExportAsync(Kind, Stream.Null);
        var first = (await client.Repair.ReadCollectionAsync(Kind, "a", "journal")).Items[0];
        Assert.Contains(Secret, Encoding.Latin1.GetString(first.Value.Span), StringComparison.Ordinal);
    }

    static async Task<WorkflowApi> StartAsync()
    {
        var node = await WorkflowApi.StartAsync();
        RequestContext.Set("password", Secret);
        await node.Grains.Workflow<Nesting>("a").StartAsync(0);
        return node;
    }

    static async Task AssertRefusedAsync(Func<Task> read) =>
        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAnyAsync<RequestFailedException>(read)).Error);
}
