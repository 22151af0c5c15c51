using System.Globalization;
using System.Numerics;
using ActorCluster.Tables.Typed;

namespace ActorCluster.Tables.Tests;

/// <summary>Ranges, filters and conditions give the same results as LINQ over the same values, for each type that has an order.</summary>
[Collection(nameof(LocalZone))]
public sealed class OrderPropertyTests
{
    const int Rows = 16;
    const int Probes = 3;

    /// <summary>The hours that are invalid or ambiguous in Berlin and Newfoundland.</summary>
    static readonly DateTime[] Hours = [new(2026, 3, 29, 2, 0, 0), new(2026, 10, 25, 2, 0, 0), new(2026, 3, 8, 2, 0, 0), new(2026, 11, 1, 1, 0, 0)];

    static readonly long[] Ticks =
        [0, 1, 2_500_000, 5_000_000, 10_000_000, TimeSpan.TicksPerHour, 2 * TimeSpan.TicksPerDay, 10 * TimeSpan.TicksPerDay];
    static readonly string[] Letters = ["a", "B", "\0", "é", "\uD7FF", "\uE000", "\uFF5E", "😀", "2026-03-04T10:00:00Z", "2026-03-04T10:00:00.0Z"];

    Random _random = null!;
    TableClient _tables = null!;

    enum Level { Low = -1, Usual = 9, High = 10 }

    sealed record Row<T>(string Group, int Id, T Value, T Other, List<T> Both);

    [Theory]
    [InlineData("UTC", 1)]
    [InlineData(LocalZone.Berlin, 2)]
    [InlineData(LocalZone.Newfoundland, 3)]
    public async Task Tables_agree_with_LINQ(string zone, int firstSeed)
    {
        using var local = new LocalZone(zone);
        await using var cluster = await new ClusterBuilder().InMemory().StartAsync();
        _tables = cluster.Nodes[0].TableClient;
        for (var round = 0; round < Sweep.Seeds(usual: 1, large: 30); round++)
        {
            _random = new Random(firstSeed + (3 * round));
            await CheckTimesAsync();
            await CheckNumbersAsync();
            await CheckAsync(() => Pick(Letters) + Pick(["", .. Letters]), StringComparer.Ordinal);
            await CheckAsync(() => Pick('a', 'B', '\0', 'é', '\uD7FF', '\uE000', '\uFF5E'));
            await CheckAsync(() => new Guid([.. Enumerable.Range(0, 16).Select(_ => Pick<byte>(0, 0x9a, 0xa0, 0xff))]));
            await CheckAsync(() => Pick(new Version(Pick(1, 9, 10), Pick(0, 9, 10)), new Version(1, Pick(9, 10), Pick(0, 2, 11))));
            await CheckAsync(() => Pick(Enum.GetValues<Level>()));
            await CheckAsync(() => new[] { Pick<byte>(0, 1, 0xee, 0xff), Pick<byte>(0, 0xf0) }[..Pick(1, 2)], Comparer<byte[]>.Create(CompareBytes));
        }

        static int CompareBytes(byte[] a, byte[] b) => a.AsSpan().SequenceCompareTo(b);
    }

    async Task CheckTimesAsync()
    {
        await CheckAsync(() => DateTime.SpecifyKind(Rarely(Clock(), DateTime.MinValue, DateTime.MaxValue), Pick(Enum.GetValues<DateTimeKind>())));
        await CheckAsync(() => Rarely(
            new DateTimeOffset(Clock(), TimeSpan.Zero).ToOffset(TimeSpan.FromMinutes(Pick(-210, 0, 60, 840))),
            DateTimeOffset.MinValue,
            DateTimeOffset.MaxValue));
        await CheckAsync(() => Rarely(new TimeSpan(Pick(-1, 1) * Pick(Ticks)), TimeSpan.MinValue, TimeSpan.MaxValue));
        await CheckAsync(() => Rarely(DateOnly.FromDateTime(Clock()), DateOnly.MinValue, new(999, 1, 1), DateOnly.MaxValue));
        await CheckAsync(() => Rarely(TimeOnly.FromDateTime(Clock()), TimeOnly.MinValue, TimeOnly.MaxValue));
    }

