using ActorCluster.Engine.Tests.Grains;
using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public interface ITaxOffice : IGrain
{
    Task<int> Charge(Money amount);

    Task<int> ChargeWithNote(Money amount, string note);

    [ReadOnly]
    Task<int> Quote(Money amount);

    [Reentrant]
    Task<int> ChargeLater(Money amount);
}

/// <summary>A filter's retry gets the argument as the caller sent it.</summary>
public sealed class RetriedArgumentTests
{
    [Theory]
    [InlineData(nameof(ITaxOffice.Charge))]
    [InlineData(nameof(ITaxOffice.ChargeWithNote))]
    [InlineData(nameof(ITaxOffice.Quote))]
    [InlineData(nameof(ITaxOffice.ChargeLater))]
    public async Task A_retry_does_not_see_the_changes_of_the_failed_attempt(string method)
    {
        using var test = GrainTest.Of<TaxOfficeGrain>();
        var office = test.TaxOffice("test");
        var amount = new Money { Cents = 80 };

        Assert.Equal(120, await (method switch
        {
            nameof(ITaxOffice.Charge) => office.Charge(amount),
            nameof(ITaxOffice.ChargeWithNote) => office.ChargeWithNote(amount, "note"),
            nameof(ITaxOffice.Quote) => office.Quote(amount),
            _ => office.ChargeLater(amount),
        }));
    }

    [Fact]
    public void A_protobuf_message_is_restored_too()
    {
        using var test = GrainTest.Of<ProtobufTaxOfficeGrain>();
        Assert.Equal(120, test.Call<Total>(new Item { Price = 80 }).Price);
    }

    static async Task RetryOnceAsync(Func<Task> next)
    {
        if (await Record.ExceptionAsync(next) is not null) await next();
    }

    sealed class TaxOfficeGrain : Grain<Money>, ITaxOffice, IIncomingGrainFilter
    {
        int _attempts;

        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) => RetryOnceAsync(next);

        public Task<int> Charge(Money amount)
        {
            amount.Cents += 40;
            return ++_attempts == 1 ? throw new TimeoutException() : Task.FromResult(amount.Cents);
        }

        public Task<int> ChargeWithNote(Money amount, string note) => Charge(amount);

        public Task<int> Quote(Money amount) => Charge(amount);

        public async Task<int> ChargeLater(Money amount)
        {
            await Task.Yield();
            return await Charge(amount);
        }
    }

    sealed class ProtobufTaxOfficeGrain : ReplicatedGrain<Total>, IIncomingGrainFilter
    {
        int _attempts;

        public ProtobufTaxOfficeGrain() => On<Item>(item =>
        {
            item.Price += 40;
            return ++_attempts == 1 ? throw new TimeoutException() : new Total { Price = item.Price };
        });

        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) => RetryOnceAsync(next);
    }
}
