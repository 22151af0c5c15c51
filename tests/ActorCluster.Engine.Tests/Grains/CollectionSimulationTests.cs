using System.Globalization;
using ActorCluster.Grains;
using ActorCluster.Grains.BuiltIn;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Grains;

/// <summary>Tests durable collections with the tools that applications use: the simulator and <see cref="GrainTest"/>.</summary>
public sealed class CollectionSimulationTests
{
    const int Ledgers = 3;

    static readonly int Seeds = Sweep.Seeds(usual: 2, large: 100, quick: 1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Collections_and_state_commit_together_and_once_through_faults_splits_and_merges(bool isPlaced)
    {
        var options = new GrainKindOptions { Placement = isPlaced ? new Model.Forms.OnFollower() : null };
        var coverage = GrainSimulation.Check(new GrainKinds().Add("ledger", () => new LedgerGrain(), options), async cluster =>
        {
            List<int> acknowledged = [], rejected = [];
            await Task.WhenAll(Enumerable.Range(0, 8).Select(async client =>
            {
                for (var number = client * 100; number < (client * 100) + 25; number++)
                {
                    try
                    {
                        await cluster.Client(client).CallAsync<Empty>("ledger", $"{number % Ledgers}", new Int32Value { Value = number });
                        acknowledged.Add(number);
                        await ReadAsync(cluster, client, number % Ledgers);
                    }
                    catch (RequestFailedException)
                    {
                        if (LedgerGrain.Rejects(number)) rejected.Add(number);
                    }

                    await Task.Delay(TimeSpan.FromMilliseconds(number % 4 * 100), cluster.Time);
                }
            }));
            await cluster.HealAsync();
            var stored = new List<int>();
            for (var ledger = 0; ledger < Ledgers; ledger++) stored.AddRange(await ReadAsync(cluster, 0, ledger));
            Assert.Distinct(stored);
            Assert.NotEmpty(acknowledged);
            Assert.NotEmpty(rejected);
            Assert.Empty(acknowledged.Except(stored));
            Assert.Empty(rejected.Intersect(stored));
        }, Seeds, new GrainSimulationOptions { Partitions = 1, Splits = 3, Merges = 2, RecordsCrashes = true });
        Assert.All(
            ["partition split", "partitions merged", "grain written by its next activation"],
            what => Assert.True(coverage.Counts.GetValueOrDefault(what) > 0, what));
    }

    [Fact]
    public async Task A_dictionary_moves_out_of_an_existing_state_in_several_turns()
    {
        using var test = GrainTest.Of<PriceListGrain>();
        var prices = test.PriceList(test.Identity);
        test.SetState(new PriceListState { Prices = Enumerable.Range(0, 3500).ToDictionary(i => $"sku {i}") });
        Assert.Equal(3499, await prices.Price("sku 3499"));
        Assert.Equal(2500, test.State<PriceListState>().Prices.Count);
        await prices.SetPrice("sku 3499", -1);
        test.Restart();
        while (test.Sent.Count > 0) test.Deliver();
        Assert.Empty(test.State<PriceListState>().Prices);
        Assert.Equal(-1, await prices.Price("sku 3499"));
        for (var i = 0; i < 3499; i += 100) Assert.Equal(i, await prices.Price($"sku {i}"));
    }

    [Fact]
    public void A_client_lists_all_subscribers_of_a_large_topic_and_each_receives_an_event()
    {
        const int subscribers = TopicGrain.MaxSubscribers + 50;
        var received = new List<string>();
        using var test = GrainTest.Of<LedgerGrain>().Fake<Empty>("reader", (identity, message) =>
        {
            received.Add(identity);
            return message;
        });
        for (var i = 0; i < subscribers; i++) test.Run(() => test.SubscribeAsync("news", "reader", $"{i}"));
        var listed = test.Run(() => test.GetSubscribersAsync("news")).Grains.Select(grain => grain.Identity).ToList();
        test.Run(() => test.PublishAsync("news", new Empty()));
        while (test.Sent.Count > 0) test.Deliver();
        Assert.Equal(subscribers, listed.Distinct().Count());
        Assert.Equal(listed, received.Order(StringComparer.Ordinal));
    }

    static async Task<IEnumerable<int>> ReadAsync(GrainCluster cluster, int client, int ledger)
    {
        var read = await cluster.Client(client).CallAsync<FieldMask>("ledger", $"{ledger}", new Empty());
        Assert.DoesNotContain("inconsistent", read.Paths);
        return read.Paths.Select(number => int.Parse(number, CultureInfo.InvariantCulture));
    }

    /// <summary>Records each number in its state and in three collections.</summary>
    sealed class LedgerGrain : ReplicatedGrain<Int32Value>
    {
        public LedgerGrain()
        {
            On<Int32Value>(number =>
            {
                Indexes[number.Value] = State.Value++;
                Numbers.Add(number.Value);
                if (Recent.Count == 4) Recent.Clear();
                Recent.Enqueue(number.Value);
                if (Rejects(number.Value)) throw new ArgumentException("planned");
            });
            OnRead<Empty>(_ => new FieldMask { Paths = { IsConsistent ? Numbers.Select(number => $"{number}") : ["inconsistent"] } });
        }

        DurableDictionary<int, int> Indexes => GetDictionary<int, int>("indexes");

        DurableList<int> Numbers => GetList<int>("numbers");

        DurableQueue<int> Recent => GetQueue<int>("recent");

        bool IsConsistent => Numbers.Count == State.Value && Indexes.OrderBy(entry => entry.Value).Select(entry => entry.Key).SequenceEqual(Numbers)
            && Recent.SequenceEqual(Numbers.Skip((State.Value - 1) / 4 * 4));

        public static bool Rejects(int number) => number % 7 == 0;
    }
}

public interface IPriceList : IGrain
{
    Task SetPrice(string sku, int price);

    [ReadOnly]
    Task<int> Price(string sku);

    Task MovePrices();
}

public sealed class PriceListState
{
    public Dictionary<string, int> Prices { get; init; } = [];
}

/// <summary>Moves a dictionary out of its state, as docs/guides/state.md describes.</summary>
public sealed class PriceListGrain : Grain<PriceListState>, IPriceList
{
    DurableDictionary<string, int> Prices => GetDictionary<string, int>("prices");

    protected override Task OnActivateAsync(CancellationToken ct) => MovePrices();

    public Task MovePrices()
    {
        foreach (var (sku, price) in State.Prices.Take(1000).ToList())
        {
            Prices[sku] = price;
            State.Prices.Remove(sku);
        }

        if (State.Prices.Count > 0) Send(grains => grains.PriceList(Identity).MovePrices());
        return Task.CompletedTask;
    }

    public Task SetPrice(string sku, int price)
    {
        State.Prices.Remove(sku);
        Prices[sku] = price;
        return Task.CompletedTask;
    }

    public Task<int> Price(string sku) => Task.FromResult(State.Prices.TryGetValue(sku, out var price) ? price : Prices[sku]);
}
