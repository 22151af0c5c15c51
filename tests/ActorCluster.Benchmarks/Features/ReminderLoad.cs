using ActorCluster.Benchmarks.Calls;

namespace ActorCluster.Benchmarks.Features;

/// <summary>Sets reminders that are due immediately. A reminder counts when it has fired, so its cost includes the call that sets it.</summary>
static class ReminderLoad
{
    const int Callers = 64;
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    public static CallLoad Create(IGrainCaller client, string name, int grains, int perCall, CancellationToken ct)
    {
        var alarms = Enumerable.Range(0, grains).Select(i => client.Alarm($"{name}-{i}")).ToArray();
        return new(name, Callers, SetAsync, VerifyAsync) { ItemsPerCall = perCall, Drain = () => Task.WhenAll(alarms.Select(WaitAsync)) };

        async Task SetAsync(long call)
        {
            var alarm = alarms[call % grains];
            while (!await alarm.TrySet(perCall)) await WaitAsync(alarm);
        }

        async Task WaitAsync(IAlarm alarm)
        {
            for (var polls = 0; await alarm.Get() is var state && state.Fired < state.Set; polls++)
            {
                if (polls * Pause > TimeSpan.FromMinutes(1)) Expect.Equal("After a minute, a grain's number of ticks", state.Set, state.Fired);
                await Task.Delay(Pause, ct);
            }
        }

        async Task VerifyAsync(long expected) =>
            Expect.Equal("The number of ticks", expected, (await Task.WhenAll(alarms.Select(alarm => alarm.Get()))).Sum(state => state.Fired));
    }
}
