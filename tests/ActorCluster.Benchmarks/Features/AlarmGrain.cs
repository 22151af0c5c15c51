using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Features;

/// <summary>Counts the ticks of its own reminders.</summary>
public interface IAlarm : IGrain
{
    /// <summary>Sets reminders that are due immediately. Returns false instead if an earlier one has not fired yet.</summary>
    Task<bool> TrySet(int count);

    Task Ring();

    [ReadOnly]
    Task<AlarmState> Get();
}

public sealed class AlarmState
{
    public long Set { get; set; }

    public long Fired { get; set; }
}

public sealed class AlarmGrain : Grain<AlarmState>, IAlarm
{
    public Task<bool> TrySet(int count)
    {
        if (State.Fired < State.Set) return Task.FromResult(false);
        for (var i = 0; i < count; i++) Remind($"alarm-{i}", TimeSpan.Zero, me => me.Alarm(Identity).Ring());
        State.Set += count;
        return Task.FromResult(true);
    }

    public Task Ring()
    {
        State.Fired++;
        return Task.CompletedTask;
    }

    public Task<AlarmState> Get() => Task.FromResult(State);
}
