// This file is compiled against 0.8.0 to write the data, and against the current libraries to read it. Keep its names, which the data contains.
using ActorCluster.Grains;

namespace ActorCluster.Tests.Upgrades.Release036cdf86;

public sealed record WalletInCents(long Cents);

public sealed class WalletState
{
    public Dictionary<string, long> Balances { get; init; } = [];
}

public interface IStoredWallet : IGrain
{
    /// <summary>Returns the balance.</summary>
    Task<long> Add(long cents);
}

public sealed class StoredWalletGrain : Grain<WalletState>, IStoredWallet
{
    public Task<long> Add(long cents) => Task.FromResult(State.Balances["USD"] = State.Balances.GetValueOrDefault("USD") + cents);
}

/// <summary>Each round has a kind of wallets with state version 1, which it has migrated back to version 0.</summary>
public static class StoredWallets
{
    public static string KindOf(string round) => $"{round}-wallet";

    public static GrainKinds AddWallets(this GrainKinds kinds)
    {
        var options = new GrainKindOptions().MigrateFrom<WalletInCents, WalletState>(
            0, old => new() { Balances = { ["USD"] = old.Cents } }, state => new(state.Balances.GetValueOrDefault("USD")));
        return kinds.Add<StoredWalletGrain>(KindOf("early"), options).Add<StoredWalletGrain>(KindOf("late"), options);
    }
}
