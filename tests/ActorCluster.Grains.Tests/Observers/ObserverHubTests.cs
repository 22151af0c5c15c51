using ActorCluster.Calls.Observers;
using ActorCluster.Grains.Turns;
using ActorCluster.Observers;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Grains.Tests.Observers;

/// <summary>The poll protocol and the limits of a node's queues.</summary>
public sealed class ObserverHubTests
{
    static readonly ByteString Secret = ByteString.CopyFrom(new byte[ObserverLimits.SecretBytes]);
    static readonly ByteString Large = ByteString.CopyFrom(new byte[Limits.MaxValueBytes - ObserverLimits.OverheadBytes]);
    static readonly UInt128 Process = ObserverId.ProcessOf(Secret.Span);

    readonly Ticks _time = new();
    readonly ObserverHub _hub;

    public ObserverHubTests() => _hub = new(new ObserverRegistry(NullLoggerFactory.Instance, _time));

    [Fact]
    public async Task A_lost_response_is_sent_again_and_an_acknowledged_one_is_not()
    {
        var first = await PollAsync();
        _hub.Send(Process, new() { Observer = 1 });
        var lost = await PollAsync(first);
        Assert.Equal(lost, await PollAsync(first));
        var waiting = PollAsync(lost);
        Assert.False(waiting.IsCompleted);
        _hub.Send(Process, new() { Observer = 2 });
        Assert.Equal((2UL, false), ((await waiting).Notifications.Single().Observer, (await waiting).FollowsGap));
    }

    [Fact]
    public async Task A_reference_does_not_give_access_to_its_notifications()
    {
        _hub.Send(Process, new() { Observer = 1 });
        var known = new ObserverId(Process, 1).ToString()[..32];
        var other = new ObserverPoll { Secret = ByteString.CopyFromUtf8(known), Deleted = { 1 } };
        Assert.Empty((await _hub.PollAsync(other)).ObserverBatch.Notifications);
        var rejected = await _hub.PollAsync(new() { Secret = ByteString.CopyFrom(Convert.FromHexString(known)) });
        Assert.Equal("secret has 16 bytes; expected 32", rejected.Failure.Message);
        Assert.False(_hub.IsGone(new(Process, 1)));
        Assert.Single((await PollAsync()).Notifications);
    }

    [Fact]
    public async Task A_full_queue_drops_its_oldest_notifications_and_reports_the_gap_once()
    {
        var batch = await PollAsync();
        for (var i = 0UL; i < 100; i++) _hub.Send(Process, new() { Observer = i, Arguments = Large });
        Assert.Equal(ObserverLimits.QueueBytes, _hub.QueuedBytes);
        batch = await PollAsync(batch);
        Assert.Equal((84UL, true), (batch.Notifications.Single().Observer, batch.FollowsGap));
        Assert.False((await PollAsync(batch)).FollowsGap);
    }

    [Fact]
    public async Task Dead_processes_that_fill_the_node_do_not_displace_a_live_one()
    {
        _hub.Send(Process, new());
        for (var i = 0U; i < 1_000; i++) _hub.Send(i % 10, new() { Arguments = Large });
        Assert.InRange(_hub.QueuedBytes, ObserverLimits.TotalBytes / 2, ObserverLimits.TotalBytes);
        Assert.Single((await PollAsync()).Notifications);
    }

    [Fact]
    public async Task An_idle_process_stays_and_a_silent_one_is_gone_until_it_polls_again()
    {
        var batch = await PollAsync();
        for (var i = 0; i < 3 * ObserverLimits.SilentTicks; i++)
        {
            var waiting = PollAsync(batch);
            _time.Advance(1);
            Assert.Equal(batch, await waiting);
        }

        _time.Advance(ObserverLimits.SilentTicks - 1);
        Assert.False(_hub.IsGone(new(Process, 1)));
        _time.Advance(1);
        Assert.True(_hub.IsGone(new(Process, 1)));
        Assert.True((await PollAsync(batch)).FollowsGap);
        Assert.False(_hub.IsGone(new(Process, 1)));
    }

    [Fact]
    public async Task A_node_limits_its_processes_and_detects_a_forgotten_one_again()
    {
        for (var i = 0U; i < ObserverLimits.Processes; i++) _hub.Send(i, new());
        Assert.Equal(ErrorCode.Overloaded, (await _hub.PollAsync(new() { Secret = Secret })).Failure.Code);
        _time.Advance(ObserverLimits.SilentTicks + 1);
        Assert.Equal((0, true), (_hub.QueuedBytes, _hub.IsGone(new(0, 0))));

        await _hub.PollAsync(new() { Secret = Secret, Close = true });
        Assert.False(_hub.IsGone(new(0, 0)));
        _hub.Send(0, new());
        _time.Advance(ObserverLimits.SilentTicks + 1);
        Assert.True(_hub.IsGone(new(0, 0)));
    }

    async Task<ObserverBatch> PollAsync(ObserverBatch? last = null) =>
        (await _hub.PollAsync(new() { Secret = Secret, Queue = last?.Queue ?? 0, Next = last?.Next ?? 0 }).AsTask().WaitAsync(Soon)).ObserverBatch;

    /// <summary>A clock whose one timer fires only when the test says so.</summary>
    sealed class Ticks : TimeProvider
    {
        TimerCallback? _tick;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(_tick = callback, state, Timeout.InfiniteTimeSpan, period);

        public void Advance(int ticks)
        {
            for (var i = 0; i < ticks; i++) _tick!(null);
        }
    }
}
