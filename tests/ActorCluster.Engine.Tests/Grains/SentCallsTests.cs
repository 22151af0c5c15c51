using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Grains without protobuf messages express sends and reminders as calls on their interfaces.</summary>
public sealed class SentCallsTests : IDisposable
{
    readonly GrainTest _test = GrainTest.Of<PlayerGrain>("ann");

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task A_sent_call_commits_with_the_turn_and_is_delivered_later()
    {
        await _test.Player("ann").Take(3);
        await _test.Player("ann").Pass("bob", 2);
        Assert.Equal(("player", "bob"), (Assert.Single(_test.Sent).Kind, _test.Sent[0].Identity));
        Assert.Equal((1, 0), (await _test.Player("ann").Count(), await _test.Player("bob").Count()));
        _test.Deliver();
        Assert.Equal((1, 2), (await _test.Player("ann").Count(), await _test.Player("bob").Count()));
    }

    [Fact]
    public async Task The_sender_is_notified_of_an_undeliverable_call()
    {
        await _test.Player("ann").Pass("bob", -1);
        _test.Deliver(); // retries the send for a minute
        _test.Deliver(); // delivers the Undelivered notice to ann
        Assert.Equal(100, await _test.Player("ann").Count());
    }

    [Fact]
    public async Task A_reminder_calls_a_method_of_its_own_grain()
    {
        await _test.Player("ann").Practise(TimeSpan.FromMinutes(1), "ann");
        _test.Advance(TimeSpan.FromMinutes(3));
        Assert.Equal(3, await _test.Player("ann").Count());
        Assert.Contains(
            "can set reminders and timers only for itself",
            (await Assert.ThrowsAsync<GrainCallException>(() => _test.Player("ann").Practise(TimeSpan.FromMinutes(1), "bob"))).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_timer_of_the_activation_makes_calls_too()
    {
        await _test.Player("ann").Warm();
        _test.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(5, await _test.Player("ann").Count());
    }

    [Fact]
    public async Task A_lambda_sends_all_its_calls_and_must_make_at_least_one()
    {
        Assert.Contains(
            "calls no grain",
            (await Assert.ThrowsAsync<GrainCallException>(() => _test.Player("ann").SendCalls(0))).Message,
            StringComparison.Ordinal);
        Assert.Empty(_test.Sent);
        await _test.Player("ann").SendCalls(2);
        Assert.Equal(2, _test.Sent.Count);
    }
}

public interface IPlayer : IGrain
{
    Task Pass(string to, int balls);

    Task Take(int balls);

    [ReadOnly]
    Task<int> Count();

    Task Practise(TimeSpan every, string who);

    Task Warm();

    Task SendCalls(int count);
}

public sealed record Balls
{
    public int Count { get; set; }
}

public sealed class PlayerGrain : Grain<Balls>, IPlayer
{
    public PlayerGrain() => On<Undelivered>(_ => { State.Count = 100; });

    public Task Pass(string to, int balls)
    {
        State.Count -= balls;
        Send(grains => grains.Player(to).Take(balls));
        return Task.CompletedTask;
    }

    public Task Take(int balls)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(balls);
        State.Count += balls;
        return Task.CompletedTask;
    }

    public Task<int> Count() => Task.FromResult(State.Count);

    public Task Practise(TimeSpan every, string who)
    {
        RemindEvery("practise", every, grains => grains.Player(who).Take(1));
        return Task.CompletedTask;
    }

    public Task Warm()
    {
        StartTimer(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), grains => grains.Player(Identity).Take(1));
        return Task.CompletedTask;
    }

    public Task SendCalls(int count)
    {
        Send(grains =>
        {
            for (var i = 0; i < count; i++) _ = grains.Player("bob").Take(1);
        });
        return Task.CompletedTask;
    }
}
