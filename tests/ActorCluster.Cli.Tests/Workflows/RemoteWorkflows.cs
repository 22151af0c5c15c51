using ActorCluster.Grains;
using ActorCluster.Protocol.Access;
using ActorCluster.Workflows;

namespace ActorCluster.Cli.Tests.Workflows;

/// <summary>Two nodes that require tokens. The tests connect to the first, which has no workflows.</summary>
public abstract class RemoteWorkflows(Action<GrainKinds> addWorkflows, params string[] names) : SharedCluster(
    new ClusterBuilder(2).InMemory().Partitions(2).RequestTimeout(TimeSpan.FromMinutes(1)).Http().Tokens()
        .EachNode((number, node) => node.Options(options => (options.Application, options.Name) = ($"app{number}", $"n{number}")))
        .Node(1, node => node.Kinds(addWorkflows)))
{
    public Task UntilStatusAsync(string id, WorkflowStatus status) => UntilStatusAsync("shipment", id, status);

    public Task UntilStatusAsync(string name, string id, WorkflowStatus status) =>
        UntilAsync(() => Client.Workflow(name, id).GetInfoAsync(), info => info.Status == status);

    protected override async Task PrepareAsync()
    {
        await CreateTokenAsync("reader", AccessRole.Reader);
        await CreateTokenAsync("writer", AccessRole.Writer);
        await CreateTokenAsync("labels", AccessRole.Writer, new AccessLimits { Kinds = { "workflow-label" } });
        foreach (var kind in names.Select(name => $"workflow-{name}"))
        {
            await UntilAsync(() => Client.Admin.DeploymentAsync(Address), report => report.Kinds.Any(k => k.Kind == kind && k.Nodes.Count > 0));
            await UntilAsync(
                () => Client.ListGrains(kind).GetIndexesAsync(), all => all.Count > 0 && all.All(index => index.ReadyPartitions == index.Partitions));
        }
    }
}

public sealed class Shipments() : RemoteWorkflows(kinds => ShipmentWorkflow.AddTo(kinds), "label", "shipment");

/// <summary>Workflows that have queries, updates, limits and failures that a retry repairs.</summary>
public sealed class Rentals() : RemoteWorkflows(kinds => RentalWorkflow.AddTo(kinds), "refund", "rental", "voucher", "wash");
