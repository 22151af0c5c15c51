using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using ActorCluster.Tables.Typed;
using Proto.Cluster;

namespace ActorCluster.Cluster.Tests.Access;

public interface ITill : IGrain
{
    Task Add();

    [OneWay]
    Task AddLater();

    [Transaction]
    Task AddAtomically();

    /// <summary>Returns the sum of what <see cref="Try"/> may have written under this identity. Only a writer can read a counter.</summary>
    [ReadOnly]
    Task<long> Total();

    [ReadOnly]
    Task<int> Count();

    [ReadOnly]
    Task<int> Activations();

    /// <summary>Writes under an identity in the named manner.</summary>
    [ReadOnly]
    Task Try(string manner, string target);

    [Transaction, ReadOnly]
    Task TryAtomically(string manner, string target);

    [ReadOnly]
    IAsyncEnumerable<int> Watch(string target, bool writesAtEnd);

    [ReadOnly]
    Task<long> ReadEverything(string target);
}

public interface ITillWorker : IGrain
{
    [ReadOnly]
    Task Forward(string target);
}

public sealed class TillState
{
    public int Count { get; set; }

    public int Activations { get; set; }
}

public sealed record TillRow(string Id, int Count);

public sealed class TillGrain(Tills tills) : Grain<TillState>, ITill
{
    ClusterNode Node => tills.Hosts.Single(node => node.Grains == Grains);

    Table<TillRow> Rows => Node.TableClient.Of<TillRow>(Tills.Table);

    public Task Add() => Task.FromResult(++State.Count);

    public Task AddLater() => Add();

    public Task AddAtomically() => Add();

    public Task<int> Count() => Task.FromResult(State.Count);

    public Task<int> Activations() => Task.FromResult(State.Activations);

    public async Task<long> Total() => State.Count
        + (await Node.Kv.ListAsync(new KeyQuery { Prefix = Identity })).Items.Count
        + ((await Rows[Identity].GetAsync())?.Count ?? 0)
        + (Turn.Current!.IsForReader ? 0 : (await Grains.CallAsync<CounterValue>("counter", Identity, new CounterGet())).Value);

    public Task Try(string manner, string target) => manner switch
    {
        "call" => Grains.Till(target).Add(),
        "deep call" => Grains.Till($"{target}-1").Try("call", target),
        "task" => Task.Run(() => tills.Hosts[0].Grains.Till(target).Add()),
        "keyed call" => Grains.Once(target).Till(target).Add(),
        "message" => Grains.CallAsync<CounterValue>("counter", target, new CounterAdd { Amount = 1 }),
        "worker" => Grains.TillWorker("any").Forward(target),
        "transactional call" => Grains.Till(target).AddAtomically(),
        "block" => Grains.RunTransactionAsync(() => Grains.Till(target).Add()),
        "transaction" => Grains.Till($"{target}-1").TryAtomically("call", target),
        "client" => tills.Writer.Till(target).Add(),
        "client's key" => tills.Writer.Kv.AddAsync(target),
        "key" => Node.Kv.AddAsync(target),
        "lock" => Node.Kv.LockAsync(target, TimeSpan.FromMinutes(5)),
        "item" => Rows.PutAsync(new TillRow(target, 1)),
        "items" => Rows.PutAllAsync([new TillRow(target, 1), new TillRow($"{target}-1", 1)]),
        "item in a block" => Grains.RunTransactionAsync(() => Rows.PutAsync(new TillRow(target, 1))),
        "item in a transaction" => Grains.Till($"{target}-1").TryAtomically("item", target),
        "stream" => Grains.Till($"{target}-1").Watch(target, writesAtEnd: false).CountAsync().AsTask(),
        "event" => Grains.PublishAsync(target, new CounterAdd { Amount = 1 }),
        "actor" => tills.Hosts[0].Cluster.RequestAsync<object>(target, "counter", new CounterAdd { Amount = 1 }, CancellationToken.None),
        "timer" => Task.FromResult(StartTimer(TimeSpan.Zero, Timeout.InfiniteTimeSpan, () => Grains.Till(target).Add())),
        "one-way call" => Grains.Till(target).AddLater(),
        _ => throw new ArgumentException(manner),
    };

    public Task TryAtomically(string manner, string target) => Try(manner, target);

    public async IAsyncEnumerable<int> Watch(string target, bool writesAtEnd)
    {
        try
        {
            if (!writesAtEnd) await Grains.Till(target).Add();
            for (var i = 0; i < (writesAtEnd ? int.MaxValue : 1); i++) yield return i;
        }
        finally
        {
            if (writesAtEnd)
            {
                // The activation continues the cleanup in a turn of its own.
                await Grains.Till(target).Count();
                tills.Cleanups[target] = await Record.ExceptionAsync(() => Grains.Till(target).Add());
            }
        }
    }

    public async Task<long> ReadEverything(string target) => await Grains.Till(target).Total()
        + await Grains.RunTransactionAsync(async () => await Grains.Till(target).Count() + ((await Rows[target].GetAsync())?.Count ?? 0))
        + await Grains.ListGrains("till").WithPrefix(target).CountAsync();

    protected override async Task OnActivateAsync(CancellationToken ct)
    {
        State.Activations++;
        if (Identity == "announced") await Grains.Till("announcements").Add();
    }
}

[KindOptions(Workers = 2)]
public sealed class TillWorkerGrain : InMemoryGrain, ITillWorker
{
    public Task Forward(string target) => Grains.Till(target).Add();
}

/// <summary>A cluster with tokens whose grains try to write from read-only methods.</summary>
public abstract class Tills : GuardedApis
{
    public const string Table = "tills";

    readonly bool _usesApplicationNode;
    ClusterNode? _application;

    Tills(bool usesApplicationNode) => (_usesApplicationNode, Builder) = (usesApplicationNode, Builder.Kinds(usesApplicationNode ? null : AddKinds));

    public ActorClusterClient Reader { get; private set; } = null!;

    public ActorClusterClient Writer { get; private set; } = null!;

    public ClusterNode[] Hosts => _application is null ? [.. Nodes] : [.. Nodes, _application];

    /// <summary>Gets the failure, or null, of the write at the end of each stream.</summary>
    public ConcurrentDictionary<string, Exception?> Cleanups { get; } = new(StringComparer.Ordinal);

    protected override async Task PrepareAsync()
    {
        await base.PrepareAsync();
        (Reader, Writer) = (await ConnectAsync("reader", node: 0), await ConnectAsync("writer", node: 1));
        await Writer.Tables.CreateAsync<TillRow>(Table, row => row.Id);
        if (!_usesApplicationNode) return;

        var token = await CreateTokenAsync("app", AccessRole.Application);
        _application = await AddApplicationNodeAsync(node => node.Kinds(AddKinds).RequestTimeout(WaitTimeout).DefaultShutdown()
            .Options(options => (options.Name, options.Application, options.ApplicationToken) = ("app", "tills", token)));
    }

    void AddKinds(GrainKinds kinds) => kinds.Add("till", () => new TillGrain(this)).Add<TillWorkerGrain>("tillworker");

    public sealed class OnMembers() : Tills(usesApplicationNode: false);

    public sealed class OnApplicationNode() : Tills(usesApplicationNode: true);
}
