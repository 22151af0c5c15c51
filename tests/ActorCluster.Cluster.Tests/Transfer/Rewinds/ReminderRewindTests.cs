using ActorCluster.Workflows;
using static ActorCluster.Cluster.Tests.Transfer.Rewinds.RewindTests;

namespace ActorCluster.Cluster.Tests.Transfer.Rewinds;

public sealed class ReminderRewindTests
{
    [Fact]
    public async Task A_rewound_workflow_continues()
    {
        var (began, release) = (NewGate(), NewGate());
        await using var cluster = await Rollout.StartAsync(
            more: kinds => kinds.AddWorkflows(new WorkflowOptions(), () => new GatedWorkflow(began, release.Task)));
        var run = cluster.Client.Workflow<GatedWorkflow>("w");
        await run.StartAsync("x");
        await began.Task.WaitAsync(WaitTimeout);
        var at = await cluster.BackedUpAsync();
        release.SetResult();
        await UntilCompletedAsync();

        Shows(await cluster.RunAsync($"restore workflow-gated w --at {at}"), 0, "1 rewound");

        // Reading the status does not wake the instance.
        await UntilCompletedAsync();

        Task UntilCompletedAsync() => UntilAsync(() => run.GetInfoAsync(), info => info.Status == WorkflowStatus.Completed);

        static TaskCompletionSource NewGate() => new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    [Fact]
    public async Task A_dry_run_shows_the_kept_reminders_and_a_second_rewind_restores_them_once()
    {
        await using var cluster = await Rollout.StartAsync();
        var (client, idle, busy) = (cluster.Client, cluster.Client.Shelf("idle"), cluster.Client.Shelf("busy"));
        await Task.WhenAll(idle.Add(1), busy.Add(1), client.Shelf("plain").Add(1));
        var at = await cluster.BackedUpAsync();
        await cluster.DeployAsync("2.0");
        await Task.WhenAll(idle.Furnish("bad"), busy.Furnish("bad"), client.Shelf("plain").Add(1));
        var rewind = $"restore shelf --changed-by 2.0 --at {at}";

        Shows(await cluster.RunAsync($"{rewind} --dry-run"), 0, "(only with --reminders) reminder once: 2100-01-02T03:04:05.678Z");
        Shows(await cluster.RunAsync(rewind), 0, "3 rewound", "run the command again with --reminders");
        await busy.SendToMissingKind();

        Shows(await cluster.RunAsync($"{rewind} --reminders"), 1, "conflict  busy  its reminders differ", "1 unchanged, 1 rewound, 1 conflict");
        Assert.Empty((await client.Repair.InspectAsync("shelf", "idle")).Reminders);
        Shows(await cluster.RunAsync($"{rewind} --reminders"), 1, "2 unchanged, 1 conflict");
    }

    [Workflow("gated")]
    public sealed class GatedWorkflow(TaskCompletionSource began, Task release) : Workflow<string, string>
    {
        public override Task<string> RunAsync(WorkflowContext flow, string input) => flow.Step("wait", async _ =>
        {
            began.TrySetResult();
            await release;
            return input;
        });
    }
}
