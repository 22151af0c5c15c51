using System.Linq.Expressions;
using System.Numerics;
using System.Text;
using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Tables.Tests;

namespace ActorCluster.Engine.Tests.Queries;

public interface IQueriedCell : IGrain
{
    Task Fill(int row);

    [ReadOnly]
    Task<int> Row();
}

/// <summary>Queries give the same results as LINQ over the same values, with and without an index, for each type and in each zone.</summary>
[Collection(nameof(LocalZone))]
public sealed class QueryPropertyTests : RuleTest
{
    const string Kind = "cell";
    const int Rows = 10;
    const int Operands = 2;

    /// <summary>The midnights around the days on which the clocks change in Berlin and Newfoundland.</summary>
    static readonly DateTime[] Days = [new(2026, 3, 29), new(2026, 3, 30), new(2026, 11, 1), new(2026, 11, 2)];

    static readonly ExpressionType[] Comparisons =
    [
        ExpressionType.Equal, ExpressionType.NotEqual,
        ExpressionType.LessThan, ExpressionType.LessThanOrEqual, ExpressionType.GreaterThan, ExpressionType.GreaterThanOrEqual,
    ];

    Random _random = null!;

    public enum Level { Low = -1, Usual = 9, High = 10 }

    [Theory]
    [InlineData("UTC", 1)]
    [InlineData(LocalZone.Berlin, 2)]
    [InlineData(LocalZone.Newfoundland, 3)]
    public void Queries_agree_with_LINQ(string zone, int firstSeed)
    {
        using var local = new LocalZone(zone);
        for (var round = 0; round < Sweep.Seeds(usual: 1, large: 30); round++)
        {
            _random = new Random(firstSeed + (3 * round));
            CheckTimes();
            CheckNumbers();
            Check(() => Pick("", "a", "B", "\0", "é", "\uD7FF", "\uFF5E", "😀") + Pick("", "a", "😀"));
            Check(() => Pick('a', 'B', '\0', 'é', '\uD7FF', '\uFF5E'));
            Check(() => Pick(false, true));
            Check(() => Pick(Enum.GetValues<Level>()));
            Check(() => new Guid([.. Enumerable.Range(0, 16).Select(_ => Pick<byte>(0, 0x9a, 0xff))]));
        }
    }

    [Fact]
    public void A_local_time_in_the_skipped_hour_is_stored_as_its_instant()
    {
        using var local = new LocalZone(LocalZone.Berlin);
        var skipped = new DateTime(2026, 3, 29, 2, 30, 0, DateTimeKind.Local);
        Run(kinds => kinds.Add(Kind, () => new CellGrain<DateTime>([skipped])), async () =>
        {
            await Client.GetGrain<IQueriedCell>("a", Kind).Fill(0);

            Assert.Equal(1, await Client.GetGrain<IQueriedCell>("a", Kind).Row());
            var found = await Client.Query<Cell<DateTime>>(Kind).Where(cell => cell.Keyed == skipped).ToListAsync();
            Assert.Equal(skipped.ToUniversalTime(), Assert.Single(found).State.Plain.ToUniversalTime());
        });
    }

    [Fact]
    public void An_import_and_a_filter_both_read_a_time_without_an_offset_as_UTC()
    {
        using var local = new LocalZone(LocalZone.Berlin);
        Run(kinds => kinds.Add(Kind, () => new CellGrain<DateTimeOffset?>([])), async () =>
        {
            using var file = new MemoryStream(Encoding.UTF8.GetBytes("""{"identity":"a","state":{"Keyed":"2026-03-04T10:00:00"}}"""));
            await Cluster.Transfer(0).ImportAsync(Kind, file);

            Assert.Equal(1, await Client.ListGrains(Kind).Where("keyed = 2026-03-04T10:00:00").CountAsync());
        });
    }

    [Fact]
    public void A_message_reads_a_time_without_an_offset_as_UTC()
    {
        using var local = new LocalZone(LocalZone.Berlin);
        var json = Encoding.UTF8.GetBytes("""["2026-03-04T10:00:00"]""");

        var read = (DateTimeOffset[])GrainJsonAttribute.SerializerOf(null).Read(typeof(DateTimeOffset[]), json)!;

        Assert.Equal(new DateTimeOffset(2026, 3, 4, 10, 0, 0, TimeSpan.Zero), Assert.Single(read));
    }

    static Expression<Func<Cell<T>, bool>> Compare<T>(string property, ExpressionType comparison, T value)
    {
        var cell = Expression.Parameter(typeof(Cell<T>));
        Expression left = Expression.Property(cell, property), right = Expression.Constant(value, typeof(T));
        if (typeof(T).IsEnum) (left, right) = (Expression.Convert(left, typeof(int)), Expression.Convert(right, typeof(int)));
        if (typeof(T) == typeof(string))
            (left, right) = (Expression.Call(typeof(string), nameof(string.CompareOrdinal), null, left, right), Expression.Constant(0));
        return Expression.Lambda<Func<Cell<T>, bool>>(Expression.MakeBinary(comparison, left, right), cell);
    }

