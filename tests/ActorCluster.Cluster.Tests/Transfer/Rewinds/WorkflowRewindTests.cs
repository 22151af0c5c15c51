using ActorCluster.Workflows;
using static ActorCluster.Cluster.Tests.Transfer.Rewinds.RewindTests;

namespace ActorCluster.Cluster.Tests.Transfer.Rewinds;

public sealed class WorkflowRewindTests
{
    [Fact]
    public async Task An_instance_is_not_rewound_to_wait_for_a_signal_or_a_child_that_it_has_consumed()
    {
        await using var cluster = await Rollout.StartAsync(
            more: kinds => kinds.AddWorkflows(() => new ParentWorkflow(), () => new ApprovalWorkflow()));
        var parent = cluster.Client.Workflow<ParentWorkflow>("p");
        var beforeChild = await cluster.BackedUpAsync();
        await parent.StartAsync("x");
        var children = await UntilAsync(() => cluster.Client.ListGrains("workflow-approval").ToListAsync().AsTask(), found => found.Count > 0);
        var child = cluster.Client.Workflow<ApprovalWorkflow>(children[0].Identity);
        Shows(await cluster.RunAsync($"restore workflow-approval --all --at {beforeChild} --dry-run"), 0, "1 conflict", "its parent");
        var at = await cluster.BackedUpAsync();
        await child.SignalAsync(new Approval("first"));
        await UntilCompletedAsync();

        Shows(await cluster.RunAsync($"restore workflow-parent p --at {at}"), 1, "1 conflict", "child approval", "--allow-waiting");
        Shows(await cluster.RunAsync($"restore workflow-approval --all --at {at}"), 1, "1 conflict", "1 signal(s)", "--allow-waiting");

        Shows(await cluster.RunAsync($"restore workflow-parent p --at {at} --allow-waiting"), 0, "1 rewound", "child approval");
        Shows(await cluster.RunAsync($"restore workflow-approval --all --at {at} --allow-waiting"), 0, "1 rewound", "1 signal(s)");
        await child.SignalAsync(new Approval("second"));
        await UntilCompletedAsync();

        Task UntilCompletedAsync() => UntilAsync(() => parent.GetInfoAsync(), info => info.Status == WorkflowStatus.Completed);
    }

    public sealed record Approval(string By);

    [Workflow("parent")]
    public sealed class ParentWorkflow : Workflow<string, string>
    {
        public override Task<string> RunAsync(WorkflowContext flow, string input) => flow.Child<ApprovalWorkflow>().RunAsync(input);
    }

    [Workflow("approval")]
    public sealed class ApprovalWorkflow : Workflow<string, string>
    {
        public override async Task<string> RunAsync(WorkflowContext flow, string input) => (await flow.WaitForSignal<Approval>()).By;
    }
}
