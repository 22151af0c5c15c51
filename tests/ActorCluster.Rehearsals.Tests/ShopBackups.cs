using ActorCluster.Protocol.Grains;
using Microsoft.Extensions.DependencyInjection;
using Shop.Deployed;

namespace ActorCluster.Rehearsals.Tests;

/// <summary>A manual backup of the deployed shop on an embedded node, and a continuous one of the same shop on an application node.</summary>
public sealed class ShopBackups : IAsyncLifetime
{
    /// <summary>Every stored string and key is this text, which is also a valid name of a member.</summary>
    public const string Secret = "Confidential";

    public const int Carts = 8;

    readonly BackupSource _embedded = new();
    readonly BackupSource _split = new();

    public string Of(bool isContinuous) => isContinuous ? _split.Continuous : _embedded.Manual;

    public Task InitializeAsync() => Task.WhenAll(FillAsync(_embedded, isContinuous: false), FillAsync(_split, isContinuous: true));

    public async Task DisposeAsync()
    {
        await _embedded.DisposeAsync();
        await _split.DisposeAsync();
    }

    public static void Register(IServiceCollection services) => services.AddSingleton<Effects>()
        .AddGrain<CartGrain>().AddGrain<LedgerGrain>().AddGrain<MeterGrain>().AddGrain<GaugeGrain>().AddWorkflow<Checkout>();

    static async Task FillAsync(BackupSource cluster, bool isContinuous)
    {
        await cluster.StartAsync(Register, hasApplicationNode: isContinuous);
        var grains = cluster.Grains;
        for (var i = 0; i < Carts; i++) await grains.GetGrain<ICart>($"cart-{i}").Fill(Secret);

        // The newest point then consists of a base and an increment.
        if (isContinuous) await cluster.AwaitPointAsync();
        await grains.GetGrain<ILedger>("books").Book(Secret);
        var add = new GrainMethod<CounterAdd, CounterValue>(
            CounterAdd.Descriptor.FullName, GrainFormat.Protobuf<CounterAdd>(), GrainFormat.Protobuf<CounterValue>());
        foreach (var kind in new[] { "meter", "gauge" }) await grains.CallAsync(add, kind, "gas", new CounterAdd { Amount = 7 });

        // A short history is a part of the state, and a long one is a collection.
        foreach (var (id, parcels) in new[] { ("short", 0), ("long", 20), ("ended", 0) })
        {
            var checkout = grains.Workflow<Checkout>(id);
            await checkout.StartAsync(new Order(Secret, parcels));
            await UntilAsync(async () => (await checkout.GetInfoAsync()).CustomStatus is not null);
        }

        await grains.Workflow<Checkout>("ended").SignalAsync(new Delivered());
        await grains.Workflow<Checkout>("ended").GetResultAsync();
        await (isContinuous ? cluster.AwaitPointAsync() : cluster.TakeManualAsync());
        await cluster.StopAsync();
    }
}
