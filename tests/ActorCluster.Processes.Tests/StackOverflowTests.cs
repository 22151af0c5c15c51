using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Alarms;
using ActorCluster.Testing.Commands;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Ends real processes with a stack overflow. The regular suite simulates the crashes.</summary>
public sealed class StackOverflowTests(ITestOutputHelper output)
{
    /// <summary>Each of the three nodes counts its own crashes.</summary>
    const int MostCrashes = 12;

    [LongFact("STACK_OVERFLOW")]
    public async Task A_reminder_that_overflows_the_stack_becomes_a_dead_letter_and_its_neighbors_do_not()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions: 1) { Program = typeof(AlarmGrain).Assembly.Location }.StartAsync();
        await using var client = await cluster.ConnectAsync(timeoutSeconds: 30);
        var innocents = Enumerable.Range(0, 8).Select(i => client.Alarm($"innocent {i}")).ToList();
        await Task.WhenAll(innocents.Select(alarm => alarm.Arm(seconds: 3, depth: 1)).Append(client.Alarm("fatal").Arm(3, long.MaxValue)));

        var crashes = 0;
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(10), async () =>
        {
            foreach (var node in cluster.Nodes.Where(node => !node.IsRunning))
            {
                Assert.InRange(++crashes, 1, MostCrashes);
                cluster.Start(node);
            }

            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(1));
            var letters = 0;
            var error = await Record.ExceptionAsync(async () => letters = (await client.DeadLetters.ListAsync(ct: patience.Token)).Letters.Count);
            return letters > 0 ? null : $"there is no dead letter after {crashes} crashes: {error}";
        }, cluster.Logs);

        output.WriteLine($"{crashes} crashes");
        await cluster.EventuallyAsync(async () =>
            (await Task.WhenAll(innocents.Select(alarm => alarm.Rings()))).All(rings => rings == 1) ? null : "not every alarm has rung once");
        var letter = Assert.Single((await client.DeadLetters.ListAsync()).Letters);
        Assert.Contains("Ring of alarm/fatal", letter.Failure.Message, StringComparison.Ordinal);
    }
}
