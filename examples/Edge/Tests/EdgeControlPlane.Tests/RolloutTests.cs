namespace EdgeControlPlane.Tests;

public sealed class RolloutTests
{
    public static TheoryData<int> Seeds => Draws.Seeds(100);

    [Fact]
    public void A_rollback_restores_the_previous_version_but_never_a_failed_one_automatically()
    {
        var rollouts = Begin(new Rollouts(), 1);
        rollouts = Begin(rollouts, 2);
        rollouts = Begin(rollouts, 3);
        Assert.Equal((3, 2), (Running(rollouts), rollouts.All[0].PreviousVersion));
        rollouts = rollouts.RollBack(rollouts.All[0].Id, "it traps", default);
        Assert.Equal((2, 1), (Running(rollouts), rollouts.All[0].PreviousVersion));
        rollouts = rollouts.RollBack(rollouts.All[0].Id, "it traps too", default);
        Assert.Equal((1, 0), (Running(rollouts), rollouts.All[0].PreviousVersion));
        rollouts = rollouts.RollBack(rollouts.All[0].Id, "all trap", default);
        Assert.Empty(rollouts.Running);
        var history = string.Join(", ", rollouts.All.Select(d => $"{d.Version} {d.Status}"));
        Assert.Equal("1 Failed, 2 RolledBack, 3 RolledBack, 2 Superseded, 1 Superseded", history);
    }

    [Fact]
    public void A_trial_in_one_region_leaves_the_others_alone()
    {
        var rollouts = Begin(Begin(new Rollouts(), 1), 2, "region=='tokyo'");
        Assert.Equal([2, 1], rollouts.Running.Select(d => d.Version));
        Assert.Equal([1, 1], rollouts.RollBack(rollouts.All[0].Id, "", default).Running.Select(d => d.Version));
        Assert.Equal([3], Begin(rollouts, 3).Running.Select(d => d.Version));
    }

    [Fact]
    public void When_a_version_for_all_fails_each_region_gets_back_what_it_ran()
    {
        var tokyo = Begin(Begin(new Rollouts(), 1, "region=='tokyo'"), 2);
        Assert.Equal([(1, "region=='tokyo'")], Back(tokyo));
        var both = Begin(Begin(Begin(new Rollouts(), 1), 2, "region=='tokyo'"), 3);
        Assert.Equal([(2, "region=='tokyo'"), (1, null)], Back(both));
        Assert.Equal([(1, null)], Back(both, version: 1));

        static IEnumerable<(int, string?)> Back(Rollouts rollouts, int? version = null) =>
            rollouts.RollBack(rollouts.All[0].Id, "it traps", default, version).Running.Select(d => (d.Version, d.PopSelector));
    }

    [Fact]
    public void A_deployment_is_completed_with_as_many_failures_as_it_allows()
    {
        var rollouts = new Rollouts().Begin(new Deployment { Id = "", FunctionId = "f", Version = 1, TargetNodes = 2, MaxFailedNodes = 1 });
        rollouts = rollouts.Hear(new Report("f.1", FunctionStanding.Failed), 1);
        Assert.Equal(DeploymentStatus.InProgress, rollouts.All[0].Status);
        Assert.Equal(DeploymentStatus.Completed, rollouts.Hear(new Report("f.1", FunctionStanding.Ready), 1).All[0].Status);
    }

    /// <summary>
    /// For any deployments and failures, at most one deployment runs per selector, rollbacks terminate, and the history is bounded.
    /// </summary>
    [Theory, MemberData(nameof(Seeds))]
    public void Any_history_keeps_the_invariants(int seed)
    {
        var (draws, rollouts) = (new Draws(seed), new Rollouts());
        for (var step = 0; step < 200; step++)
        {
            if (draws.Chance(0.5) || !rollouts.Running.Any())
                rollouts = Begin(rollouts, 1 + draws.Number(9), draws.Of(null, "region=='tokyo'", "region=='osaka'"));
            else
                rollouts = rollouts.RollBack(draws.Of(rollouts.Running.ToArray()).Id, "", default);
            var running = rollouts.Running.Select(d => d.PopSelector).ToArray();
            Assert.Equal(running.Distinct(), running);
            Assert.True(rollouts.All.Count <= 60);
        }

        for (var back = 0; rollouts.Running.FirstOrDefault() is { } one; back++)
        {
            Assert.True(back < 100);
            rollouts = rollouts.RollBack(one.Id, "", default);
        }
    }

    static Rollouts Begin(Rollouts rollouts, int version, string? selector = null) =>
        rollouts.Begin(new Deployment { Id = "", FunctionId = "f", Version = version, PopSelector = selector, TargetNodes = 1 });

    static int Running(Rollouts rollouts) => Assert.Single(rollouts.Running).Version;
}
