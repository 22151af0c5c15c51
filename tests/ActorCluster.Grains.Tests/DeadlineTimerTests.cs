using ActorCluster.Links;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

/// <summary>The .NET runtime scans all timers several times a second, so calls that have ended must not leave theirs behind for minutes.</summary>
public sealed class DeadlineTimerTests
{
    const int Ticks = 20;

    [Fact]
    public async Task Reminders_share_the_timers_of_their_distant_deadlines()
    {
        var time = new CountingClock();
        var meeting = new Rendezvous();
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1, partitions: 1, kinds: () => new GrainKinds().Add("chain", () => new ChainGrain(meeting)), time: time, linkTime: time);
        var before = time.DistantTimers;

        await cluster.Nodes[0].Runtime.Grains.CallAsync<Empty>("chain", "x", new Empty(), TestCluster.Soon());
        await meeting.Reached("end").WaitAsync(TestCluster.Soon());

        Assert.InRange(time.DistantTimers - before, 1, Ticks / 2);
    }

    sealed class CountingClock : TimeProvider
    {
        int _distantTimers;

        public int DistantTimers => Volatile.Read(ref _distantTimers);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime > TimeSpan.FromMinutes(2)) Interlocked.Increment(ref _distantTimers);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }

    sealed class ChainGrain : ReplicatedGrain<CounterState>
    {
        public ChainGrain(Rendezvous meeting) => On<Empty>(message =>
        {
            if (State.Value++ == Ticks) meeting.Open("end");
            else Remind("next", TimeSpan.FromMilliseconds(2 * DeadlineTokens.GranularityMs), message);
            return message;
        });
    }
}
