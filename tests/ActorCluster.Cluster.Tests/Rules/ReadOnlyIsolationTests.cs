using ActorCluster.Grains;
using ActorCluster.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Cluster.Tests.Rules;

public interface IMeter : IGrain
{
    Task SetNote(int length);

    Task Charge(int cents);

    /// <summary>Returns the sum of the charges, after it has run an action.</summary>
    [ReadOnly]
    Task<int> View(ViewAction action);

    Task ChargeOther(string identity, int cents);
}

public enum ViewAction
{
    None,
    Change,
    ChangeAndThrow,
    ChargeThroughCallback,
    Export,
}

/// <summary>With production settings, a read-only call never affects what other calls see, at any size of the state.</summary>
public sealed class ReadOnlyIsolationTests : IAsyncLifetime
{
    readonly TestApplication _app = TestApplication.Of(services => services.AddSingleton<Exported>().AddGrain<MeterGrain>());

    public static TheoryData<int> Sizes => [0, 2_000];

    public Task InitializeAsync() => _app.StartAsync();

    public Task DisposeAsync() => _app.DisposeAsync().AsTask();

    [Theory]
    [MemberData(nameof(Sizes))]
    public async Task A_write_in_a_callback_is_stored_if_and_only_if_it_is_acknowledged(int size)
    {
        var meter = await PrepareAsync(size);
        var failure = await Record.ExceptionAsync(() => meter.View(ViewAction.ChargeThroughCallback));
        var charged = failure is null ? 5 : 0;
        Assert.Equal(charged, await meter.View(ViewAction.None));
        await meter.Charge(1);
        Assert.Equal(charged + 1, await meter.View(ViewAction.None));
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    public async Task A_change_fails_the_call_that_made_it_and_no_other(int size)
    {
        var meter = await PrepareAsync(size);
        var failure = await Record.ExceptionAsync(() => meter.View(ViewAction.Change));
        for (var i = 0; i < 50; i++) Assert.Equal(0, await meter.View(ViewAction.None));
        Assert.IsAssignableFrom<RequestFailedException>(failure);
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    public async Task A_change_by_a_call_that_throws_is_not_visible(int size)
    {
        var meter = await PrepareAsync(size);
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => meter.View(ViewAction.ChangeAndThrow));
        Assert.Equal(0, await meter.View(ViewAction.None));
    }

    [Theory]
    [MemberData(nameof(Sizes))]
    public async Task A_service_that_keeps_a_part_of_the_state_cannot_change_later_reads(int size)
    {
        var meter = await PrepareAsync(size);
        await meter.View(ViewAction.Export);
        _app.Host.Services.GetRequiredService<Exported>().Charges.Add(5);
        Assert.Equal(0, await meter.View(ViewAction.None));
    }

    /// <summary>Reads once, so that the call under test is not the first one after a commit.</summary>
    async Task<IMeter> PrepareAsync(int size)
    {
        var meter = _app.Grains.Meter("a");
        await meter.SetNote(size);
        await meter.View(ViewAction.None);
        return meter;
    }

    public sealed class Exported
    {
        public List<int> Charges { get; set; } = [];
    }

    public sealed class MeterState
    {
        public List<int> Charges { get; set; } = [];

        public string Note { get; set; } = "";
    }

    sealed class MeterGrain(Exported exported) : Grain<MeterState>, IMeter
    {
        public async Task SetNote(int length) => State.Note = new string('x', length);

        public async Task Charge(int cents) => State.Charges.Add(cents);

        public Task ChargeOther(string identity, int cents) => Grains.Meter(identity).Charge(cents);

        public async Task<int> View(ViewAction action)
        {
            if (action is ViewAction.Change or ViewAction.ChangeAndThrow) State.Charges.Add(5);
            if (action == ViewAction.ChangeAndThrow) throw new InvalidOperationException("The view failed.");
            if (action == ViewAction.ChargeThroughCallback) await Grains.Meter("billing").ChargeOther(Identity, 5);
            if (action == ViewAction.Export) exported.Charges = State.Charges;
            return State.Charges.Sum();
        }
    }
}
