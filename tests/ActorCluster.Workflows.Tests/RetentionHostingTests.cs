using ActorCluster.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Workflows.Tests;

/// <summary>Configures retentions on a real node, and removes instances while it is full.</summary>
public sealed class RetentionHostingTests
{
    const int PartitionBytes = 100_000;

    [Fact]
    public async Task A_misspelled_name_fails_the_start()
    {
        using var host = Build(retentionOf: "mian");

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync(Soon));

        Assert.Contains("'mian', which this application does not host; expected one of child, main", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_far_above_its_limit_expires_and_purges_instances_with_and_without_signals()
    {
        using var host = Build(retentionOf: "CHILD");
        await host.StartAsync(Soon);
        var grains = host.Services.GetRequiredService<IGrainCaller>();
        string[] inputs = ["", "wait", new('x', 2_000)];
        for (var i = 0; i < inputs.Length; i++) await EndAsync(grains.Workflow<Scripted>($"{i}"), inputs[i]);
        await EndAsync(grains.Workflow<ScriptedChild>("expiring"), "wait");
        await grains.Workflow<Scripted>("ballast").StartAsync(new string('x', 2 * PartitionBytes));
        var rejected = await Assert.ThrowsAnyAsync<RequestFailedException>(() => grains.Workflow<Scripted>("new").StartAsync(""));
        Assert.Equal(ErrorCode.Overloaded, rejected.Error);

        Assert.Equal(inputs.Length, await grains.PurgeWorkflowsAsync("main", new(), ct: Soon));

        Assert.Equal(["ballast"], await grains.ListWorkflows("main").Select(found => found.Id).ToListAsync(Soon));
        await UntilAsync(() => grains.ListWorkflows("child").CountAsync().AsTask(), count => count == 0);
        await host.StopAsync(Soon);
    }

    static async Task EndAsync(IWorkflowHandle<Scripted> run, string input)
    {
        await run.StartAsync(input);
        await UntilAsync(() => run.GetInfoAsync(), info => info.Status != WorkflowStatus.Running);
    }

    static IHost Build(string retentionOf)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([new($"RetentionByWorkflow:{retentionOf}", "00:00:02")]);
        builder.Services.Configure<WorkflowOptions>(builder.Configuration).AddWorkflow<Scripted>().AddWorkflow<ScriptedChild>();
        builder.Services.AddSingleton<Script>(async (flow, input) =>
        {
            if (input.Length > PartitionBytes) await flow.Delay(TimeSpan.FromDays(1));
            if (input.Length > 0) await flow.WaitForSignal<Denied>(TimeSpan.Zero);
            return "";
        });
        builder.Services.AddActorCluster(node =>
        {
            (node.Partitions, node.RequestTimeout) = (1, WaitTimeout);
            node.Keyspace = node.Keyspace with { MaxPartitionBytes = PartitionBytes };
        }).UseTestNode();
        return builder.Build();
    }
}
