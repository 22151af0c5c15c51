using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace EdgeControlPlane.Tests;

/// <summary>Tables show the last change of what they list, whatever happens to the nodes of the control plane meanwhile.</summary>
public sealed class RowSimulationTests
{
    const int Nodes = 20;
    const int Devices = 10;
    const int Changes = 6;
    const int Batch = 10;

    static readonly int Seeds = Sweep.Seeds(usual: 4, large: 50);

    /// <summary>An activation that has lost its node may still be writing. Such a late write must have no effect.</summary>
    [Fact]
    public void No_late_write_brings_back_an_old_row()
    {
        GrainSimulation.Check((_, client) => new GrainKinds().Add("edgenode", () => Grains.Node(client)), async cluster =>
        {
            await Task.WhenAll(Enumerable.Range(0, Nodes).Select(number => ChangeAsync(cluster, number)));
            await cluster.HealAsync();
            await Task.Delay(TimeSpan.FromSeconds(30), cluster.Time); // all in-flight writes have arrived
            var listed = await cluster.Client().AllNodes().ToListAsync();
            Assert.Equal(Enumerable.Repeat($"name {Changes}", Nodes / 2), listed.Select(node => node.Name));
        }, Seeds);
    }

    /// <summary>A failed turn may have written its rows, or may write them late. Here the device then sends other values for the same keys.</summary>
    [Fact]
    public void No_row_of_a_failed_turn_hides_or_doubles_acknowledged_telemetry()
    {
        TableClient tables = null!;
        GrainSimulation.Check((_, client) => new GrainKinds().Add("device", () => Grains.Device(tables = client)), async cluster =>
        {
            var acknowledged = await Task.WhenAll(Enumerable.Range(0, Devices).Select(number => MeasureAsync(cluster, $"d{number}")));
            await cluster.HealAsync();
            await Task.Delay(TimeSpan.FromSeconds(30), cluster.Time);
            for (var number = 0; number < Devices; number++)
            {
                var recent = await cluster.Time.UntilDoneAsync(((IGrainCaller)cluster.Client()).Device($"d{number}").Recent);
                var kept = (await Grains.Telemetry(tables)
                    .PageAsync($"d{number}", recent, RecordPlace.Before(default), DateTimeOffset.MaxValue, 100, default)).Data;
                Assert.Equal(Enumerable.Range(0, Batch * Changes).Select(TimeOf), kept.Select(record => record.Timestamp));
                Assert.Subset(kept.ToHashSet(), acknowledged[number]);
            }
        }, Seeds);
    }

    [Fact]
    public void Of_equal_versions_the_last_turn_s_stays_in_whatever_order_they_are_written()
    {
        TableClient tables = null!;
        GrainSimulation.Check((_, client) => new GrainKinds().Add("device", () => Grains.Device(tables = client)), async cluster =>
        {
            await cluster.HealAsync();
            await cluster.Time.UntilDoneAsync(() => ((IGrainCaller)cluster.Client()).Device("d").Show());
            var (store, noon) = (Grains.Telemetry(tables), TimeOf(180));
            // The second failed before the first; the third was superseded, and its clock is ahead.
            foreach (var (value, before, second) in new[] { (1, 16, 1), (2, 16, 0), (3, 9, 2) })
                await store.AddAsync("d", [new TelemetryRecord("t", noon, "celsius", value)], before, noon.AddSeconds(second));
            Assert.Equal(1, Assert.Single(await store.FindAsync("d", [], [new RecordPlace(noon, "t")])).Value);
        }, seeds: 1);
    }

    static DateTimeOffset TimeOf(int record) => DateTimeOffset.UnixEpoch.AddMinutes(4 * record);

    static async Task<HashSet<TelemetryRecord>> MeasureAsync(GrainCluster cluster, string id)
    {
        var device = ((IGrainCaller)cluster.Client()).Device(id);
        await cluster.Time.UntilDoneAsync(async () =>
        {
            await device.Register(new RegisterDevice(id, "sensor", "roof"), "hash");
            return true;
        });
        var (acknowledged, attempts) = (new HashSet<TelemetryRecord>(), 0);
        for (var batch = 0; batch < Changes; batch++)
        {
            // Every third batch is too large to buffer in the grain, and flushes the earlier ones to the table.
            var text = batch % 3 == 1 ? new string('℃', 50) : "celsius";
            acknowledged.UnionWith(await cluster.Time.UntilDoneAsync(async () =>
            {
                attempts++;
                TelemetryRecord[] records =
                    [.. Enumerable.Range(Batch * batch, Batch).Select(i => new TelemetryRecord("t", TimeOf(i), text, attempts, text))];
                var reply = await device.Take("hash", new TelemetryBatch(id, records));
                return records.Where((_, i) => reply!.Errors?.ContainsKey($"{i}") != true);
            }));
        }

        return acknowledged;
    }

    /// <summary>Every second node is deleted at the end.</summary>
    static async Task ChangeAsync(GrainCluster cluster, int number)
    {
        var node = ((IGrainCaller)cluster.Client()).EdgeNode($"n{number}");
        for (var change = 1; change <= Changes; change++)
        {
            await cluster.Time.UntilDoneAsync(() => node.Register(new RegisterNode($"name {change}", "tokyo"), "hash"));
            if (number % 2 == 0 || change < Changes) await cluster.Time.UntilDoneAsync(() => node.Remove());
        }
    }
}