    async Task CheckNumbersAsync()
    {
        await CheckAsync(Integer<byte>);
        await CheckAsync(Integer<sbyte>);
        await CheckAsync(Integer<short>);
        await CheckAsync(Integer<ushort>);
        await CheckAsync(Integer<int>);
        await CheckAsync(Integer<uint>);
        await CheckAsync(Integer<long>);
        await CheckAsync(Integer<ulong>);
        await CheckAsync(() => (Int128)Integer<long>() * 1000);
        await CheckAsync(() => (UInt128)Integer<ulong>() * 1000);
        await CheckAsync(() => Integer<sbyte>() * BigInteger.Pow(Pick(7, 10), Pick(0, 1, 50, 200)));
        await CheckAsync(() => Rarely(Integer<int>() / Pick(1m, 3m, 10.0m), decimal.MinValue, decimal.MaxValue));
        await CheckAsync(() => (Half)(Integer<sbyte>() / Pick(1f, 3f)));
        await CheckAsync(() => Integer<int>() / Pick(1f, 3f, 1e20f));
        await CheckAsync(() => Rarely(Integer<long>() / Pick(1, 3, 1e100), -0.0));

        // An infinity is a string, so it cannot be a key.
        await CheckAsync(() => Pick(-1.5, 0, 1e100, double.NegativeInfinity, double.PositiveInfinity), isKey: false);
    }

