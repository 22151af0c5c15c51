using System.Globalization;
using ActorCluster.Benchmarks.Calls;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>Creates the grains of one row, and the load that calls them and checks their results.</summary>
sealed class ShapeLoad(IShapeSystem system, Shape shape)
{
    /// <summary>The maximum number of entries that one call creates or verifies.</summary>
    const int PageEntries = 2000;

    readonly string[] _identities =
        [.. Enumerable.Range(0, shape.Grains).Select(i => string.Create(CultureInfo.InvariantCulture, $"{shape.Name}-{i}"))];

    readonly CatalogCalls _catalog = system.Catalog(shape);

    /// <summary>Prepares and measures rows on a running system, and returns their medians in the same order.</summary>
    public static async Task<CallCost[]> MeasureAsync(IShapeSystem system, IEnumerable<Shape> shapes, CallMeter meter, CancellationToken ct) =>
        await meter.MeasureAsync(await PrepareAsync(system, shapes, ct), ct);

    /// <summary>Creates the grains of rows on a running system, and returns their loads in the same order.</summary>
    public static async Task<IReadOnlyList<CallLoad>> PrepareAsync(IShapeSystem system, IEnumerable<Shape> shapes, CancellationToken ct)
    {
        var loads = new List<CallLoad>();
        foreach (var shape in shapes) loads.Add(await new ShapeLoad(system, shape).PrepareAsync(ct));
        return loads;
    }

    async Task<CallLoad> PrepareAsync(CancellationToken ct)
    {
        if (shape.Work is Work.WriteField or Work.WriteFieldUnchecked) return new(shape.Name, shape.Callers, WriteFieldAsync);

        // Each counter starts with a different value, so that a read can detect a reply from the wrong grain.
        await CallLoad.ForEachAsync(
            shape.Grains, grain => shape.Entries == 0 ? system.AddAsync(_identities[grain], grain + 1) : FillAsync(grain), ct);
        return shape.Work switch
        {
            Work.WriteCounter => new(shape.Name, shape.Callers, call => system.AddAsync(IdentityOf(call), 1), calls => VerifyAsync(calls, ct)),
            Work.ReadCounter => new(shape.Name, shape.Callers, ReadCounterAsync) { Rate = shape.Rate },
            Work.ReadEntry => new(shape.Name, shape.Callers, ReadEntryAsync),
            _ => new(shape.Name, shape.Callers, ChangeEntryAsync, calls => VerifyAsync(calls, ct)),
        };
    }

    string IdentityOf(long call) => _identities[call % _identities.Length];

    IEnumerable<(int First, int Count)> Pages()
    {
        for (var first = 0; first < shape.Entries; first += PageEntries) yield return (first, Math.Min(PageEntries, shape.Entries - first));
    }

    async Task FillAsync(int grain)
    {
        foreach (var (first, count) in Pages()) await _catalog.Fill(_identities[grain], first, count);
    }

    /// <summary>The total is not verified, because both systems lose such a counter when they move its grain.</summary>
    Task WriteFieldAsync(long call) => system.AddInMemoryAsync(IdentityOf(call), 1, shape.Work == Work.WriteFieldUnchecked);

    async Task ReadCounterAsync(long call) => Expect("a counter's value", (call % shape.Grains) + 1, await system.GetAsync(IdentityOf(call)));

    async Task ReadEntryAsync(long call)
    {
        var number = Random.Shared.Next(shape.Entries);
        Expect("a product's price", Product.PriceOf(number), (await _catalog.Find(IdentityOf(call), Product.SkuOf(number))).PriceCents);
    }

    Task ChangeEntryAsync(long call) => _catalog.Restock(IdentityOf(call), Product.SkuOf(Random.Shared.Next(shape.Entries)));

    async Task VerifyAsync(long calls, CancellationToken ct)
    {
        var writes = new long[shape.Grains];
        await CallLoad.ForEachAsync(shape.Grains, async grain =>
        {
            if (shape.Entries == 0) writes[grain] = await system.GetAsync(_identities[grain]) - (grain + 1);
            foreach (var (first, count) in Pages()) writes[grain] += await _catalog.Stock(_identities[grain], first, count);
        }, ct);
        Expect("the number of stored writes", calls, writes.Sum());
    }

    void Expect(string what, long expected, long actual)
    {
        if (actual != expected) throw new InvalidOperationException($"{system.Name}, {shape.Name}: {what} is {actual}; expected {expected}.");
    }
}
