using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;
using ActorCluster.Testing.Observers;

namespace ActorCluster.Engine.Tests.Observers;

/// <summary>Which turns notify observers, as a user's <see cref="GrainTest"/> sees it.</summary>
public sealed class ObserverTurnTests : IDisposable
{
    readonly GrainTest _test = GrainTest.Of<BulletinGrain>().Add<HeraldGrain>();
    readonly BulletinReader _reader = new();

    IBulletin Bulletin => _test.Bulletin("test");

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task A_subscription_in_the_state_survives_a_restart_and_is_found_by_an_equal_reference()
    {
        await Bulletin.Watch(_reader.On(_test));
        await Bulletin.Post();
        _test.Restart();
        await Bulletin.Watch(_reader.On(_test));
        await Bulletin.Post();
        await Bulletin.Leave(_reader.On(_test));
        await Bulletin.Post();
        Assert.Equal([1, 2], _reader.Numbers);
    }

    [Fact]
    public async Task A_turn_that_fails_sends_nothing()
    {
        await Bulletin.Watch(_reader.On(_test));
        await FailsAsync("throw", () => Bulletin.Post("throw"));
        await FailsAsync("read-only", Bulletin.Peek);
        await FailsAsync("the limit is 1048576", () => Bulletin.Flash(1, length: 1 << 20));
        await FailsAsync("at most 16777216 bytes", () => Bulletin.Flash(2, length: 1_000_000, times: 17));
        await Bulletin.Flash(3);
        Assert.Equal([3], _reader.Numbers);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task A_transaction_notifies_only_after_its_commit(bool writes, bool commits)
    {
        await Bulletin.Watch(_reader.On(_test));
        var error = await Record.ExceptionAsync(() => _test.RunTransactionAsync(async () =>
        {
            await (writes ? Bulletin.Post() : Bulletin.Flash(1));
            await Bulletin.Readers();
            Assert.Empty(_reader.Numbers);
            if (!commits) throw new InvalidOperationException("abort");
        }));
        await Bulletin.Flash(2);
        Assert.Equal(commits ? null : "abort", error?.Message);
        Assert.Equal(commits ? [1, 2] : [2], _reader.Numbers);
    }

    [Fact]
    public async Task A_deleted_observer_is_removed_and_one_that_throws_is_not()
    {
        var failing = new BulletinReader { Result = Task.FromException(new InvalidOperationException()) };
        await Bulletin.Watch([_reader.On(_test), failing.On(_test)]);
        _test.DeleteObjectReference(_reader.On(_test));
        await Bulletin.Post();
        await Bulletin.Post();
        Assert.Empty(_reader.Numbers);
        Assert.Equal([1, 2], failing.Numbers);
        Assert.Equal(1, _test.State<BulletinState>().Readers.Count);
    }

    [Fact]
    public async Task A_subscription_expires_unless_it_is_renewed()
    {
        var renewing = new BulletinReader();
        _test.SetState(new BulletinState { Readers = new(TimeSpan.FromMinutes(5)) });
        await Bulletin.Watch([_reader.On(_test), renewing.On(_test)]);
        _test.Advance(TimeSpan.FromMinutes(3));
        await Bulletin.Watch(renewing.On(_test));
        _test.Advance(TimeSpan.FromMinutes(3));
        await Bulletin.Post();
        Assert.Equal((0, 1), (_reader.Numbers.Count, renewing.Numbers.Count));
    }

    [Fact]
    public async Task Mistakes_are_rejected_with_their_fix()
    {
        await FailsAsync("CreateObjectReference", () => Bulletin.Watch(_reader));
        await FailsAsync("outside a grain's turn", () => _reader.On(_test).Posted(1, ""));
        Assert.Throws<ArgumentException>(() => _test.CreateObjectReference(_reader));
        Assert.Throws<ArgumentException>(() => _test.DeleteObjectReference<IBulletinReader>(_reader));
    }

    [Fact]
    public async Task A_timer_calls_every_form_of_method_on_a_reference_in_a_field()
    {
        var listener = new Listener();
        var reference = _test.CreateObjectReference<IListener<string>>(listener);
        Assert.Equal(reference, await _test.Herald("h").Start(reference));
        _test.Advance(TimeSpan.FromSeconds(90));
        Assert.Equal(["nothing", "value a", "value ", "3 from h", "posted 4"], listener.Heard);
    }

    [Fact]
    public async Task A_stateless_worker_notifies_unless_it_throws_or_is_in_a_transaction()
    {
        using var test = new GrainTest(_ => new HeraldGrain(), "herald", options: new() { Workers = 2 });
        var (worker, reference) = (test.Herald("w"), _reader.On(test));
        await FailsAsync("failed", () => worker.Relay(reference, -1));
        await FailsAsync("stateless worker", () => test.RunTransactionAsync(() => worker.Relay(reference, 1)));
        await worker.Relay(reference, 2);
        Assert.Equal([2], _reader.Numbers);
    }

    [Fact]
    public async Task A_grain_with_another_version_of_the_interface_reaches_the_observer_through_an_alias()
    {
        var renamed = new RenamedReader();
        var reference = GrainFormat.Json<IRenamedReader>().Write(_test.CreateObjectReference<IRenamedReader>(renamed));
        await Bulletin.Watch(GrainFormat.Json<IBulletinReader>().Read(reference));
        await Bulletin.Post("news");
        Assert.Equal("1 news", renamed.Last);
    }

    [Fact]
    public async Task A_grain_that_skips_the_quorum_check_notifies_too()
    {
        await _test.Add<BeaconGrain>().Beacon("b").Signal(_reader.On(_test), 1);
        Assert.Equal([1], _reader.Numbers);
    }

    [Fact]
    public async Task A_reentrant_method_notifies_in_order_but_not_from_the_part_that_throws()
    {
        await _test.Herald("h").Twice(_reader.On(_test), 1, 2);
        await FailsAsync("failed", () => _test.Herald("h").Twice(_reader.On(_test), 3, -4));
        await _test.Herald("h").Relay(_reader.On(_test), 5);
        Assert.Equal([1, 2, 3, 5], _reader.Numbers);
    }

    static async Task FailsAsync(string text, Func<Task> call) =>
        Assert.Contains(text, (await Assert.ThrowsAnyAsync<Exception>(call)).Message, StringComparison.Ordinal);

    public interface IRenamedReader : IGrainObserver
    {
        [WireAlias("Posted")]
        void Show(string text, [WireName("number")] int position);
    }

    sealed class RenamedReader : IRenamedReader
    {
        public string? Last { get; private set; }

        public void Show(string text, int position) => Last = $"{position} {text}";
    }

    sealed class Listener : IListener<string>
    {
        public List<string> Heard { get; } = [];

        public void Hear() => Heard.Add("nothing");

        public void Hear(string? value) => Heard.Add($"value {value}");

        public ValueTask Hear(int @event, IHerald from, CancellationToken ct) => new(AddAsync($"{@event} from {from.GetPrimaryKeyString()}"));

        public Task Posted(int number, string text) => AddAsync($"posted {number}");

        Task AddAsync(string text)
        {
            Heard.Add(text);
            return Task.CompletedTask;
        }
    }
}

public interface IListener<in T> : IBulletinReader where T : class
{
    void Hear();

