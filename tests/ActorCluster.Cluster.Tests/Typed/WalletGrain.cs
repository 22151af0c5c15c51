using ActorCluster.Grains;

namespace ActorCluster.Cluster.Tests.Typed;

/// <summary>A grain without .proto files: its interface and its messages are C#.</summary>
public interface IWallet : IGrain
{
    Task<Coins> Put(Coins coins);

    /// <summary>Several parameters, and nothing to return.</summary>
    Task Swap(string from, int count, string? to = null);

    [ReadOnly]
    ValueTask<Coins?> Find(string currency, CancellationToken ct = default);

    Task Empty();
}

public sealed record Coins(string Currency, int Count);

public sealed record WalletState
{
    public Dictionary<string, int> Coins { get; init; } = [];

    public string? Owner { get; init; }
}

public sealed class WalletGrain : Grain<WalletState>, IWallet
{
    public Task<Coins> Put(Coins coins)
    {
        State.Coins[coins.Currency] = State.Coins.GetValueOrDefault(coins.Currency) + coins.Count;
        return Task.FromResult(coins with { Count = State.Coins[coins.Currency] });
    }

    public async Task Swap(string from, int count, string? to)
    {
        await Task.Yield();
        State.Coins[from] -= count;
        await Put(new Coins(to ?? "EUR", count));
    }

    public ValueTask<Coins?> Find(string currency, CancellationToken ct) =>
        new(State.Coins.TryGetValue(currency, out var count) ? new Coins(currency, count) : null);

    public Task Empty()
    {
        State = new WalletState { Owner = State.Owner };
        return Task.CompletedTask;
    }
}
