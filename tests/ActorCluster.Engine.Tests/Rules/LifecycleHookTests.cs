using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary><c>OnDeactivateAsync</c> can rely on <c>OnActivateAsync</c> having started.</summary>
public sealed class LifecycleHookTests : RuleTest
{
    const string Topic = "bonuses";

    /// <summary>The hooks that each instance has run.</summary>
    readonly List<List<string>> _instances = [];

    IMember Ann => Client.Member("ann");

    [Fact]
    public void An_activation_that_ends_before_its_first_hook_runs_neither() => Run(AddMember(fails: false), async () =>
    {
        await EndAnActivationBeforeItsFirstTurnAsync();

        Assert.Equal(["activate", "StateDeleted"], Assert.Single(_instances, hooks => hooks.Count > 0));
        Assert.Empty(_instances[^1]);
    });

    [Fact]
    public void A_hook_that_has_thrown_is_cleaned_up() => Run(AddMember(fails: true), async () =>
    {
        await Assert.ThrowsAnyAsync<Protocol.RequestFailedException>(Ann.Join);
        await Delay(100);

        Assert.Equal(["activate", "Failed"], _instances[^1]);
    });

    /// <summary>An event for a deleted grain gets an activation without a first turn, as a lost leadership does by chance.</summary>
    async Task EndAnActivationBeforeItsFirstTurnAsync()
    {
        await Ann.Join();
        await Cluster.HealAsync();
        var leaving = Ann.Leave(afterMs: 500);
        await Delay(100);
        await Task.WhenAll(leaving, Cluster.Client().PublishAsync(Topic, new SubscriptionLifetimeTests.Bonus(1)));
        await Cluster.HealAsync();
    }

    Func<GrainKinds, GrainKinds> AddMember(bool fails) => kinds => kinds.Add(
        "member",
        () =>
        {
            _instances.Add([]);
            return new HookedGrain(_instances[^1].Add, Delay, fails);
        },
        new GrainKindOptions { UnsubscribeOnDelete = true });

    sealed class HookedGrain : Grain<Money>, IMember
    {
        readonly Action<string> _note;
        readonly Func<int, Task> _delay;
        readonly bool _fails;

        public HookedGrain(Action<string> note, Func<int, Task> delay, bool fails)
        {
            (_note, _delay, _fails) = (note, delay, fails);
            OnEvent<SubscriptionLifetimeTests.Bonus>(bonus => State.Cents += bonus.Cents);
        }

        public async Task Join() => Subscribe(Topic);

        public async Task Leave(int afterMs)
        {
            await _delay(afterMs);
            DeleteState();
        }

        protected override Task OnActivateAsync(CancellationToken ct)
        {
            _note("activate");
            return _fails ? throw new InvalidOperationException("The service is down.") : Task.CompletedTask;
        }

        protected override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken ct)
        {
            _note(reason.ToString());
            return Task.CompletedTask;
        }
    }
}
