using System.Text;
using System.Text.Json;
using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Features;

[Trait(Suite.Name, Suite.Full)]
public sealed class ImportSimulationTests : FeatureTest
{
    const int Rounds = 8;
    const int NewGrainsPerRound = 2;

    [Fact]
    public void An_import_replaces_or_skips_active_grains_and_an_export_returns_them()
    {
        var coverage = Check(time => new GrainKinds().Add(Kind, () => new ProbeGrain([], time)), async () =>
        {
            var expected = new Dictionary<string, int>();
            for (var round = 1; round <= Rounds; round++)
            {
                var existing = round % 2 == 0 ? ExistingGrains.Skip : ExistingGrains.Replace;
                var lines = Enumerable.Range(0, round * NewGrainsPerRound)
                    .Select(i => new Line($"g{i}", new Money { Cents = (1_000 * round) + (10 * i) }))
                    .ToList();
                var result = await RetryAsync(() => ImportAsync(lines, existing));
                Assert.Equal(lines.Count, result.Created + result.Replaced + result.Skipped);
                await Task.WhenAll(lines.Select(async line =>
                {
                    var isSkipped = expected.TryGetValue(line.Identity, out var before) && existing == ExistingGrains.Skip;
                    var cents = isSkipped ? before : line.State.Cents;
                    Assert.Equal(cents, await BalanceAsync(line.Identity));
                    await AddOnceAsync(line.Identity, 1, $"round{round}");
                    expected[line.Identity] = cents + 1;
                }));
                await Delay(300);
            }

            Assert.Equal(expected, await RetryAsync(ExportAsync));
        });
        Assert.True(coverage.Counts["import committed"] >= Seeds * Rounds);
    }

    async Task<GrainImportResult> ImportAsync(List<Line> lines, ExistingGrains existing)
    {
        var json = lines.Select(line => JsonSerializer.Serialize(new { identity = line.Identity, state = line.State }));
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(string.Join('\n', json)));
        return await Cluster.Transfer(1).ImportAsync(Kind, file, new GrainImportOptions { Existing = existing });
    }

    async Task<Dictionary<string, int>> ExportAsync()
    {
        using var file = new MemoryStream();
        await Cluster.Transfer(2).ExportAsync(Kind, file);
        return Encoding.UTF8.GetString(file.ToArray())
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(json => Assert.IsType<Line>(JsonSerializer.Deserialize<Line>(json, JsonSerializerOptions.Web)))
            .ToDictionary(line => line.Identity, line => line.State.Cents);
    }

    sealed record Line(string Identity, Money State);
}