    void CheckTimes()
    {
        // A local time is stored as an instant, so the order of an index agrees with LINQ only among local times or among the others.
        Check(() => Clock(Pick(Enum.GetValues<DateTimeKind>())), isOrdered: false);
        Check(() => Clock(Pick(DateTimeKind.Unspecified, DateTimeKind.Utc)));
        Check(() => Pick<DateTime?>(null, Clock(DateTimeKind.Local), Clock(DateTimeKind.Local)));
        Check(() => new DateTimeOffset(Clock(DateTimeKind.Utc)).ToOffset(TimeSpan.FromMinutes(Pick(-210, 0, 60, 840))));
        Check(() => Pick(DateOnly.FromDateTime(Pick(Days)), DateOnly.MinValue, new(999, 1, 1), DateOnly.MaxValue));
        Check(() => Pick(TimeOnly.FromDateTime(Clock(DateTimeKind.Utc)), TimeOnly.MinValue, TimeOnly.MaxValue));
        Check(() => new TimeSpan(Integer<long>()));
    }

    void CheckNumbers()
    {
        Check(Integer<byte>);
        Check(Integer<sbyte>);
        Check(Integer<short>);
        Check(Integer<ushort>);
        Check(Integer<int>);
        Check(Integer<uint>);
        Check(Integer<long>);
        Check(Integer<ulong>);
        Check(() => Pick<int?>(null, Integer<int>()));
        Check(() => Pick(Integer<int>() / Pick(1m, 3m, 10.0m), Pick(decimal.MinValue, decimal.MaxValue, 0.0m)));
        Check(() => Integer<int>() / Pick(1f, 3f, 1e20f));
        Check(() => Pick(Integer<long>() / Pick(1, 3, 1e100), Pick(-0.0, double.NegativeInfinity, double.PositiveInfinity)));
    }

    void Check<T>(Func<T> next, bool isOrdered = true)
    {
        T[] values = [.. Enumerable.Range(0, Rows).Select(_ => next())];
        Cell<T>[] cells = [.. values.Select((value, row) => new Cell<T> { Row = row + 1, Keyed = value, Plain = value })];
        Run(kinds => kinds.Add(Kind, () => new CellGrain<T>(values)), async () =>
        {
            await InParallel(Rows, row => Client.GetGrain<IQueriedCell>($"c{row}", Kind).Fill(row));
            var all = Client.Query<Cell<T>>(Kind);
            for (var probe = 0; probe < Operands; probe++)
            {
                var value = probe == 0 ? Pick(values) : next();
                if (value is DateTime time) value = (T)(object)DateTime.SpecifyKind(time, Pick(Enum.GetValues<DateTimeKind>()));
                foreach (var comparison in typeof(T) == typeof(bool) ? Comparisons[..2] : Comparisons)
                {
                    var test = Compare(nameof(Cell<T>.Keyed), comparison, value);
                    var expected = cells.Where(test.Compile(preferInterpretation: true)).ToList();
                    var scan = all.Where(Compare(nameof(Cell<T>.Plain), comparison, value)).AllowScan();
                    await AssertRowsAsync(expected, scan, sorts: true);
                    await AssertRowsAsync(expected, all.Where(test), sorts: true);
                    Assert.Equal(expected.Count, await all.Where(test).CountAsync());
                    if (comparison != ExpressionType.Equal || !isOrdered) continue;
                    await AssertRowsAsync(Enumerable.Reverse(expected), all.Where(test).OrderByDescending(cell => cell.Row), sorts: false);
                }
            }

            var order = typeof(T) == typeof(string) ? (IComparer<T>)StringComparer.Ordinal : Comparer<T>.Default;
            if (isOrdered) await AssertRowsAsync(cells.OrderBy(cell => cell.Keyed, order), all.OrderBy(cell => cell.Keyed), sorts: false);
        });

        async Task AssertRowsAsync(IEnumerable<Cell<T>> expected, GrainQuery<Cell<T>> query, bool sorts)
        {
            var found = await query.Select(grain => grain.State.Row).ToListAsync();
            if (sorts) found.Sort();
            Assert.Equal(expected.Select(cell => Show(cell.Row)), found.Select(Show));
        }

        string Show(int row) => $"{typeof(T).Name} {values[row - 1]} #{row}";
    }

    DateTime Clock(DateTimeKind kind) => DateTime.SpecifyKind(Pick(Days).AddMinutes(Pick(0, 0, -60, -120, -150, 210)).AddTicks(Pick(0, 0, 1)), kind);

    T Integer<T>() where T : IBinaryInteger<T>, IMinMaxValue<T> =>
        _random.Next(6) == 0 ? Pick(T.MinValue, T.MaxValue) : T.CreateTruncating(Pick(-100, -10, -9, 0, 2, 9, 10));

    T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    [GrainIndex(nameof(Keyed), nameof(Row))]
    public sealed class Cell<T>
    {
        public int Row { get; set; }

        public T Keyed { get; set; } = default!;

        public T Plain { get; set; } = default!;
    }

    sealed class CellGrain<T>(T[] values) : Grain<Cell<T>>, IQueriedCell
    {
        public Task Fill(int row) => Task.FromResult(State = new() { Row = row + 1, Keyed = values[row], Plain = values[row] });

        public Task<int> Row() => Task.FromResult(State.Row);
    }
}
