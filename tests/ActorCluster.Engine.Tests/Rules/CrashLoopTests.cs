using ActorCluster.Grains;
using ActorCluster.Protocol;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>Work that ends its process becomes a dead letter, and the work that ran concurrently does not.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class CrashLoopTests : RuleTest
{
    /// <summary>Each of the three nodes can crash four times.</summary>
    const int MostCrashes = 12;

    const int Innocents = 6;

    int _crashes;

    public CrashLoopTests() => Options = Options with
    {
        Nodes = 3,
        Partitions = 1,
        RecordsCrashes = true,
        Grains = new() { DeadLetterAfter = TimeSpan.FromSeconds(5) },
    };

    [Theory]
    [InlineData(Trigger.Reminder)]
    [InlineData(Trigger.Send)]
    public void A_delivery_that_ends_its_process_becomes_a_dead_letter(Trigger trigger) => Run(async () =>
    {
        var crash = Script(_ => CrashAsync());
        await AssertContainedAsync("Plain of subject/a", () => Schedule(trigger, a => a.Plain(crash)));
    });

    [Fact]
    public void So_does_one_whose_nested_call_ends_the_process() => Run(async () =>
    {
        var crash = Script(_ => CrashAsync());
        var relay = Script(me => me.Probe("b").Plain(crash));
        await AssertContainedAsync("Plain of subject/", () => Schedule(Trigger.Send, a => a.Plain(relay)));
    });

    [Fact]
    public void So_does_one_whose_activation_ends_the_process() => Run(kinds => kinds.Add("fatal", () => new Fatal(CrashAsync)), async () =>
    {
        var send = Script(me => me.Send(to => to.CallAsync(Fatal.Method, "fatal", "a", new Empty())));
        await AssertContainedAsync("OnActivateAsync of fatal/a", () => Probe("sender").Plain(send));
    });

    [Theory]
    [InlineData(1, 40, 0)]
    [InlineData(2, 20, 0)]
    [InlineData(3, 1, 0)]
    [InlineData(1, 40, 1)]
    [InlineData(2, 20, 1)]
    public void Each_further_crash_lets_fewer_interrupted_jobs_run_together(int kills, int together, int applicationNodes)
    {
        const int Jobs = 40;
        Options = Options with { Nodes = 1, ApplicationNodes = applicationNodes };
        Run(async () =>
        {
            HashSet<int> running = [];
            await InParallel(Jobs, i => Probe($"job {i}").Plain(Script(me => me.Remind(500, self => self.Plain(Script(job => WorkAsync(job, i)))))));
            HashSet<int> interrupted = [];
            for (var kill = 0; kill < kills; kill++)
            {
                while (running.Count < (kill < 2 ? Jobs : Jobs / 2)) await Delay(10);
                (interrupted, running) = (running, []);
                await KillAsync();
            }

            var most = 0;
            for (var ms = 0; ms < 8_000 || most == 0; ms += 50)
            {
                most = Math.Max(most, running.Intersect(interrupted).Count());
                await Delay(50);
            }

            Assert.Equal(together, most);
            await Delay(together == 1 ? 120_000 : 10_000);
            await InParallel(Jobs, async i => Assert.Equal(1, await Probe($"job {i}").Balance()));

            async Task WorkAsync(ProbeGrain job, int number)
            {
                running.Add(number);
                await job.Delay(2_000);
                running.Remove(number);
                job.State.Cents++;
            }
        });
    }

    [Theory]
    [InlineData(Trigger.Reminder, 0, 400)]
    [InlineData(Trigger.Reminder, 1, 400)]
    [InlineData(Trigger.Send, 1, 80)]
    public void Jobs_that_only_together_exhaust_the_memory_all_finish(Trigger trigger, int applicationNodes, int jobs)
    {
        var jobsThatFit = jobs / 8;
        Options = Options with { Nodes = 1, ApplicationNodes = applicationNodes };
        Run(async () =>
        {
            var (running, finished) = (new HashSet<int>(), new HashSet<int>());
            var work = Enumerable.Range(0, jobs).Select(i => Script(job => WorkAsync(job, i))).ToList();
            var due = Cluster.Time.GetUtcNow().AddSeconds(5);
            if (trigger == Trigger.Reminder)
                await InParallel(jobs, i => Probe($"job {i}").Plain(Script(me => me.RemindAt(due, self => self.Plain(work[i])))));
            else await Probe("sender").Plain(Script(SendAll));

            for (var ms = 0; finished.Count < jobs; ms += 20)
            {
                Assert.True(ms < 300_000 && Cluster.DeadLetters.Count == 0, $"{finished.Count} jobs have finished after {_crashes} crashes.");
                await Delay(20);
                if (running.Count <= jobsThatFit) continue;
                Assert.InRange(++_crashes, 1, 4);
                running = [];
                await KillAsync();
            }

            Assert.InRange(_crashes, 2, 4);
            Assert.Contains("Plain of subject", WarningsOf(), StringComparison.Ordinal);

            void SendAll(ProbeGrain me)
            {
                foreach (var (i, script) in work.Index()) me.Send(to => to.Probe($"job {i}").Plain(script));
            }

            async Task WorkAsync(ProbeGrain job, int number)
            {
                running.Add(number);
                await job.Delay(1_500);
                running.Remove(number);
                finished.Add(number);
            }
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rejected_activation_gets_a_new_chance_with_time_or_a_new_build(bool deploys)
    {
        var isFixed = false;
        Options = Options with { Nodes = 1 };
        Run(AddFatal, async () =>
        {
            while (await Record.ExceptionAsync(CallAsync) is not RequestFailedException { Error: ErrorCode.ActivationFailed }) await Delay(100);
            isFixed = true;
            await KillAsync();
            var rejection = await Assert.ThrowsAnyAsync<RequestFailedException>(CallAsync);
            Assert.Contains("OnActivateAsync of fatal/a is rejected", rejection.Message, StringComparison.Ordinal);

            await (deploys ? Cluster.DeployAsync(0, AddFatal(new GrainKinds())) : Delay(311_000));
            await CallAsync();
            Assert.DoesNotContain("grain_crashes", WarningsOf(), StringComparison.Ordinal);
        });

        GrainKinds AddFatal(GrainKinds kinds) => kinds.Add("fatal", () => new Fatal(() => isFixed ? Task.CompletedTask : CrashAsync()));

        async Task CallAsync() => await Client.CallAsync(Fatal.Method, "fatal", "a", new Empty());
    }

    /// <summary>Kills and restarts the only node that runs grains.</summary>
    Task KillAsync()
    {
        if (Options.ApplicationNodes == 0) return Cluster.Run.RestartAsync(Cluster.Run.Nodes[0]);
        Cluster.Run.Applications.Kill(0);
        Cluster.Run.Applications.Start(0);
        return Task.CompletedTask;
    }

    async Task AssertContainedAsync(string culprit, Func<Task> begin)
    {
        var slow = Script(async me =>
        {
            await me.Delay(1_500);
            me.State.Cents++;
        });
        await InParallel(Innocents, i => Probe($"innocent {i}").Plain(Script(me => me.Remind(0, self => self.Plain(slow)))));
        await begin();
        await Delay(120_000);

        Assert.InRange(_crashes, 4, MostCrashes);
        Assert.Contains(culprit, Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
        Assert.Contains(Enumerable.Range(0, 3).Select(WarningsOf), warnings => warnings.Contains(culprit, StringComparison.Ordinal));
        for (var i = 0; i < Innocents; i++) Assert.Equal(1, await Probe($"innocent {i}").Balance());
    }

    async Task CrashAsync()
    {
        await Delay(200);
        Assert.InRange(++_crashes, 1, 20);
        await Cluster.FailLeaderAsync("a");
    }

    sealed class Fatal : ReplicatedGrain<Empty>
    {
        public static readonly GrainMethod<Empty, Empty> Method =
            new(Empty.Descriptor.FullName, GrainFormat.Protobuf<Empty>(), GrainFormat.Protobuf<Empty>());

        readonly Func<Task> _crash;

        public Fatal(Func<Task> crash)
        {
            _crash = crash;
            On<Empty>(empty => empty);
        }

        protected override Task OnActivateAsync(CancellationToken ct) => _crash();
    }
}
