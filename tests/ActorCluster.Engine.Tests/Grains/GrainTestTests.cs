using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Simulation.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Grains;

public sealed class GrainTestTests : IDisposable
{
    static readonly Item Apple = new() { Name = "apple", Price = 5 };

    readonly GrainTest _cart = GrainTest.Of<CartGrain>("alice");

    public void Dispose() => _cart.Dispose();

    [Fact]
    public async Task A_typed_grain_replies_and_keeps_its_state()
    {
        Assert.Equal(5, (await _cart.Cart("alice").AddAsync(Apple)).Price);
        Assert.Equal(10, (await _cart.Cart("alice").AddAsync(Apple)).Price);
        Assert.Equal(2, _cart.State<CartState>().Items.Count);
    }

    [Fact]
    public async Task Advancing_time_fires_reminders()
    {
        await _cart.Cart("alice").AddAsync(Apple);
        _cart.Advance(TimeSpan.FromMinutes(29));
        Assert.False(_cart.State<CartState>().Expired);
        Assert.Equal(_cart.Time.GetUtcNow() + TimeSpan.FromMinutes(1), Assert.Single(_cart.Reminders).Due);

        _cart.Advance(TimeSpan.FromMinutes(1));
        Assert.True(_cart.State<CartState>().Expired);
        Assert.Empty(_cart.Reminders);
        Assert.Equal(ErrorCode.GrainFailed, (await Assert.ThrowsAsync<GrainCallException>(() => _cart.Cart("alice").AddAsync(Apple))).Failure.Code);
    }

    [Fact]
    public async Task Outgoing_calls_are_faked_and_sent_messages_can_be_inspected()
    {
        var (charges, shipped) = (new List<Charge>(), new List<string>());
        _cart.Fake<Charge>("bank", charge =>
        {
            charges.Add(charge);
            return new Charged { Receipt = "ok" };
        });
        _cart.Fake<Ship>("stock", (identity, _) =>
        {
            shipped.Add(identity);
            return new Empty();
        });
        await _cart.Cart("alice").AddAsync(Apple);
        await _cart.Cart("alice").PayAsync(new Card { Number = "1" });

        Assert.Equal((5L, "ok"), (Assert.Single(charges).Price, _cart.State<CartState>().Paid));
        Assert.Equal(("stock", "apple", Apple), (_cart.Sent[0].Kind, _cart.Sent[0].Identity, Assert.Single(_cart.Sent).Read<Ship>().Item));
        Assert.Empty(shipped);

        _cart.Deliver();
        Assert.Equal(["apple"], shipped);
        Assert.Empty(_cart.Sent);
    }

    [Fact]
    public async Task A_failed_call_of_another_grain_changes_nothing()
    {
        _cart.Fake<Charge>("bank", _ => throw new InvalidOperationException("no money"));
        await _cart.Cart("alice").AddAsync(Apple);
        Assert.Contains(
            "no money",
            (await Assert.ThrowsAsync<GrainCallException>(() => _cart.Cart("alice").PayAsync(new Card()))).Message,
            StringComparison.Ordinal);
        Assert.Empty(_cart.State<CartState>().Paid);
        Assert.Single(_cart.Reminders);
    }

    [Fact]
    public async Task A_grain_that_never_replies_costs_only_virtual_time()
    {
        _cart.Fake<Charge>("bank", _ => null);
        await _cart.Cart("alice").AddAsync(Apple);
        var since = _cart.Time.GetUtcNow();
        await Assert.ThrowsAsync<GrainCallException>(() => _cart.Cart("alice").PayAsync(new Card()));
        Assert.InRange(_cart.Time.GetUtcNow() - since, TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(10));
    }

