using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Workflows.Tests;

public interface ISleeper : IGrain
{
    Task Arm();

    Task Sleep();
}

/// <summary>A step that ends its process falls under the same policy as a message, and no work that runs concurrently is blamed for it.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class CrashTests
{
    const int Innocents = 4;

    static readonly TimeSpan LongWork = TimeSpan.FromSeconds(12);

    readonly HashSet<string> _finished = [];
    int _crashes;

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 1)]
    public void A_step_that_ends_its_process_pauses_after_four_crashes_and_all_other_work_finishes(int nodes, int applicationNodes) =>
        GrainSimulation.Run(1, Kinds, async cluster =>
        {
            foreach (var id in Enumerable.Range(0, Innocents).Select(number => $"innocent {number}"))
            {
                await cluster.Client().Sleeper(id).Arm();
                await cluster.Client().Workflow<Scripted>(id).StartAsync("");
            }

            var fatal = cluster.Client().Workflow<Scripted>("fatal");
            await fatal.StartAsync("");
            var restarts = 0;
            for (var ms = 0; ms < 200_000 && (restarts < 4 || _finished.Count < 2 * Innocents); ms += 50)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50), cluster.Time);
                if (restarts == _crashes) continue;
                Assert.InRange(++restarts, 1, 4);
                await KillAsync(cluster, applicationNodes);
            }

            await Task.Delay(TimeSpan.FromSeconds(15), cluster.Time);
            var info = await fatal.GetInfoAsync();
            Assert.Equal((4, WorkflowStatus.Paused, 2 * Innocents, 0), (_crashes, info.Status, _finished.Count, cluster.DeadLetters.Count));
            Assert.Matches("4 times without progress, in the step 'work'.*stack overflow", info.Reason);
        }, OptionsOf(nodes, applicationNodes));

    [Fact]
    public void A_step_whose_leaders_fail_is_not_blamed() => GrainSimulation.Run(1, Kinds, async cluster =>
    {
        var run = cluster.Client().Workflow<Scripted>("innocent");
        await run.StartAsync("");
        for (var failover = 0; failover < 5; failover++)
        {
            await cluster.FailLeaderAsync("innocent");
            await Task.Delay(TimeSpan.FromSeconds(8), cluster.Time);
        }

        Assert.Equal(5, (await run.GetHistoryAsync()).Entries.Count(entry => entry.Type == WorkflowEntryType.Recovered));
        await Task.Delay(LongWork, cluster.Time);
        Assert.Equal(WorkflowStatus.Completed, (await run.GetInfoAsync()).Status);
    }, OptionsOf(nodes: 3, applicationNodes: 1));

    static GrainSimulationOptions OptionsOf(int nodes, int applicationNodes) => new()
    {
        Nodes = nodes,
        ApplicationNodes = applicationNodes,
        Faults = [],
        IsNetworkReliable = true,
        RecordsCrashes = true,
        Grains = new() { DeadLetterAfter = TimeSpan.FromSeconds(5) },
    };

    static Task KillAsync(GrainCluster cluster, int applicationNodes)
    {
        if (applicationNodes == 0) return cluster.Run.RestartAsync(cluster.Run.Nodes[0]);
        cluster.Run.Applications.Kill(0);
        cluster.Run.Applications.Start(0);
        return Task.CompletedTask;
    }

    GrainKinds Kinds(TimeProvider time) => new GrainKinds()
        .Add("sleeper", () => new SleeperGrain(id => WorkAsync($"reminder {id}", time, default)))
        .AddWorkflows(new WorkflowOptions(), () => new Scripted((flow, _) =>
        {
            var id = flow.Id;
            return flow.Step("work", step => WorkAsync(id, time, step.CancellationToken));
        }));

    async Task<string> WorkAsync(string name, TimeProvider time, CancellationToken ct)
    {
        if (name == "fatal")
        {
            await Task.Delay(TimeSpan.FromSeconds(6), time, ct);
            _crashes++;
        }

        await new ValueTask(Task.Delay(LongWork, time, ct)); // The wrapper keeps runtime async on this thread after a cancellation.
        _finished.Add(name);
        return name;
    }

    sealed class SleeperGrain(Func<string, Task> work) : Grain<LedgerState>, ISleeper
    {
        public Task Arm()
        {
            Remind("sleep", TimeSpan.Zero, me => me.Sleeper(Identity).Sleep());
            return Task.CompletedTask;
        }

        public Task Sleep() => work(Identity);
    }
}
