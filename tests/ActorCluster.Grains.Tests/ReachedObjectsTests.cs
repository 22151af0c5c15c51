using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorCluster.Grains.Turns;

namespace ActorCluster.Grains.Tests;

public sealed class ReachedObjectsTests
{
    [Theory]
    [InlineData(2000)]
    [InlineData(20_000)]
    public void A_bounded_search_visits_at_most_256_objects(int size)
    {
        var items = Enumerable.Range(0, size).Select(id => new Item(id)).ToList();
        object[] inputs =
        [
            items, items.ToDictionary(item => item.Id), items.ToImmutableList(), new LinkedList<Item>(items), items.Chunk(50).ToArray(),
            () => items.Count,
        ];
        Assert.All(inputs, input => Assert.InRange(Visits(input, new SearchLimit(256, 64), isComplete: false), 64, 256));
        Assert.All(inputs, input => Assert.InRange(Visits(input, SearchLimit.Complete, isComplete: true), size, 3 * size));
    }

    [Fact]
    public void No_search_enters_a_collection_of_scalars()
    {
        var numbers = Enumerable.Range(0, 1000).ToList();
        object[] inputs =
        [
            numbers, numbers.ToImmutableHashSet(), new SortedSet<int>(numbers), new ConcurrentQueue<int>(numbers),
            numbers.ToImmutableDictionary(number => $"{number}"),
        ];
        Assert.All(inputs, input => Assert.Equal(1, Visits(input, SearchLimit.Complete, isComplete: true)));
        Assert.Equal(2, Visits(numbers.AsReadOnly(), SearchLimit.Complete, isComplete: true));
    }

    static int Visits(object root, SearchLimit limit, bool isComplete)
    {
        using var found = ReachedObjects.Rent();
        Assert.Equal(isComplete, found.Search(root, limit, new ReferenceSearch([]), (value, reached, search) => search.Follow(value, reached)));
        return found.Objects.Count();
    }

    sealed record Item(int Id);
}
