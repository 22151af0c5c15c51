using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Simulation.Grains;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.Reentrancy;

[Reentrant]
public interface IReadThroughCache : IGrain
{
    Task<int> Get(string key);
}

/// <summary>Tests reentrancy with the other kinds of grains, with filters and with idempotency keys.</summary>
public sealed class ReentrantKindTests
{
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    static readonly GrainSimulationOptions Calm = new() { Nodes = 3, Partitions = 1, Faults = [] };

    readonly Scripts _scripts = new();

    [Fact]
    public void Calls_of_an_in_memory_grain_share_a_task()
    {
        using var test = new GrainTest(test => new CacheGrain(test.Time), "readthroughcache");
        var began = test.Time.GetUtcNow();
        var calls = "xyx".Select(key => test.Start(() => test.ReadThroughCache("test").Get($"{key}"))).ToList();
        Assert.Equal([1, 2, 1], calls.Select(call => call.Result));
        Assert.Equal(Pause, test.Time.GetUtcNow() - began);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Protobuf_states_are_undone_in_place_and_a_retry_gets_the_final_reply(bool isEventSourced)
    {
        using var test = new GrainTest(test => isEventSourced ? new EventAdder(test.Time) : new Adder(test.Time), "adder");
        var first = test.Start<CounterValue>(new CounterAdd { Amount = 1 });
        Assert.ThrowsAny<RequestFailedException>(() => test.Call<CounterValue>(new CounterAdd { Amount = -100 }));
        test.Advance(Pause / 2);
        Assert.Equal(22, test.Call<CounterValue>(new CounterAdd { Amount = 10 }).Value);
        test.Restart();
        Assert.Equal((12, 22, 22), (first.Result.Value, test.Repeat<CounterValue>().Value, test.State<CounterState>().Value));
    }

    [Fact]
    public void A_grain_with_a_suspended_call_is_not_idle()
    {
        var options = new GrainKindOptions { Idle = TimeSpan.FromSeconds(1) };
        using var test = new GrainTest(test => new ScriptGrain(_scripts, test.Time), ScriptGrain.KindName, options: options);
        Assert.Equal(1, test.Start(() => test.Scripted("test").Interleaved(WriteAndWait(4_500, fails: false))).Result);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_retry_with_an_idempotency_key_gets_the_same_result_or_failure(bool hasFilter) => GrainSimulation.Check(
        time => hasFilter ? Kinds(time).AddFilter(new AwaitingFilter(time)) : Kinds(time),
        async cluster =>
        {
            var (succeeds, fails) = (WriteAndWait(10, fails: false), WriteAndWait(10, fails: true));
            for (var client = 0; client < 2; client++)
            {
                Assert.Equal(1, await cluster.Client(client).Once("succeeds").Scripted("a").Interleaved(succeeds));
                var failed = await Assert.ThrowsAnyAsync<RequestFailedException>(
                    () => cluster.Client(client).Once("fails").Scripted("a").Interleaved(fails));
                Assert.Equal((ErrorCode.GrainFailed, OutcomeKind.Unknown), (failed.Error, failed.Outcome));
            }

            Assert.Equal(["kept", "kept"], cluster.State<Notes>(ScriptGrain.KindName, "a").Lines);
        },
        seeds: 1,
        Calm);

    GrainKinds Kinds(TimeProvider time) => new GrainKinds().Add(ScriptGrain.KindName, () => new ScriptGrain(_scripts, time));

    int WriteAndWait(int ms, bool fails) => _scripts.Add(async grain =>
    {
        grain.Write("kept");
        await grain.Delay(ms);
        if (!fails) return;
        grain.Write("undone");
        throw new InvalidOperationException("declined");
    });

    static async Task<IMessage> AddTwiceAsync(CounterState held, Action add, TimeProvider time)
    {
        add();
        ArgumentOutOfRangeException.ThrowIfNegative(held.Value);
        await Task.Delay(Pause, time);
        add();
        return new CounterValue { Value = held.Value };
    }

    sealed class AwaitingFilter(TimeProvider time) : IIncomingGrainFilter
    {
        public async Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            await Task.Delay(Pause, time);
            try
            {
                await next();
            }
            finally
            {
                await Task.Delay(Pause, time);
            }
        }
    }

    sealed class CacheGrain(TimeProvider time) : InMemoryGrain, IReadThroughCache
    {
        readonly Dictionary<string, Task<int>> _loads = [];

        public Task<int> Get(string key) => _loads.TryGetValue(key, out var load) ? load : _loads[key] = LoadAsync(_loads.Count + 1);

        async Task<int> LoadAsync(int value)
        {
            await Task.Delay(Pause, time);
            return value;
        }
    }

    [Reentrant]
    sealed class Adder : ReplicatedGrain<CounterState>
    {
        public Adder(TimeProvider time) => On<CounterAdd>(add => AddTwiceAsync(State, () => State.Value += add.Amount, time));
    }

    [Reentrant]
    sealed class EventAdder : EventSourcedGrain<CounterState>
    {
        public EventAdder(TimeProvider time)
        {
            Apply<CounterAdd>((state, add) => state.Value += add.Amount);
            On<CounterAdd>(add => AddTwiceAsync(State, () => Raise(add), time));
        }
    }
}
