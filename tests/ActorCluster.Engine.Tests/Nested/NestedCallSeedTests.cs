using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Nested;

public interface IPurchase : IGrain
{
    /// <summary>Pays through as many further grains as the depth says.</summary>
    Task Pay(string order, int depth, long stamp = 0);

    Task PayLater(string order, bool byReminder);
}

public interface IPayer : IGrain
{
    Task<int> Charge(string order, long stamp);
}

/// <summary>A slow grain with a short queue, whose callers often get <c>Overloaded</c>.</summary>
public interface IPackingShelf : IGrain
{
    Task Pack();
}

public sealed class Orders
{
    public List<string> All { get; } = [];
}

/// <summary>Tests guarantee G12 under faults, full queues, splits and merges.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class NestedCallSeedTests
{
    const int Payers = 3;

    static readonly int Seeds = Sweep.Seeds(usual: 4, large: 1_000, quick: 2);
    static readonly GrainSimulationOptions Faulty =
        new() { Nodes = 3, Splits = 2, Merges = 1, FaultEvery = TimeSpan.FromMilliseconds(150), RecordsCrashes = true };

    [Fact]
    public void G12_No_order_is_charged_twice_and_each_acknowledged_one_is_charged() => Check(Seeds, Faulty);

    [Fact]
    public void G12_The_clock_in_the_arguments_charges_no_order_twice_either() => Check(Seeds, Faulty, passesClock: true);

    [Theory]
    [InlineData(PlantedFault.NoSlot)]
    [InlineData(PlantedFault.NoRecord)]
    [InlineData(PlantedFault.IdDependsOnRun)]
    [InlineData(PlantedFault.RecordExpiresImmediately)]
    public void A_planted_fault_is_found(PlantedFault fault)
    {
        var options = Faulty with { TamperCommand = fault.Tamper() };
        var failure = Assert.Throws<GrainSimulationException>(() => Check(seeds: 20, options, passesClock: fault == PlantedFault.NoSlot));

        // Without its record, a repeated charge returns another payer, which the comparison of the runs can notice first.
        Assert.Matches(fault == PlantedFault.NoRecord ? @"was charged \d+ times|a different result" : @"was charged \d+ times", failure.Message);
    }

    static void Check(int seeds, GrainSimulationOptions options, bool passesClock = false) =>
        GrainSimulation.Check(time => KindsOf(time, passesClock), cluster => BuyAsync(cluster, passesClock), seeds, options);

    static async Task BuyAsync(GrainCluster cluster, bool passesClock)
    {
        List<string> acknowledged = [];
        await Task.WhenAll(Enumerable.Range(0, 6).Select(async client =>
        {
            for (var i = 0; i < 8; i++)
            {
                var order = $"{client}.{i}";
                var kind = cluster.Random.Chance(0.3) ? "placed" : "purchase";
                var grains = cluster.Random.Chance(0.2) ? cluster.Client(client).Once(order) : cluster.Client(client);
                var purchase = grains.Purchase(order, kind);
                var choice = cluster.Random.Next(6);
                try
                {
                    await (choice < 4 ? purchase.Pay(order, depth: choice) : purchase.PayLater(order, byReminder: choice == 4));
                    acknowledged.Add(order);
                }
                catch (RequestFailedException e)
                {
                    if (!passesClock) Assert.DoesNotContain("with a different result", e.Message, StringComparison.Ordinal);
                }
            }
        }));

        await cluster.HealAsync();
        await Task.Delay(TimeSpan.FromSeconds(12), cluster.Time);
        await cluster.HealAsync();

        // A tick that the crash policy rejects is retried for a minute before it becomes a dead letter.
        if (Missing().Any()) await Task.Delay(TimeSpan.FromMinutes(3), cluster.Time);
        await cluster.HealAsync();
        foreach (var (charge, count) in Charges().CountBy(charge => charge)) Assert.True(count == 1, $"{charge} was charged {count} times");

        // The faults can kill one node four times during the same message, which the crash policy must then reject.
        if (!passesClock) Assert.All(cluster.DeadLetters, letter => Assert.Matches("the process has crashed 4 times", letter.Failure.Message));
        Assert.Empty(Missing());

        IEnumerable<string> Charges() => Enumerable.Range(0, Payers).SelectMany(payer => cluster.State<Orders>("payer", $"p{payer}").All);

        IEnumerable<string> Missing() => acknowledged.Except(cluster.DeadLetters.Select(letter => letter.Identity.Split(' ')[^1]))
            .SelectMany(order => new[] { order, $"fee {order}", $"tip {order}" })
            .Except(Charges());
    }

    static GrainKinds KindsOf(TimeProvider time, bool passesClock) => new GrainKinds()
        .Add("purchase", () => new PurchaseGrain(time, passesClock))
        .Add("placed", () => new PurchaseGrain(time, passesClock), new GrainKindOptions { Placement = GrainPlacement.LeastLoaded })
        .Add<PayerGrain>("payer")
        .Add("shelf", () => new ShelfGrain(time), new GrainKindOptions { MaxWaiting = 1 });

    sealed class PurchaseGrain(TimeProvider time, bool passesClock) : Grain<Orders>, IPurchase
    {
        long Stamp => (passesClock ? time.GetUtcNow() : Turn.Current!.RequestedAt).Ticks;

        public async Task Pay(string order, int depth, long stamp)
        {
            if (depth > 0) await Grains.Purchase($"{order}/{depth}", depth % 2 == 0 ? "placed" : "purchase").Pay(order, depth - 1, Stamp);
            else await ChargeAsync(order);
            await Task.Delay(TimeSpan.FromMilliseconds(40), time);

            // Every other turn only forwards the call, and leaves no record of its own.
            if (depth % 2 == 0) State.All.Add(order);
        }

        public Task PayLater(string order, bool byReminder)
        {
            if (byReminder) Remind("pay", TimeSpan.Zero, me => me.Purchase(Identity, Kind).Pay(order, 0));
            else Send(to => to.Purchase($"later {order}").Pay(order, 0));
            return Task.CompletedTask;
        }

        async Task ChargeAsync(string order)
        {
            // The later calls depend on the first reply.
            var payer = await Grains.Payer("p0").Charge(order, Stamp) % Payers;
            await Task.WhenAll(Grains.Payer($"p{payer}").Charge($"fee {order}", Stamp), Grains.Payer("p1").Charge($"tip {order}", Stamp));
            await Grains.PackingShelf("s", "shelf").Pack();
        }
    }

    sealed class ShelfGrain(TimeProvider time) : Grain<Orders>, IPackingShelf
    {
        public Task Pack() => Task.Delay(TimeSpan.FromMilliseconds(30), time);
    }

    sealed class PayerGrain : Grain<Orders>, IPayer
    {
        public Task<int> Charge(string order, long stamp)
        {
            State.All.Add(order);
            return Task.FromResult(State.All.Count);
        }
    }
}
