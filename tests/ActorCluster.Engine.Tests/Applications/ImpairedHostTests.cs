using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Simulation.Applications;

namespace ActorCluster.Engine.Tests.Applications;

public enum HostFault { Unready, ThreadPoolBacklog, Pauses, Distant, CutLink, LinkCutOneWay }

/// <summary>The calls of the other nodes succeed while one application node stays impaired.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class ImpairedHostTests : RuleTest
{
    const int Grains = 24;

    /// <summary>A call between healthy nodes takes a few milliseconds, and any of the faults takes it beyond this time.</summary>
    static readonly TimeSpan Prompt = TimeSpan.FromMilliseconds(250);

    bool _pausesEnd;

    public ImpairedHostTests() => Options = Options with { Nodes = 3, ApplicationNodes = 3 };

    SimApplication First => Cluster.Run.Applications[0]!;

    IEnumerable<SimApplication> All => Cluster.Run.Applications.Running;

    [Theory]
    [InlineData(HostFault.Unready, "its database is down")]
    [InlineData(HostFault.ThreadPoolBacklog, "much slower than usual")]
    [InlineData(HostFault.Pauses, "much slower than usual")]
    [InlineData(HostFault.Distant, "much slower than usual")]
    [InlineData(HostFault.CutLink, "it cannot attach to node-1")]
    [InlineData(HostFault.LinkCutOneWay, "it cannot attach to node-1")]
    [Trait(Suite.Name, Suite.Full)]
    public void From_15_s_on_no_call_is_slow_or_fails(HostFault fault, string reason) => Run(async () =>
    {
        await WarmUpAsync();
        Assert.NotEqual(0, First.Node.Guests);

        Begin(fault, First);
        var duringDetection = CallForAsync(seconds: 15);
        await Delay(15_000);
        Assert.Equal(0, await CallForAsync(seconds: 15));
        await duringDetection;

        Assert.Equal(0, First.Node.Guests);
        Assert.Matches($"application_impaired: the application node application-1 is impaired: .*{reason}", WarningsOf(node: 1));
        Assert.Equal(fault is HostFault.CutLink or HostFault.LinkCutOneWay, First.Node.WhyUnready is not null);
        First.LagMicros = 0;
        _pausesEnd = true;
    });

    [Theory]
    [InlineData(HostFault.Unready)]
    [InlineData(HostFault.ThreadPoolBacklog)]
    [InlineData(HostFault.Distant)]
    public void A_fault_that_all_nodes_share_moves_nothing(HostFault fault) => Run(async () =>
    {
        await WarmUpAsync();
        var before = All.Select(process => process.Node.Guests).ToList();

        foreach (var process in All) Begin(fault, process);
        await Delay(30_000);

        Assert.Equal(before, All.Select(process => process.Node.Guests));
        Assert.All(All, process => Assert.Null(process.Node.WhyUnready));
        await Probe("new").Add(1);
    });

    [Fact]
    public void Slowness_takes_the_work_of_at_most_a_third_of_the_nodes() => Run(async () =>
    {
        await WarmUpAsync();
        foreach (var process in All.Take(2)) Begin(HostFault.ThreadPoolBacklog, process);
        await Delay(30_000);

        Assert.Single(All, process => process.Node.Guests == 0);
    });

    [Fact]
    public void A_node_gets_work_again_after_30_good_seconds_and_waits_longer_after_a_relapse() => Run(async () =>
    {
        await WarmUpAsync();
        foreach (var recoveryMs in (int[])[30_000, 60_000])
        {
            Begin(HostFault.Unready, First);
            await Delay(8_000);
            First.WhyUnready = null;
            await Delay(recoveryMs - 3_000);
            await InParallel(Grains, i => Probe($"early{recoveryMs}-{i}").Add(1));
            Assert.Equal((0, ""), (First.Node.Guests, WarningsOf()));

            await Delay(6_000);
            await InParallel(Grains, i => Probe($"late{recoveryMs}-{i}").Add(1));
            Assert.NotEqual(0, First.Node.Guests);
        }
    });

    [Fact]
    public void A_grain_with_a_timer_or_a_reentrant_call_stays() => Run(async () =>
    {
        await WarmUpAsync();
        var ticks = 0;
        var (startTimer, slow) = (Script(me => me.StartTicks(1_000, () => Task.FromResult(ticks++))), Script(me => me.Delay(20_000)));
        await InParallel(Grains / 2, i => Probe($"g{2 * i}").Plain(startTimer));
        var running = InParallel(Grains / 2, i => Probe($"g{(2 * i) + 1}").InterleavedSlowly(slow));
        await Delay(500);

        Begin(HostFault.Unready, First);
        await Delay(10_000);

        Assert.Equal(10 * Grains / 2, ticks);
        await running;
    });

    [Fact]
    public void A_grain_that_only_the_impaired_node_may_run_stays_available()
    {
        ProbeOptions = new GrainKindOptions { Placement = new OnFirstNode() };
        Run(async () =>
        {
            await WarmUpAsync();
            Begin(HostFault.Unready, First);
            await Delay(10_000);

            Assert.Equal(0, await CallForAsync(seconds: 3));
            Assert.Equal(2 * Grains, First.Node.Guests);
        });
    }

    [Fact]
    public void A_busy_host_gets_due_reminders_only_as_fast_as_it_grants_credit()
    {
        Options = Options with { Nodes = 1, ApplicationNodes = 1 };
        Run(async () =>
        {
            const int Reminders = 300;
            var started = 0;
            var work = Script(async me =>
            {
                started++;
                await me.Delay(2_000);
            });
            var remind = Script(me => me.Remind(5_000, self => self.Plain(work)));
            await InParallel(Reminders, i => Probe($"r{i}").Plain(remind));

            First.LagMicros = 50_000;
            await Delay(6_500);
            Assert.InRange(started, 1, Reminders / 5);

            First.LagMicros = 0;
            await Delay(1_000);
            Assert.Equal(Reminders, started);
        });
    }

    async Task WarmUpAsync()
    {
        await Cluster.HealAsync();
        await InParallel(Grains, i => Probe($"g{i}").Add(1));
        await Delay(5_000);
    }

    void Begin(HostFault fault, SimApplication process)
    {
        var network = Cluster.Run.Network;
        if (fault == HostFault.Unready) process.WhyUnready = "its database is down";
        if (fault == HostFault.ThreadPoolBacklog) process.LagMicros = 400_000;
        if (fault == HostFault.Pauses) _ = PauseRepeatedlyAsync(process);
        if (fault is HostFault.CutLink or HostFault.LinkCutOneWay) network.Cut(0, process.Endpoint);
        if (fault == HostFault.CutLink) network.Cut(process.Endpoint, 0);
        if (fault != HostFault.Distant) return;
        foreach (var storage in Cluster.Run.Nodes)
        {
            network.Slow(storage.Index, process.Endpoint, 150_000);
            network.Slow(process.Endpoint, storage.Index, 150_000);
        }
    }

    async Task PauseRepeatedlyAsync(SimApplication process)
    {
        while (!_pausesEnd)
        {
            process.Pause();
            await Delay(900);
            process.Resume();
            await Delay(100);
        }
    }

    /// <summary>Calls each grain twice per second, which then calls another. Returns the number of calls that were slow or have failed.</summary>
    async Task<int> CallForAsync(int seconds)
    {
        var forward = Enumerable.Range(0, Grains).Select(i => Script(me => me.Probe($"leaf{i}").Add(1))).ToList();
        List<Task<bool>> calls = [];
        for (var round = 0; round < 2 * seconds; round++)
        {
            calls.AddRange(Enumerable.Range(0, Grains).Select(IsPromptAsync));
            await Delay(500);
        }

        return (await Task.WhenAll(calls)).Count(isPrompt => !isPrompt);

        async Task<bool> IsPromptAsync(int grain)
        {
            var began = Cluster.Time.GetTimestamp();
            var failure = await Record.ExceptionAsync(() => Probe($"g{grain}").Plain(forward[grain]));
            return failure is null && Cluster.Time.GetElapsedTime(began) < Prompt;
        }
    }

    sealed class OnFirstNode : IGrainPlacement
    {
        public Membership.Member? Choose(PlacementRequest request) => request.Candidates.FirstOrDefault(node => node.Name == "application-1");
    }
}
