using ActorCluster.Cluster.Tests.Typed.Money;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Cluster.Tests.Typed;

/// <summary>An account as a user would write it: some methods are synchronous, one awaits, and one calls another grain.</summary>
public sealed class AccountGrain(ILogger<AccountGrain> logger, Vault vault) : AccountBase<AccountState>
{
    protected override async Task<Amount> DepositAsync(Amount message, CancellationToken ct)
    {
        await vault.StoreAsync(ct);
        State.Cents += message.Cents;
        return new Amount { Cents = State.Cents };
    }

    protected override Amount Withdraw(Amount message)
    {
        if (message.Cents > State.Cents) throw new InvalidOperationException("no credit");
        return new Amount { Cents = State.Cents -= message.Cents };
    }

    [ReadOnly]
    protected override Amount.Types.Rounded Balance()
    {
        logger.LogInformation("Somebody looks");
        return new Amount.Types.Rounded { Euros = State.Cents / 100 };
    }

    protected override async Task<Amount> PayAsync(Payment message, CancellationToken ct)
    {
        Withdraw(new Amount { Cents = message.Cents });
        return await Grains.Account(message.To).DepositAsync(new Amount { Cents = message.Cents }, ct);
    }

    protected override void AddOwner(Owner message) => State.Owners.Add(message.Name);

    protected override Task DisownAsync(CancellationToken ct)
    {
        State.Owners.Clear();
        return Task.CompletedTask;
    }
}

/// <summary>A scoped service, of which each activation gets its own instance.</summary>
public sealed class Vault(Vault.Count count) : IAsyncDisposable
{
    public async Task StoreAsync(CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        await Task.Yield();
    }

    public ValueTask DisposeAsync()
    {
        Interlocked.Decrement(ref count.Open);
        return ValueTask.CompletedTask;
    }

    public sealed class Count
    {
        public int Open;
    }

    public static Vault Open(Count count)
    {
        Interlocked.Increment(ref count.Open);
        return new Vault(count);
    }
}
