using System.Reflection;
using ActorCluster.Engine.Tests.Topics;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public interface IAlarm : IGrain
{
    Task Set(string how, TimeSpan time);

    Task Ring();

    Task<(int Rings, DateTimeOffset[] Due)> Describe();
}

/// <summary>Applications write <see cref="TimeSpan.MaxValue"/> for "never", which must not overflow.</summary>
public sealed class ExtremeTimeTests : RuleTest
{
    [Theory]
    [InlineData("after", 0)]
    [InlineData("at", 0)]
    [InlineData("first", 0)]
    [InlineData("period", 0)]
    [InlineData("period after a first tick", 1)]
    public async Task A_reminder_beyond_the_calendar_is_due_at_its_end(string how, int rings)
    {
        using var test = GrainTest.Of<AlarmGrain>("a");
        await test.Alarm("a").Set(how, TimeSpan.MaxValue);
        test.Advance(TimeSpan.FromMinutes(1));

        var described = await test.Alarm("a").Describe();
        Assert.Equal((rings, 9999), (described.Rings, Assert.Single(described.Due).Year));
    }

    [Theory]
    [InlineData("after")]
    [InlineData("first")]
    public async Task A_reminder_before_the_calendar_is_due_immediately(string how)
    {
        using var test = GrainTest.Of<AlarmGrain>("a");
        await test.Alarm("a").Set(how, TimeSpan.MinValue);
        test.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(1, (await test.Alarm("a").Describe()).Rings);
    }

    [Fact]
    public async Task An_infinite_first_delay_is_rejected()
    {
        using var test = GrainTest.Of<AlarmGrain>("a");
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => test.Alarm("a").Set("first", Timeout.InfiniteTimeSpan));
        Assert.Contains("finite delay", failure.Message, StringComparison.Ordinal);
    }

    public static TheoryData<string> TimeOptions() =>
    [
        .. from type in (Type[])[typeof(GrainOptions), typeof(GrainKindOptions), typeof(KeyedTopic)]
           from option in type.GetProperties()
           where option.PropertyType == typeof(TimeSpan) || option.PropertyType == typeof(TimeSpan?)
           select $"{type.Name}.{option.Name}",
    ];

    /// <summary>The options are found by reflection, so that this test also covers those that are added later.</summary>
    [Theory]
    [MemberData(nameof(TimeOptions))]
    public void Every_option_accepts_the_longest_time(string option)
    {
        Options = Options with { Grains = WithLongest(new GrainOptions(), option) };
        var kind = WithLongest(new GrainKindOptions(), option);
        var topic = WithLongest(new KeyedTopic("postings"), option);
        Run(kinds => kinds.Add<AlarmGrain>("alarm", kind).Add("view", () => new ViewGrain(topic)), async () =>
        {
            await Client.Alarm("a").Set("after", TimeSpan.Zero);
            await Client.Alarm("a").Set("timer", TimeSpan.MaxValue);
            await Probe("a").Plain(Script(me => me.Send(to => to.Alarm("a").Ring())));
            await Client.PublishAsync(topic, "a", new Posting("test", 1));
            await Delay(10_000);

            Assert.Equal(3, (await Client.Alarm("a").Describe()).Rings);
            Assert.Single(Cluster.State<ViewState>("view", "a").Postings);
        });
    }

    static T WithLongest<T>(T options, string option)
    {
        var property = Array.Find(typeof(T).GetProperties(), candidate => $"{typeof(T).Name}.{candidate.Name}" == option);
        property?.SetValue(options, TimeSpan.MaxValue, BindingFlags.DoNotWrapExceptions, null, null, null);
        return options;
    }

    sealed class AlarmGrain : Grain<Money>, IAlarm
    {
        public Task Set(string how, TimeSpan time)
        {
            if (how == "after") Remind("ring", time, Call);
            if (how == "at") RemindAt("ring", DateTimeOffset.MaxValue, Call);
            if (how == "first") RemindEvery("ring", TimeSpan.FromDays(1), Call, first: time);
            if (how == "period") RemindEvery("ring", time, Call);
            if (how == "period after a first tick") RemindEvery("ring", time, Call, first: TimeSpan.Zero);
            if (how == "timer") StartTimer(TimeSpan.Zero, time, Call);
            return Task.CompletedTask;

            void Call(IGrainCaller me) => _ = me.Alarm(Identity).Ring();
        }

        public async Task Ring()
        {
            await Task.Yield();
            State.Cents++;
        }

        public Task<(int Rings, DateTimeOffset[] Due)> Describe() => Task.FromResult((State.Cents, Reminders.Select(r => r.Due).ToArray()));

        protected override Task OnActivateAsync(CancellationToken ct) => Task.CompletedTask;
    }
}