    void Hear(T? value);

    ValueTask Hear(int @event, IHerald from, CancellationToken ct = default);
}

public interface IBeacon : IGrain
{
    Task Signal(IBulletinReader reader, int number);
}

[SkipQuorumCheck]
public sealed class BeaconGrain : InMemoryGrain, IBeacon
{
    public Task Signal(IBulletinReader reader, int number) => reader.Posted(number, "");
}

public interface IHerald : IGrain
{
    Task<IBulletinReader> Start(IListener<string> listener);

    Task Tick();

    [Reentrant]
    Task Twice(IBulletinReader reader, int first, int second);

    Task Relay(IBulletinReader reader, int number);
}

public sealed class HeraldGrain : Grain<HashSet<IListener<string>>>, IHerald
{
    IListener<string> _listener = null!;

    public Task<IBulletinReader> Start(IListener<string> listener)
    {
        State.Add(_listener = listener);
        StartTimer(TimeSpan.FromSeconds(1), TimeSpan.FromHours(1), me => me.Herald(Identity).Tick());
        return Task.FromResult<IBulletinReader>(listener);
    }

    public async Task Tick()
    {
        _listener.Hear();
        _listener.Hear("a");
        _listener.Hear(null);
        await _listener.Hear(3, this);
        await State.Single().Posted(4, "");
    }

    public async Task Twice(IBulletinReader reader, int first, int second)
    {
        await Relay(reader, first);
        await Grains.Bulletin("other").Readers();
        await Relay(reader, second);
    }

    public async Task Relay(IBulletinReader reader, int number)
    {
        await reader.Posted(number, "");
        if (number < 0) throw new InvalidOperationException("failed");
    }
}
