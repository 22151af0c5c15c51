using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Tables.Typed;

namespace ActorCluster.Tests.Upgrades.Release2c7ade7c;

/// <summary>Checks the tables and the bills that the data of 0.7.0 and of 0.8.0 both have.</summary>
static class ItemChecks
{
    /// <summary>Compares texts, because the equality of times ignores their kinds and offsets.</summary>
    public static async Task CheckTableAsync<TTime>(ActorClusterClient client, string name, TTime[] times, string format, bool isOrdered = false)
        where TTime : IFormattable
    {
        var table = client.Tables.Of(name, StoredTables.ShapeOf<TTime>());
        var all = StoredContents.Rounds.SelectMany(round => StoredTables.ReadingsOf(round, times)).ToList();
        AssertSame(all, await table.ScanAsync().ToListAsync(Soon));
        foreach (var round in StoredContents.Rounds)
            AssertSame(all.Where(reading => reading.Round == round), await table.QueryAsync(round).ToListAsync(Soon));
        foreach (var (number, time) in times.Index())
        {
            var indexed = table.QueryAsync(time, options: new() { Index = StoredTables.ByTime });
            AssertSame(all.Where(reading => reading.Number == number), await indexed.ToListAsync(Soon));
        }

        foreach (var reading in all) AssertSame([reading], [await table[reading.Round, reading.At].GetAsync()]);

        // A write with a stored key replaces its item, and adds no other.
        all = [.. all.Select(reading => reading with { Number = -reading.Number - 1 })];
        await table.PutAllAsync(all);
        AssertSame(all, await table.ScanAsync().ToListAsync(Soon));

        if (times.Distinct().Count() < times.Length)
        {
            var collision = await Assert.ThrowsAsync<InvalidOperationException>(() => client.Tables.MigrateAsync<Reading<TTime>>(name));
            Assert.Contains("are equal in .NET", collision.Message, StringComparison.Ordinal);
            AssertSame(all, await table.ScanAsync().ToListAsync(Soon));
            return;
        }

        Assert.Equal(!isOrdered, await client.Tables.MigrateAsync<Reading<TTime>>(name));
        AssertSame(all, await table.ScanAsync().ToListAsync(Soon));
        var (first, sorted) = (all[0].Round, times.Order().ToArray());
        Assert.Equal(sorted[2..], await table.QueryAsync(first, KeyRange.Above(sorted[1])).Select(reading => reading.At).ToListAsync(Soon));
        var byTime = table.QueryAsync(times[1], options: new() { Index = StoredTables.ByTime });
        AssertSame(all.Where(reading => reading.At.Equals(times[1])), await byTime.ToListAsync(Soon));

        void AssertSame(IEnumerable<Reading<TTime>> expected, IEnumerable<Reading<TTime>?> actual) =>
            Assert.Equal(TextsOf(expected), TextsOf(actual));

        IEnumerable<string> TextsOf(IEnumerable<Reading<TTime>?> readings) => readings
            .Select(reading => $"{reading?.Round} {reading?.At.ToString(format, CultureInfo.InvariantCulture)} {reading?.Number}")
            .Order(StringComparer.Ordinal);
    }

    public static async Task CheckBillAsync(ActorClusterClient client, string bill, int payments)
    {
        Assert.Equal(["billed"], await UntilAsync(client.Biller(bill).Show, entries => entries.Count > 0));
        Assert.Equal(Enumerable.Repeat("paid", payments), await client.BillingLedger(bill).Show());
    }

    public sealed class WorkingMail : IBillingMail
    {
        public void Connect(string bill)
        {
        }

        public void Send(string bill)
        {
        }
    }
}
