using System.Net;

namespace ActorCluster.Cli.Tests.DeadLetters;

/// <summary>Every node reports undelivered messages, although only one of them leads the partition, and its probes still succeed.</summary>
public sealed class DeliveryWarningTests(DeliveryWarningTests.SmallQueue cluster) : IClassFixture<DeliveryWarningTests.SmallQueue>
{
    /// <summary>Its dead-letter queue has capacity for one small letter.</summary>
    public sealed class SmallQueue() : Mailroom(kinds => kinds, node => node.Grains = node.Grains with { MaxDeadLetterBytes = 20_000 });

    [Fact]
    public async Task Health_status_and_doctor_report_dead_letters_full_queues_and_missing_deployments()
    {
        var id = await cluster.MakeLetterAsync("ann");
        // Status must not depend on the periodic warnings, which may not have been raised yet.
        var (code, status) = await cluster.RunAsync("reader", "status");
        Assert.Equal((ActorCtl.NotWell, true, false), (code, status.Contains("dead letters"), status.Contains("No problems found")));
        await WarnsAsync("dead letters");

        await cluster.Node.DeadLetters.DiscardAsync(id);
        await HealthHasAsync("\"Healthy\"");
        await UntilAsync(async () => (await cluster.RunAsync("reader", "status")).Output.Contains("No problems found"));

        await cluster.MakeLetterAsync("bob");
        await cluster.SendAsync("mail", "cat", new string('x', 30_000));
        await cluster.SendAsync("future", "dan", "hello");
        await WarnsAsync("queue is full");
        await WarnsAsync("wait for a deployment");
        Assert.Contains("AwaitsDeployment: future", (await cluster.RunAsync("reader", "dead-letters", "summary")).Output);
    }

    async Task WarnsAsync(string text)
    {
        await HealthHasAsync(text);
        await HealthHasAsync("\"Degraded\"");
        foreach (var command in new[] { "status", "doctor" })
        {
            var (code, output) = await cluster.RunAsync("reader", command);
            Assert.Equal(ActorCtl.NotWell, code);
            Assert.Contains(text, output);
        }

        for (var node = 0; node < 2; node++)
        {
            // An election on a busy machine also fails a probe, but unlike the warning it ends.
            foreach (var probe in new[] { "/health", "/health/ready", "/health/live" })
                await UntilAsync(() => cluster.HttpAsync("GET", probe, token: null, node), response => response.Status == HttpStatusCode.OK);
        }

        await HealthHasAsync(text);
    }

    Task HealthHasAsync(string text) => Task.WhenAll(Enumerable.Range(0, 2).Select(node =>
        UntilAsync(async () => (await cluster.HttpAsync("GET", "/health", "reader", node)).Body.Contains(text))));
}
