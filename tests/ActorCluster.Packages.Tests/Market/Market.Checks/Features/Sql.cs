using ActorCluster.Sql;
using Microsoft.Data.Sqlite;

namespace Market.Checks;

/// <summary>Checks that a mirror of the cluster's backup shows the grains: docs/guides/sql.md.</summary>
sealed class Sql : Check
{
    public override int Runs => 1;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        await Task.WhenAll(Enumerable.Range(1, 12).Select(i => Grains.Order($"{id}/{i}").Save(new() { Customer = id, Total = i })));

        var file = Path.GetFullPath($"{id}.db");
        using var mirror = new SqlMirror(new() { From = Caller.Setting("Backup"), To = file, Kinds = { "order" } });
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var following = mirror.RunAsync(progress: null, stop.Token);
        await Eventually(async () =>
        {
            if (following.IsCompleted) await following;
            Assert.True(mirror.Status.PointTime is not null, $"The mirror has no point: {mirror.Status.Problem}");
            await using var database = new SqliteConnection($"Data Source={file}");
            await database.OpenAsync(ct);
            // The view gets its columns with the first point that has an order.
            await using var columns = new SqliteCommand("SELECT count(*) FROM pragma_table_info('order') WHERE name = 'total'", database);
            Assert.Equal(1L, await columns.ExecuteScalarAsync(ct));
            await using var sum = new SqliteCommand($"""SELECT sum(total) FROM "order" WHERE customer = '{id}'""", database);
            Assert.Equal(78L, await sum.ExecuteScalarAsync(ct));
        });
        await stop.CancelAsync();
        await Task.WhenAny(following);
    }
}
