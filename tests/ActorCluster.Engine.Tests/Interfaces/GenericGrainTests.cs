using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Interfaces;

public interface IShelfReader<T> : IGrain
{
    IAsyncEnumerable<T> All();
}

public interface IShelf<T> : IShelfReader<T> where T : notnull
{
    Task Put(T item);

    Task Put(T item, int copies);

    ValueTask MoveTo(IShelf<T> other);
}

public interface ISpiceRack : IShelf<string>;

public sealed record Jar(string Label);

[WireName("Jar")]
public sealed record RenamedJar(string Label);

public class ShelfGrain<T> : Grain<List<T>>, IShelf<T> where T : notnull
{
    public IAsyncEnumerable<T> All() => State.ToAsyncEnumerable();

    public Task Put(T item) => Put(item, 1);

    public async Task Put(T item, int copies) => State.AddRange(Enumerable.Repeat(item, copies));

    public async ValueTask MoveTo(IShelf<T> other)
    {
        foreach (var item in State) Send(to => to.GetGrain(other).Put(item));
        State.Clear();
    }
}

public sealed class NumberShelfGrain : ShelfGrain<int>;

public sealed class SpiceRackGrain : ShelfGrain<string>, ISpiceRack;

[Grain("pantry")]
public sealed class PantryGrain<T> : ShelfGrain<T> where T : notnull;

public sealed class GenericGrainTests
{
    [Fact]
    public async Task Each_type_argument_has_its_own_grains()
    {
        using var test = GrainTest.Of<ShelfGrain<Jar>>().Add<NumberShelfGrain>().Add<SpiceRackGrain>();
        await test.GetGrain<IShelf<Jar>>("a").Put(new Jar("jam"));
        await test.Shelf<int>("a").Put(7, copies: 600);
        await test.SpiceRack("a").Put("salt");
        await test.Shelf<Jar>("a").MoveTo(test.Shelf<Jar>("b"));
        test.Deliver();
        test.Restart();

        Assert.Equal([new Jar("jam")], await test.ShelfReader<Jar>("b").All().ToListAsync());
        Assert.Equal(Enumerable.Repeat(7, 600), await test.Shelf<int>("a").All().ToListAsync());
        Assert.Equal(["salt"], await test.Shelf<string>("a").All().ToListAsync());
    }

    [Fact]
    public async Task Names_have_no_namespaces_and_survive_a_renamed_type_argument()
    {
        using var test = GrainTest.Of<ShelfGrain<RenamedJar>>();
        await test.Shelf<Jar>("test").Put(new Jar("jam"));
        Assert.Equal([new RenamedJar("jam")], test.State<List<RenamedJar>>());
        Assert.Equal("shelf-dictionary-string-array-nullable-int32/a", test.Shelf<Dictionary<string, int?[]>>("a").ToString());
        await test.Add<PantryGrain<int>>().Shelf<int>("a", kind: "pantry-int32").Put(1);
        await test.Shelf<Jar>("test").MoveTo(test.Shelf<Jar>("b"));
        Assert.Equal($"/{GetType().Namespace}.IShelf-jar/Put_T1", Assert.Single(test.Sent).MessageType);
    }

    [Fact]
    public async Task A_caller_cannot_choose_a_type_argument_that_is_not_registered()
    {
        using var test = GrainTest.Of<ShelfGrain<long>>();
        var unknown = await Assert.ThrowsAsync<GrainCallException>(() => test.Shelf<int>("a").Put(1));
        Assert.Equal(ErrorCode.UnknownKind, unknown.Error);
        Assert.Contains("one AddGrain call for each type argument", unknown.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<GrainCallException>(() => test.Shelf<int>("a", kind: "shelf-int64").Put(1));
    }
}
