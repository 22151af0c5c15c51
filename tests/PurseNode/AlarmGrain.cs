using ActorCluster.Grains;

namespace ActorCluster.Testing.Alarms;

/// <summary>The workload of StackOverflowTests: a reminder that recurses to a depth that its caller chooses.</summary>
public interface IAlarm : IGrain
{
    Task Arm(int seconds, long depth);

    Task Ring(long depth);

    [ReadOnly]
    Task<long> Rings();
}

public sealed class Alarm
{
    public long Rings { get; set; }
}

public sealed class AlarmGrain : Grain<Alarm>, IAlarm
{
    public Task Arm(int seconds, long depth)
    {
        Remind("ring", TimeSpan.FromSeconds(seconds), me => me.Alarm(Identity).Ring(depth));
        return Task.CompletedTask;
    }

    public async Task Ring(long depth)
    {
        await Task.Delay(500);
        State.Rings += Descend(depth);
    }

    public Task<long> Rings() => Task.FromResult(State.Rings);

    static long Descend(long depth) => depth == 0 ? 1 : Math.Min(1, Descend(depth - 1));
}
