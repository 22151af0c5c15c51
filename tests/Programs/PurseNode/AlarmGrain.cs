using ActorCluster.Grains;

namespace ActorCluster.Testing.Alarms;

/// <summary>The workload of the crash tests: handlers that recurse to a depth that their caller chooses, or that exhaust the memory.</summary>
public interface IAlarm : IGrain
{
    Task Arm(int seconds, long depth);

    Task Ring(long depth);

    Task ArmHoard(int seconds, bool leaks);

    /// <summary>Allocates until the heap is full. Leaked memory stays in use after the handler has failed.</summary>
    Task Hoard(bool leaks);

    Task ArmHold(DateTimeOffset due);

    /// <summary>Holds a megabyte for a while, which exhausts the memory only together with many other calls.</summary>
    Task Hold();

    [ReadOnly]
    Task<long> Rings();
}

public sealed class Alarm
{
    public long Rings { get; set; }
}

public sealed class AlarmGrain : Grain<Alarm>, IAlarm
{
    static readonly LinkedList<byte[]> Leaked = [];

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

    public Task ArmHoard(int seconds, bool leaks)
    {
        Remind("hoard", TimeSpan.FromSeconds(seconds), me => me.Alarm(Identity).Hoard(leaks));
        return Task.CompletedTask;
    }

    public Task Hoard(bool leaks)
    {
        if (Environment.GetEnvironmentVariable("DOTNET_GCHeapHardLimit") is null)
            throw new InvalidOperationException("This process has no heap limit; set DOTNET_GCHeapHardLimit.");
        var hoard = leaks ? Leaked : [];
        while (true) hoard.AddLast(new byte[16 * 1024]);
    }

    public Task ArmHold(DateTimeOffset due)
    {
        RemindAt("hold", due, me => me.Alarm(Identity).Hold());
        return Task.CompletedTask;
    }

    public async Task Hold()
    {
        var buffer = new byte[1024 * 1024];
        await Task.Delay(3_000);
        GC.KeepAlive(buffer);
        State.Rings++;
    }

    public Task<long> Rings() => Task.FromResult(State.Rings);

    static long Descend(long depth) => depth == 0 ? 1 : Math.Min(1, Descend(depth - 1));
}
