using ActorCluster.Engine.Tests.Nested;
using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Grains;

public interface ISlowJob : IGrain
{
    [GrainTimeout(20)]
    Task Work(int number, int ms);
}

/// <summary>Guarantee G7: a node that stops gives slow handlers its time, and keeps serving the other calls of their partition.</summary>
public sealed class GracefulStopTests : FailoverTest
{
    readonly List<int> _started = [];

    public GracefulStopTests() => Options = Options with { Partitions = 1 };

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    [Trait(Suite.Name, Suite.Full)]
    public void G7_A_slow_handler_runs_once_while_other_calls_continue(int applicationNodes, bool isSent)
    {
        Options = Options with { ApplicationNodes = applicationNodes };
        Run(AddJobs, async () =>
        {
            await Probe("a").Balance();
            var call = StartAsync(number: 0, ms: 12_000, isSent);
            await Delay(500);

            var stop = TransferAsync(TimeSpan.FromSeconds(60));
            var quick = Script(me => me.Delay(5));
            while (!stop.IsCompleted) Assert.InRange(await SecondsOfAsync(Probe("b").Batched(quick)), 0, 2);
            await call;

            Assert.InRange(await stop, 11, 14);
            await SettledAsync("a");
            Assert.Equal([0], _started);
        });
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public void G7_New_slow_work_starts_at_the_next_leader(int applicationNodes, bool isSent)
    {
        const int Jobs = 30;
        Options = Options with { ApplicationNodes = applicationNodes };
        Run(AddJobs, async () =>
        {
            var jobs = InParallel(Jobs, async number =>
            {
                await Delay(500 * number);
                await StartAsync(number, ms: 3_000, isSent);
            });
            await Delay(4_000);

            Assert.InRange(await TransferAsync(TimeSpan.FromSeconds(60)), 2, 7);
            await jobs;
            await SettledAsync("a");
            Assert.Equal(Enumerable.Range(0, Jobs), _started.Order());
        });
    }

    /// <summary>The balancer gives a restarted node its partitions back, so this is part of every rolling restart.</summary>
    [Theory]
    [InlineData(0, 8_000, 1)]
    [InlineData(2, 8_000, 1)]
    [InlineData(0, 15_000, 2)]
    public void G7_Any_other_planned_change_waits_ten_seconds(int applicationNodes, int ms, int runs)
    {
        Options = Options with { ApplicationNodes = applicationNodes };
        Run(AddJobs, async () =>
        {
            await StartAsync(number: 0, ms, isSent: true);
            await Delay(500);

            Assert.InRange(await TransferAsync(patience: null), 7, 12);
            await SettledAsync("a");
            Assert.Equal(runs, _started.Count);
        });
    }

    [Fact]
    public void A_handler_that_needs_longer_than_the_stop_runs_again() => Run(AddJobs, async () =>
    {
        await StartAsync(number: 0, ms: 15_000, isSent: true);
        await Delay(500);

        Assert.InRange(await TransferAsync(TimeSpan.FromSeconds(5)), 5, 7);
        await SettledAsync("a");
        Assert.Equal([0, 0], _started);
    });

    [Fact]
    public void G7_A_short_reentrant_call_that_has_committed_a_change_finishes() => Run(async () =>
    {
        await Probe("a").Balance();
        var call = Probe("a").Interleaved(Script(async me =>
        {
            me.State.Cents++;
            await me.Delay(900);
            me.State.Cents++;
        }));
        while (Cluster.State<Money>("subject", "a").Cents == 0) await Delay(10);

        await TransferAsync(TimeSpan.FromSeconds(60));
        await call;
        Assert.Equal(2, await SettledAsync("a"));
    });

    [Fact]
    public void G7_An_application_node_waits_for_the_call_of_a_stateless_worker()
    {
        Options = Options with { ApplicationNodes = 1 };
        Run(kinds => kinds.Add("jar", () => new Worker(this), new GrainKindOptions { Workers = 1 }), async () =>
        {
            var call = Client.Jar("a").Put(0);
            while (_started.Count == 0) await Delay(10);

            await Cluster.Run.Applications.StopAsync(0);
            await call;
            Assert.Equal([0], _started);
        });
    }

    GrainKinds AddJobs(GrainKinds kinds) => kinds.Add("slowjob", () => new SlowJob(this));

    Task StartAsync(int number, int ms, bool isSent) => isSent
        ? Probe("sender").Batched(Script(me => me.Send(to => to.SlowJob($"{number}").Work(number, ms))))
        : Client.SlowJob($"{number}").Work(number, ms);

    /// <summary>Transfers the leadership, as part of a stop if that has a patience, and returns the seconds that this takes.</summary>
    Task<double> TransferAsync(TimeSpan? patience)
    {
        var leader = Cluster.Run.Nodes.First(node => node == Cluster.Run.LeaderOf("a"));
        var next = Cluster.Run.Nodes.First(node => node != leader);
        if (patience is { } ofStop) Cluster.Run.Running(leader)!.BeginStop(ofStop);
        Cluster.Run.PlanTransfer("a", next);
        return SecondsOfAsync(UntilMovedAsync());

        async Task UntilMovedAsync()
        {
            while (Cluster.Run.LeaderOf("a") != next) await Delay(10);
        }
    }

    async Task<double> SecondsOfAsync(Task task)
    {
        var began = Cluster.Time.GetTimestamp();
        await task;
        return Cluster.Time.GetElapsedTime(began).TotalSeconds;
    }

    sealed class SlowJob(GracefulStopTests test) : Grain<Money>, ISlowJob
    {
        public async Task Work(int number, int ms)
        {
            test._started.Add(number);
            await test.Delay(ms);
            State.Cents++;
        }
    }

    sealed class Worker(GracefulStopTests test) : InMemoryGrain, IJar
    {
        public async Task<int> Put(int cents)
        {
            test._started.Add(cents);
            await test.Delay(3_000);
            return cents;
        }
    }
}
