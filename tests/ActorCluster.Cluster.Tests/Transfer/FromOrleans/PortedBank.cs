using System.Text.Json.Serialization;
using ActorCluster.Grains;

namespace ActorCluster.Cluster.Tests.Transfer.FromOrleans;

[Orleans.GenerateSerializer]
public sealed record Withdrawn(int Amount);

[Orleans.GenerateSerializer]
public sealed record Doubled;

/// <summary>The state in both systems.</summary>
[Orleans.GenerateSerializer]
public sealed class Funds
{
    [Orleans.Id(0)]
    public int Balance { get; set; } = 1000;

    [Orleans.Id(1), JsonIgnore]
    public string? Cached { get; set; }

    public void Apply(Withdrawn withdrawn) => Balance -= withdrawn.Amount;

    public void Apply(Doubled _) => Balance *= 2;
}

public interface IAccount : IGrainWithIntegerKey
{
    Task<int> Balance();
}

public sealed class AccountGrain : Grain<Funds>, IAccount
{
    public Task<int> Balance() => Task.FromResult(State.Balance);
}

public interface IJournal : IGrainWithStringKey
{
    Task<int> Balance();
}

public abstract class JournalGrain : Grain<Funds>, IJournal
{
    public Task<int> Balance() => Task.FromResult(State.Balance);
}

[Grain("snapshots")]
public sealed class SnapshotGrain : JournalGrain;

[Grain("logs")]
public sealed class LogGrain : JournalGrain;

public sealed class Contacts
{
    public List<IAccount> Accounts { get; set; } = [];
    public IMeter? Meter { get; set; }
    public IJournal[] Journals { get; set; } = [];
}
