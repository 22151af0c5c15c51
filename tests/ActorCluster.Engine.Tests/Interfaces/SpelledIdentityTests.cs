using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Interfaces;

public interface IEmptiable : IGrain
{
    Task Empty();
}

public interface IBin<T> : IEmptiable
{
    Task Put(T item);

    IAsyncEnumerable<T> All();

    [OneWay]
    Task Touch();
}

/// <summary>Different types must not share a grain because of their names.</summary>
public sealed class SpelledIdentityTests : RuleTest
{
    static readonly Sales.Part Bolt = new("bolt");

    [Theory]
    [InlineData("call")]
    [InlineData("inherited call")]
    [InlineData("stream")]
    [InlineData("send")]
    public void A_namesake_of_the_hosted_type_argument_is_rejected(string how) => Run(AddBins, async () =>
    {
        await Cluster.Client(1).Bin<Sales.Part>("a").Put(Bolt);
        var other = Client.Bin<Stock.Part>("a");

        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => how switch
        {
            "call" => other.Put(new Stock.Part("nut")),
            "inherited call" => other.Empty(),
            "stream" => other.All().ToListAsync().AsTask(),
            _ => Probe("a").Plain(Script(me => me.Send(to => to.Bin<Stock.Part>("a").Empty()))),
        });

        Assert.All(["Sales", "Stock", "[WireName"], text => Assert.Contains(text, failure.Message, StringComparison.Ordinal));
        await Delay(1_000);
        Assert.Equal([Bolt], await Cluster.Client(1).Bin<Sales.Part>("a").All().ToListAsync());
    });

    [Fact]
    public void A_nested_type_argument_is_compared_too() => Run(kinds => kinds.Add<BinGrain<List<Sales.Part[]>>>("bin-list-array-part"), async () =>
    {
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Client.Bin<List<Stock.Part[]>>("a").Put([]));
        Assert.Contains("[WireName", failure.Message, StringComparison.Ordinal);
    });

    /// <summary>The host cannot see this, if the second type exists only in the caller.</summary>
    [Fact]
    public void A_caller_cannot_use_two_namesakes_for_one_kind() => Run(AddBins, async () =>
    {
        await Client.Bin<Sales.Part>("a").Put(Bolt);
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Client.Bin<Stock.Part>("a").Touch());
        Assert.Contains("[WireName", failure.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void Namesakes_can_have_kinds_of_their_own() => Run(kinds => AddBins(kinds).Add<BinGrain<Stock.Part>>("stock"), async () =>
    {
        await Client.Bin<Sales.Part>("a").Put(Bolt);
        await Client.Bin<Stock.Part>("a", kind: "stock").Put(new Stock.Part("nut"));

        Assert.Equal([Bolt], await Client.Bin<Sales.Part>("a").All().ToListAsync());
        Assert.Equal([new Stock.Part("nut")], await Client.Bin<Stock.Part>("a", kind: "stock").All().ToListAsync());
    });

    [Fact]
    public void A_generic_event_is_not_read_with_another_type_argument() => Run(async () =>
    {
        var position = (await Client.PublishAsync("parts", new Changed<Sales.Part>(Bolt))).Position;
        var published = await Client.ReadTopicAsync("parts", position).FirstAsync();

        Assert.True(published.TryRead<Changed<Sales.Part>>(out _));
        Assert.False(published.TryRead<Changed<Stock.Part>>(out _));
    });

    static GrainKinds AddBins(GrainKinds kinds) => kinds.Add<BinGrain<Sales.Part>>("bin-part");

    public sealed record Changed<T>(T Value);

    public static class Sales
    {
        public sealed record Part(string Name);
    }

    public static class Stock
    {
        public sealed record Part(string Name);
    }

    sealed class BinGrain<T> : Grain<List<T>>, IBin<T>
    {
        public async Task Put(T item) => State.Add(item);

        public async Task Empty() => State.Clear();

        public IAsyncEnumerable<T> All() => State.ToAsyncEnumerable();

        public Task Touch() => Task.CompletedTask;
    }
}
