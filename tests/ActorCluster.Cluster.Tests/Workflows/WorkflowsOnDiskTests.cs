using ActorCluster.Grains;
using ActorCluster.Workflows;

namespace ActorCluster.Cluster.Tests.Workflows;

/// <summary>Workflows use states, collections, indexes, reminders and messages. .ci/checks/on-disk runs the other features on disk.</summary>
public sealed class WorkflowsOnDiskTests
{
    const int Instances = 20;

    [Fact]
    public async Task Instances_in_files_are_listed_terminated_and_purged_after_a_restart()
    {
        var engine = new EagerRowEngine();
        await using var cluster = await new ClusterBuilder().Kinds(AddKinds).Setup(setup => setup with { RowEngine = engine }).Options(Configure)
            .StartAsync();
        await using var client = await cluster.ConnectAsync();
        await client.Workflow<Nesting>("top").StartAsync(Instances - 1);
        await UntilCountAsync(WorkflowStatus.Running);
        await UntilAsync(() => cluster.Nodes[0].Groups.Any(group => group.Status.SnapshotIndex > GrainsOnDisk.FlushEvery));
        await cluster.Nodes[0].DisposeAsync();
        await cluster.StartNodeAsync(0);
        await UntilCountAsync(WorkflowStatus.Running);
        var readBefore = engine.RowsRead;

        await client.Workflow<Nesting>("top").TerminateAsync();

        await UntilCountAsync(WorkflowStatus.Terminated);
        Assert.True(engine.RowsRead > readBefore, "No row was read from a file.");
        Assert.Equal(Instances, await client.PurgeWorkflowsAsync("nesting", new()));
        Assert.Empty(await client.ListWorkflows("nesting").ToListAsync());

        Task UntilCountAsync(WorkflowStatus status) =>
            UntilAsync(() => client.ListWorkflows("nesting", status).CountAsync().AsTask(), count => count == Instances);
    }

    static void AddKinds(GrainKinds kinds) => kinds.AddWorkflows(() => new Nesting());

    static void Configure(ActorClusterOptions options)
    {
        EagerRowEngine.Configure(options);
        options.Partitions = 1;
    }
}
