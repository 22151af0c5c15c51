using System.Runtime.Serialization;
using ActorCluster.Cluster.Tests.Transfer.FromOrleans;
using Newtonsoft.Json;
using Orleans;
using Orleans.EventSourcing;
using Orleans.Providers;
using Orleans.Runtime;
using Orleans.Transactions.Abstractions;

namespace OrleansShop;

public interface IAccountGrain : IGrainWithIntegerKey, IGrainWithIntegerCompoundKey
{
    [Transaction(TransactionOption.CreateOrJoin)]
    Task Pay(int amount, IAccountGrain? payee);
}

public sealed class AccountGrain([TransactionalState("funds")] ITransactionalState<Funds> funds) : Grain, IAccountGrain
{
    public async Task Pay(int amount, IAccountGrain? payee)
    {
        await funds.PerformUpdate(state => state.Balance -= amount);
        if (payee is not null) await payee.Pay(-amount, null);
    }
}

public interface IJournalGrain : IGrainWithStringKey
{
    Task Withdraw(int amount);
}

public abstract class JournalGrain : JournaledGrain<Funds>, IJournalGrain
{
    public Task Withdraw(int amount)
    {
        RaiseEvents<object>([new Doubled(), new Withdrawn(amount)]);
        return ConfirmEvents();
    }
}

[LogConsistencyProvider(ProviderName = "StateStorage")]
public sealed class SnapshotGrain : JournalGrain;

[LogConsistencyProvider(ProviderName = "LogStorage")]
public sealed class LogGrain : JournalGrain;

[DataContract]
public sealed class Card
{
    [DataMember(Name = "no")]
    public int Number { get; set; }

    public int Unstored { get; set; } = 9;
}

/// <summary>The state in both systems, whose members have other names in Json.NET.</summary>
public sealed class Profile
{
    [JsonProperty("v")]
    int _visits;

    [JsonProperty("pts")]
    public int Points { get; set; }

    [JsonProperty("Right")]
    public int Left { get; set; }

    [JsonProperty("Left")]
    public int Right { get; set; }

    [JsonConverter(typeof(Newtonsoft.Json.Converters.StringEnumConverter))]
    public DayOfWeek Day { get; set; }

    [System.ComponentModel.DefaultValue(7)]
    public int Limit { get; set; } = 7;

    public Card? Card { get; set; }

    public int Visits => _visits;

    public static Profile Sample() => new() { _visits = 3, Points = 250, Left = 1, Right = 2, Day = DayOfWeek.Friday, Card = new() { Number = 4 } };
}

public sealed record Contacts(List<IAccountGrain> Accounts, IMeterGrain Meter, IJournalGrain[] Journals);

public sealed record Remarks([property: JsonProperty("balance")] int Balance, string Remark, string Cached);

public interface ICustomerGrain : IGrainWithStringKey
{
    Task Fill();
}

public sealed class CustomerGrain(
    [PersistentState("profile")] IPersistentState<Profile> profile,
    [PersistentState("contacts")] IPersistentState<Contacts> contacts,
    [PersistentState("remarks")] IPersistentState<Remarks> remarks,
    [PersistentState("spent")] IPersistentState<Funds> spent) : Grain, ICustomerGrain
{
    public Task Fill()
    {
        var grains = GrainFactory;
        profile.State = Profile.Sample();
        contacts.State = new(
            [grains.GetGrain<IAccountGrain>(16), grains.GetGrain<IAccountGrain>(-2), grains.GetGrain<IAccountGrain>(255, keyExtension: "a+b")],
            grains.GetGrain<IMeterGrain>(Guid.AllBitsSet),
            [grains.GetGrain<IJournalGrain>("10", typeof(SnapshotGrain).FullName), grains.GetGrain<IJournalGrain>("a/b", typeof(LogGrain).FullName)]);
        remarks.State = new(250, "late", "warm");
        spent.State.Balance = 0;
        return Task.WhenAll(profile.WriteStateAsync(), contacts.WriteStateAsync(), remarks.WriteStateAsync(), spent.WriteStateAsync());
    }
}
