using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public interface INightlyJob : IGrain
{
    Task Touch();

    Task Tick();
}

/// <summary>A reminder that <c>OnActivateAsync</c> sets fires although its grain is idle between the ticks.</summary>
public sealed class ActivationReminderTests : RuleTest
{
    static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    int _ticks;
    int _activations;

    public enum Registration
    {
        Periodic,
        Calendar,
        Once,
        CanceledFirst,
        ChangingPeriod,
        JitteredPeriod,
    }

    [Theory]
    [InlineData(Registration.Periodic)]
    [InlineData(Registration.Calendar)]
    [InlineData(Registration.Once)]
    [InlineData(Registration.CanceledFirst)]
    [InlineData(Registration.ChangingPeriod)]
    public void The_tick_that_wakes_the_grain_is_delivered(Registration registration) => Run(AddJob(registration), async () =>
    {
        await Client.NightlyJob("a", "job").Touch();
        await Delay(330_000);
        Assert.Equal(5, _ticks);
    });

    [Theory]
    [InlineData(Registration.Periodic, 5)]
    [InlineData(Registration.JitteredPeriod, 5)]
    [InlineData(Registration.Once, 0)]
    public void Activations_postpone_a_single_reminder_but_not_a_repeating_one(Registration registration, int ticks) =>
        Run(AddJob(registration), async () =>
        {
            for (var i = 0; i < 13; i++) await Task.WhenAll(Client.NightlyJob("a", "job").Touch(), Delay(25_000));
            Assert.Equal(ticks, _ticks);
        });

    Func<GrainKinds, GrainKinds> AddJob(Registration registration) => kinds =>
        kinds.Add("job", () => new JobGrain(this, registration), new GrainKindOptions { Idle = TimeSpan.FromSeconds(2) });

    sealed class JobGrain(ActivationReminderTests test, Registration registration) : Grain<Money>, INightlyJob
    {
        public Task Touch() => Task.CompletedTask;

        public Task Tick() => Task.FromResult(test._ticks = ++State.Cents);

        protected override Task OnActivateAsync(CancellationToken ct)
        {
            if (registration == Registration.CanceledFirst) CancelReminder("nightly");
            if (registration == Registration.Calendar) RemindByCalendar("nightly", "* * * * *", "UTC", TickOf);
            else if (registration == Registration.Once) Remind("nightly", Period, TickOf);
            else RemindEvery("nightly", Period + TimeSpan.FromMilliseconds(ExtraMs()), TickOf);
            return Task.CompletedTask;
        }

        int ExtraMs() => registration switch
        {
            Registration.ChangingPeriod => 1000 * State.Cents,
            Registration.JitteredPeriod => ++test._activations,
            _ => 0,
        };

        Task TickOf(IGrainCaller me) => me.NightlyJob(Identity, Kind).Tick();
    }
}
