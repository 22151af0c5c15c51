namespace ActorCluster.Workflows.Tests;

/// <summary>Deploys other code in the moment after a step has started.</summary>
public sealed class StartedStepTests : WorkflowTest
{
    [Fact]
    public async Task A_patch_does_not_run_its_new_branch_after_the_old_one_has_started()
    {
        await StartAsync((flow, _) => Charge(flow, "old"));
        Deploy((flow, _) => flow.Patched("provider") ? Charge(flow, "new") : Charge(flow, "old"));

        Assert.Equal("old", await Run.GetResultAsync());
        Assert.Single(Effects.Distinct());
    }

    [Fact]
    public async Task A_renamed_step_pauses_an_instance_in_which_it_has_started()
    {
        await StartAsync((flow, _) => Charge(flow, "old"));
        Deploy((flow, _) => Charge(flow, "new"));

        await AssertStopsAsync(WorkflowStatus.Paused, "is the step 'old', but the code begins the step 'new'");
        Assert.Single(Effects);
    }

    Task<string> Charge(WorkflowContext flow, string provider) => flow.Step(provider, async step =>
    {
        Effects.Add(step.IdempotencyKey);
        await SleepAsync(1);
        return provider;
    });
}
