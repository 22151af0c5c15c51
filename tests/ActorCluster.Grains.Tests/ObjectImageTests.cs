using System.Text.Json;
using ActorCluster.Grains.Turns;

namespace ActorCluster.Grains.Tests;

public sealed class ObjectImageTests
{
    static readonly Dictionary<string, Action<Shelf>> Changes = new(StringComparer.Ordinal)
    {
        ["replace a record"] = shelf => shelf.Items["499"] = shelf.Items["499"] with { Price = 1 },
        ["change a list inside a record"] = shelf => shelf.Items["250"].Tags.Add("sale"),
        ["remove an entry"] = shelf => shelf.Items.Remove("7"),
        ["add an entry"] = shelf => shelf.Items.Add("new", new Item(0, [])),
        ["assign an array item"] = shelf => shelf.Counts[2]++,
        ["change a decimal's scale"] = shelf => shelf.Total = 1.00m,
    };

    public static TheoryData<string> Names => [.. Changes.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_change_is_detected_and_undone_in_the_same_objects(string change)
    {
        var shelf = new Shelf();
        var item = shelf.Items["250"];
        var before = JsonSerializer.Serialize(shelf);
        var image = new ObjectImage(shelf);
        Assert.True(image.IsCurrent());

        Changes[change](shelf);
        Assert.False(image.IsCurrent());

        image.Restore();
        Assert.True(image.IsCurrent());
        Assert.Equal(before, JsonSerializer.Serialize(shelf));
        Assert.Same(item, shelf.Items["250"]);
    }

    sealed record Item(int Price, List<string> Tags);

    sealed class Shelf
    {
        public Dictionary<string, Item> Items { get; } = Enumerable.Range(0, 500).ToDictionary(i => $"{i}", i => new Item(i, []));

        public int[] Counts { get; } = [1, 2, 3];

        public decimal Total { get; set; } = 1.0m;
    }
}
