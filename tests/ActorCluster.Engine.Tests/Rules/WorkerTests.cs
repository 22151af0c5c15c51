using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public interface IProfileCache : IGrain
{
    Task<string> Owner();

    Task Refresh();
}

/// <summary>A stateless worker has the lifecycle of any other activation.</summary>
public sealed class WorkerTests : RuleTest
{
    readonly List<string> _events = [];
    int _running;
    int _mostRunning;

    [Fact]
    public void A_worker_never_serves_another_key() => Run(Workers(1), async () =>
    {
        Assert.Equal("ann", await Client.ProfileCache("ann").Owner());
        Assert.Equal("bob", await Client.ProfileCache("bob").Owner());
        Assert.Equal("ann", await Client.ProfileCache("ann").Owner());
    });

    [Fact]
    public void The_limit_of_a_node_covers_the_workers_of_all_keys() => Run(Workers(2), async () =>
    {
        await InParallel(20, async i => Assert.Equal($"{i % 5}", await Client.ProfileCache($"{i % 5}").Owner()));
        Assert.Equal(2, _mostRunning);
    });

    [Fact]
    public void The_timer_of_a_worker_fires() => Run(Workers(1), async () =>
    {
        await Client.ProfileCache("ann").Owner();
        await Delay(1_000);
        Assert.Contains("refreshed ann", _events);
    });

    [Fact]
    public void An_idle_worker_is_deactivated() => Run(Workers(1), async () =>
    {
        await Client.ProfileCache("ann").Owner();
        await Delay(60_000);
        Assert.Single(_events, "deactivated ann");
    });

    [Fact]
    public void A_worker_that_is_replaced_for_another_key_is_deactivated() => Run(Workers(1), async () =>
    {
        await Client.ProfileCache("ann").Owner();
        await Client.ProfileCache("bob").Owner();
        await Delay(1_000);
        Assert.Single(_events, "deactivated ann");
    });

    Func<GrainKinds, GrainKinds> Workers(int count) => kinds =>
        kinds.Add("profilecache", () => new ProfileCache(this), new GrainKindOptions { Workers = count, Idle = TimeSpan.FromSeconds(10) });

    sealed class ProfileCache(WorkerTests test) : Grain<Money>, IProfileCache
    {
        string _owner = "";

        public async Task<string> Owner()
        {
            test._mostRunning = Math.Max(test._mostRunning, ++test._running);
            await test.Delay(50);
            test._running--;
            return _owner;
        }

        public Task Refresh() => Note("refreshed");

        protected override Task OnActivateAsync(CancellationToken ct)
        {
            _owner = Identity;
            StartTimer(TimeSpan.FromMilliseconds(500), Timeout.InfiniteTimeSpan, me => me.ProfileCache(Identity).Refresh());
            return Task.CompletedTask;
        }

        protected override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken ct) => Note("deactivated");

        Task Note(string what)
        {
            test._events.Add($"{what} {_owner}");
            return Task.CompletedTask;
        }
    }
}
