using System.Collections.Concurrent;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using Xunit.Abstractions;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>Tests guarantee G12 with handlers that pay, throw and compensate, and with callers that retry with a key after any failure.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class RetriedOrderSeedTests(ITestOutputHelper output)
{
    const string Rejected = "with a different result";
    const int LongestOutageMs = 1_500;

    static readonly int Seeds = Sweep.Seeds(usual: 4, large: 1_000, quick: 2);
    static readonly GrainSimulationOptions Healthy = new() { Nodes = 3, Faults = [], IsNetworkReliable = true };
    static readonly GrainSimulationOptions Faulty = new() { Nodes = 3, Splits = 2, Merges = 1, FaultEvery = TimeSpan.FromMilliseconds(150) };

    readonly ConcurrentDictionary<(RetriedBy RetriedBy, Ending Ending), int> _endings = new();

    enum Ending
    {
        Paid,
        Refunded,
        CompletedUnpaid,
    }

    [Fact]
    public void G12_Without_faults_each_order_is_paid_once_or_refunded() => CheckAllEndings(Healthy);

    [Fact]
    public void G12_Faults_double_nothing() => CheckAllEndings(Faulty);

    [Theory]
    [InlineData(PlantedFault.NoRecord, "took effect")]
    [InlineData(PlantedFault.RetryIsNewRun, "took effect")]
    [InlineData(PlantedFault.KeyedRunIsNotFound, "took effect")]
    [InlineData(PlantedFault.DeliveryForgetsLateCalls, "has completed unpaid")]
    [InlineData(PlantedFault.KeyedRunForgetsLateCalls, "has completed unpaid")]
    public void A_planted_fault_is_found(PlantedFault fault, string symptom)
    {
        var options = Healthy with { TamperCommand = fault.Tamper(), Tamper = fault.TamperResponse() };
        var failure = Assert.Throws<GrainSimulationException>(() => Check(seeds: 4, options));
        Assert.Contains(symptom, failure.Message, StringComparison.Ordinal);
    }

    static GrainKinds KindsOf(TimeProvider time) => new GrainKinds()
        .Add(RetriedOrderGrain.LocalKind, () => new RetriedOrderGrain(time))
        .Add(RetriedOrderGrain.PlacedKind, () => new RetriedOrderGrain(time), new GrainKindOptions { Placement = GrainPlacement.LeastLoaded })
        .Add<CashDeskGrain>(CashDeskGrain.KindName);

    static async Task<Purchase> BuyAsync(GrainCluster cluster, string name)
    {
        var random = cluster.Random;
        var mailsFrom = cluster.Time.GetUtcNow().AddMilliseconds(random.Next(LongestOutageMs));
        var order = new RetriedOrder(name, (RetriedBy)random.Next(3), (Compensation)random.Next(3), mailsFrom);
        var purchase = new Purchase(order, random.Chance(0.3) ? RetriedOrderGrain.PlacedKind : RetriedOrderGrain.LocalKind);
        var (depth, identity) = (random.Next(3), order.RetriedBy == RetriedBy.Outbox ? $"sender {name}" : name);

        // A caller even retries a rejection, and each attempt may come from another client.
        while (!purchase.IsAcknowledged && purchase.Failures.Count(failure => failure.Contains(Rejected, StringComparison.Ordinal)) < 2)
        {
            var grain = cluster.Client(random.Next(Faulty.Clients)).Once(name).RetriedOrder(identity, purchase.Kind);
            try
            {
                await (order.RetriedBy == RetriedBy.Caller ? grain.Pay(order, depth) : grain.PayLater(order, depth));
                purchase.IsAcknowledged = true;
            }
            catch (RequestFailedException e)
            {
                purchase.Failures.Add(e.Message);
                await Task.Delay(TimeSpan.FromMilliseconds(random.Next(400)), cluster.Time);
            }
        }

        return purchase;
    }

    static Ending EndingOf(GrainCluster cluster, Purchase purchase, List<string> effects, bool losesRuns)
    {
        var order = purchase.Order;
        var completions = cluster.State<Orders>(purchase.Kind, order.Name).All.Count;
        var deadLetter = cluster.DeadLetters.SingleOrDefault(letter => letter.Identity == order.Name)?.Failure.Message;
        var description = $"{order} (failures: {string.Join("; ", purchase.Failures.Distinct())}; dead letter: {deadLetter})";
        var isReportedComplete = purchase.IsAcknowledged && deadLetter is null;
        Assert.True(completions == (isReportedComplete ? 1 : 0), $"{description} has completed {completions} times");
        Assert.True(effects.Contains($"price {order.Name}") && effects.Contains($"fee {order.Name}"), $"{description} was not charged");

        var isRefunded = effects.Contains($"refund {order.Name}");
        if (!isReportedComplete)
        {
            // A refund whose outcome is unknown rejects the retry too.
            Assert.True(isRefunded || (losesRuns && order.Compensation != Compensation.None), $"{description} has failed without a refund");
            return Ending.Refunded;
        }

        if (!isRefunded) return Ending.Paid;

        // A retry cannot see the refund of a lost run, unless it calls that grain. A run whose caller has got its exception was not lost.
        var isKnown = purchase.Failures.Exists(failure => failure.Contains(RetriedOrderGrain.Refunded, StringComparison.Ordinal));
        Assert.True(losesRuns && order.Compensation == Compensation.AtOtherGrain && !isKnown, $"{description} has completed unpaid");
        return Ending.CompletedUnpaid;
    }

    void CheckAllEndings(GrainSimulationOptions options)
    {
        Check(Seeds, options);
        output.WriteLine(string.Join('\n', _endings.OrderBy(ending => ending.Key)));
        var expected = Enum.GetValues<RetriedBy>().SelectMany(retrier => new[] { (retrier, Ending.Paid), (retrier, Ending.Refunded) });
        Assert.Empty(expected.Except(_endings.Keys));
    }

    void Check(int seeds, GrainSimulationOptions options) =>
        GrainSimulation.Check(KindsOf, cluster => ShopAsync(cluster, losesRuns: options.Faults.Count > 0), seeds, options);

    async Task ShopAsync(GrainCluster cluster, bool losesRuns)
    {
        List<Purchase> purchases = [];
        await Task.WhenAll(Enumerable.Range(0, 8).Select(async customer =>
        {
            for (var i = 0; i < 6; i++) purchases.Add(await BuyAsync(cluster, $"{customer}.{i}"));
        }));

        // The deliveries of the last orders meet faults too.
        await Task.Delay(TimeSpan.FromMilliseconds(LongestOutageMs), cluster.Time);
        await cluster.HealAsync();
        await Task.Delay(TimeSpan.FromSeconds(12), cluster.Time);
        await cluster.HealAsync();
        var desks = Enumerable.Range(0, CashDeskGrain.Count).Select(desk => cluster.State<Orders>(CashDeskGrain.KindName, $"t{desk}"));
        var effects = desks.SelectMany(desk => desk.All).ToList();
        foreach (var (effect, count) in effects.CountBy(effect => effect)) Assert.True(count == 1, $"{effect} took effect {count} times");
        foreach (var purchase in purchases)
            _endings.AddOrUpdate((purchase.Order.RetriedBy, EndingOf(cluster, purchase, effects, losesRuns)), 1, (_, count) => count + 1);
    }

    /// <summary>An order, the kind of its grain, and what its caller has seen.</summary>
    sealed record Purchase(RetriedOrder Order, string Kind)
    {
        public List<string> Failures { get; } = [];

        public bool IsAcknowledged { get; set; }
    }
}