    [Fact]
    public void A_retried_call_takes_effect_once()
    {
        using var counter = GrainTest.Of<CounterGrain>(kind: "votes");
        Assert.Equal(3, counter.Call<CounterValue>(new CounterAdd { Amount = 3 }).Value);
        Assert.Equal(3, counter.Repeat<CounterValue>().Value);
        Assert.Equal(3, counter.State<CounterState>().Value);
        counter.SetState(new CounterState { Value = 40 });
        Assert.Equal(41, counter.Call<CounterValue>(new CounterAdd { Amount = 1 }).Value);
    }

    [Fact]
    public void A_turn_restarts_if_its_activation_ends_midway()
    {
        using var sleeper = new GrainTest(test => new SleepyGrain(test.Time), "sleepy");
        var call = sleeper.Start<StringValue>(new Duration { Seconds = 2 });
        Assert.False(call.IsCompleted);
        sleeper.Restart();
        var id = call.Result.Value;
        Assert.Equal([id, id], SleepyGrain.Begun(sleeper));
        Assert.Equal(1, sleeper.State<Int64Value>().Value);
    }

    [Fact]
    public void Timers_end_with_the_activation()
    {
        using var sleeper = new GrainTest(test => new SleepyGrain(test.Time), "sleepy");
        sleeper.Call<Empty>(new BoolValue());
        sleeper.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(10, sleeper.State<Int64Value>().Value);
        sleeper.Restart();
        sleeper.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(10, sleeper.State<Int64Value>().Value);
    }

    [Fact]
    public void A_handler_may_await_work_on_another_thread()
    {
        // When other tests run concurrently, a pool thread may take a long time to become available.
        using var sleeper = new GrainTest(test => new SleepyGrain(test.Time), "sleepy") { RealTime = TimeSpan.FromMinutes(1) };
        Assert.Equal(42, sleeper.Call<Int64Value>(new Int64Value { Value = 21 }).Value);
    }

    [Fact]
    public async Task A_grain_that_is_a_plain_class_works_too()
    {
        using var purse = GrainTest.Of<PurseGrain>("eve");
        purse.SetState(new PurseState { Coins = 5 });
        Assert.Equal(7, await purse.Purse("eve").Put(2));
        Assert.Equal(7, purse.State<PurseState>().Coins);
        Assert.Equal(1, await purse.Purse("bob").Put(1)); // a second, independent grain
    }

    [Fact]
    public void A_message_without_a_receiver_is_reported()
    {
        using var sleeper = new GrainTest(test => new SleepyGrain(test.Time), "sleepy");
        sleeper.Call<Empty>(new StringValue { Value = "nobody" });
        Assert.Contains("nobody/x", Assert.Throws<InvalidOperationException>(sleeper.Deliver).Message, StringComparison.Ordinal);
    }
}

/// <summary>A grain without .proto files.</summary>
public interface IPurse : IGrain
{
    Task<int> Put(int coins);
}

public sealed record PurseState
{
    public int Coins { get; set; }
}

sealed class PurseGrain : Grain<PurseState>, IPurse
{
    public async Task<int> Put(int coins)
    {
        await Task.Yield();
        return State.Coins += coins;
    }
}

/// <summary>Waits in its handlers.</summary>
sealed class SleepyGrain : ReplicatedGrain<Int64Value>
{
    static readonly System.Runtime.CompilerServices.ConditionalWeakTable<TimeProvider, List<string>> Turns = [];

    public SleepyGrain(TimeProvider time)
    {
        On<Duration>(async (duration, ct) =>
        {
            Turns.GetOrCreateValue(time).Add(Turn.Current!.Id);
            await Task.Delay(duration.ToTimeSpan(), time, ct);
            State.Value++;
            return new StringValue { Value = Turn.Current!.Id };
        });
        On<Int64Value>(async number => new Int64Value { Value = await Task.Run(() => number.Value * 2) });
        On<BoolValue>(_ => { StartTimer(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), new Empty()); });
        On<Empty>(_ => { State.Value++; });
        On<StringValue>(to => Send(to.Value, "x", new Empty()));
    }

    public static List<string> Begun(GrainTest test) => Turns.GetOrCreateValue(test.Time);
}
