namespace ActorCluster.Workflows.Tests;

/// <summary>Each heartbeat is a commit, so those of a long backlog would use the capacity that it waits for.</summary>
public sealed class BacklogTests : WorkflowTest
{
    [Fact]
    public async Task An_instance_has_few_heartbeats_until_its_step_starts()
    {
        Options.MaxSteps = 1;
        await StartAsync((flow, _) => flow.Step("render", async _ =>
        {
            await SleepAsync(140);
            return "done";
        }));
        await Test.Workflow<Scripted>("b").StartAsync("");

        Advance(40);
        Assert.InRange(await CommitsDuringAsync(seconds: 90), 2, 4);
        Advance(30);
        Assert.InRange(await CommitsDuringAsync(seconds: 90), 17, 19);
        Advance(31);
        Assert.Equal(2, await CountAsync("main", WorkflowStatus.Completed));
    }

    [Fact]
    public async Task Queued_instances_continue_within_30_seconds_of_a_deployment()
    {
        Options.MaxSteps = 1;
        Code = (flow, _) => flow.Step("render", async step =>
        {
            await SleepAsync(1_000, step.CancellationToken);
            return "slow";
        });
        for (var id = 0; id < 20; id++) await Test.Workflow<Scripted>($"{id}").StartAsync("");
        Advance(7);

        Deploy((flow, _) => Note(flow, "render"));
        Advance(30);

        Assert.Equal((20, 20), (await CountAsync("main", WorkflowStatus.Completed), Effects.Count));
    }

    async Task<int> CommitsDuringAsync(int seconds)
    {
        var instance = Test.ListGrains("workflow-main").WithPrefix("b");
        HashSet<ulong> versions = [];
        for (var second = 0; second < seconds; second++)
        {
            versions.Add((await instance.SingleAsync()).Version);
            Advance(1);
        }

        return versions.Count - 1;
    }
}