    async Task CheckAsync<T>(Func<T> next, IComparer<T>? order = null, bool isKey = true) where T : notnull
    {
        order ??= Comparer<T>.Default;
        Row<T>[] rows =
            [.. Enumerable.Range(0, Rows).Select(id => (id, a: next(), b: next())).Select(r => new Row<T>("g", r.id, r.a, r.b, [r.a, r.b]))];
        var shape = new TableShape<Row<T>>(row => row.Group, row => row.Id);
        if (isKey) shape.Index("sorted", row => row.Group, row => row.Value).Index("equal", row => row.Value, row => row.Id);
        var table = _tables.Of("rows", shape);
        await table.PutAllAsync(rows);
        Assert.Equal(rows.Select(row => Show(row.Value)), await table.QueryAsync("g").Select(row => Show(row.Value)).ToListAsync());
        await CheckFilterAsync("value < other", null, row => order.Compare(row.Value, row.Other) < 0);
        var keyed = _tables.Of("keyed", new TableShape<Row<T>>(row => row.Group, row => row.Value));
        foreach (var row in isKey ? rows : []) await keyed.PutAsync(row);

        for (var probe = 0; probe < Probes; probe++)
        {
            var (x, y) = (probe == 0 ? next() : Pick(rows).Value, next());
            if (order.Compare(x, y) > 0) (x, y) = (y, x);
            (string Text, KeyRange? Range, Func<int, bool> Holds)[] comparisons =
            [
                ("=", KeyRange.Is(x), sign => sign == 0), ("<>", null, sign => sign != 0),
                ("<", KeyRange.Below(x), sign => sign < 0), ("<=", KeyRange.AtMost(x), sign => sign <= 0),
                (">", KeyRange.Above(x), sign => sign > 0), (">=", KeyRange.AtLeast(x), sign => sign >= 0),
            ];
            foreach (var (text, range, holds) in comparisons)
            {
                await CheckFilterAsync($"value {text} :x", new { x }, row => holds(order.Compare(row.Value, x)));
                if (range is not null) await CheckRangeAsync(range, row => holds(order.Compare(row.Value, x)));
            }

            await CheckRangeAsync(KeyRange.Between(x, y), IsBetween);
            await CheckFilterAsync("value BETWEEN :x AND :y", new { x, y }, IsBetween);
            await CheckFilterAsync("NOT both[1] IN (:x, :y)", new { x, y }, row => !IsX(row.Other) && order.Compare(row.Other, y) != 0);
            await CheckFilterAsync("contains(both, :x)", new { x }, row => row.Both.Exists(IsX));
            var target = Pick(rows);
            var rejection = await Record.ExceptionAsync(() => table.PutAsync(target, "value < :x", new { x }));
            Assert.Equal(order.Compare(target.Value, x) < 0 ? null : typeof(WriteRefusedException), rejection?.GetType());
            if (!isKey) continue;
            int[] equal = [.. rows.Where(row => IsX(row.Value)).Select(row => row.Id)];
            Assert.Equal(equal, await table.QueryAsync(x, options: new() { Index = "equal" }).Select(row => row.Id).ToListAsync());
            Assert.Equal(equal.Length == 0 ? null : equal[^1], (await keyed["g", x].GetAsync())?.Id);

            bool IsX(T value) => order.Compare(value, x) == 0;
            bool IsBetween(Row<T> row) => order.Compare(row.Value, x) >= 0 && order.Compare(row.Value, y) <= 0;
        }

        await CheckRangeAsync(KeyRange.Any, _ => true);
        await Task.WhenAll(_tables.DeleteAsync("rows"), _tables.DeleteAsync("keyed"));

        async Task CheckFilterAsync(string filter, object? values, Func<Row<T>, bool> holds) => Assert.Equal(
            rows.Where(holds).Select(row => $"{filter}: {Show(row.Value)} #{row.Id}"),
            await table.QueryAsync("g", options: new() { Filter = filter, Values = values })
                .Select(row => $"{filter}: {Show(row.Value)} #{row.Id}").ToListAsync());

        async Task CheckRangeAsync(KeyRange range, Func<Row<T>, bool> holds)
        {
            if (!isKey) return;
            var backwards = Pick(false, true);
            var expected = rows.Where(holds).OrderBy(row => row.Value, order).ToList();
            var indexed = await table.QueryAsync("g", range, new() { Index = "sorted" }).ToListAsync();
            Assert.Equal(expected.Select(row => row.Id), indexed.OrderBy(row => row.Value, order).ThenBy(row => row.Id).Select(row => row.Id));
            Assert.Equal(indexed.OrderBy(row => row.Value, order), indexed);

            // Of several rows with equal keys, the last one remains.
            var latest = expected.Where(row => !rows.Any(later => later.Id > row.Id && order.Compare(later.Value, row.Value) == 0));
            Assert.Equal(
                (backwards ? latest.Reverse() : latest).Select(row => Show(row.Value)),
                await keyed.QueryAsync("g", range, new() { Backwards = backwards }).Select(row => Show(row.Value)).ToListAsync());
        }
    }

    /// <summary>Shows kinds and offsets, which equality ignores. A table keeps neither the scale of a decimal nor the sign of zero.</summary>
    static string Show(object value) => value switch
    {
        DateTime time => $"{time.Ticks} {time.Kind}",
        DateTimeOffset or DateOnly or TimeOnly => ((IFormattable)value).ToString("O", CultureInfo.InvariantCulture),
        decimal number => number.ToString("G29", CultureInfo.InvariantCulture),
        double and 0d => "0",
        byte[] bytes => Convert.ToHexString(bytes),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    DateTime Clock() => Pick(Hours[_random.Next(Hours.Length)], Hours[0]).AddTicks(Pick(Ticks));

    T Integer<T>() where T : IBinaryInteger<T>, IMinMaxValue<T> =>
        Rarely(T.CreateTruncating(Pick(-100, -10, -9, 0, 2, 9, 10)), T.MinValue, T.MaxValue);

    T Rarely<T>(T usual, params T[] rare) => _random.Next(6) == 0 ? Pick(rare) : usual;

    T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
