using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Invoices;
using Microsoft.AspNetCore.Http;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Guarantee G7 for handlers that await an external service: three nodes whose payments take 200 ms each.</summary>
public sealed class WaitingHandlersTests(ITestOutputHelper output)
{
    const int Callers = 32;

    [LongFact("ROLLING_RESTARTS")]
    public async Task G7_Restarting_all_nodes_one_after_the_other_fails_no_call_whose_handler_waits()
    {
        await using var payments = await PaymentService.StartAsync(charge: async (string id) =>
        {
            await Task.Delay(200);
            return Results.Ok();
        });

        using var cluster =
            await new ProcessClusterBuilder(Partitions: 16) { SnapshotEntries = 10_000, Program = typeof(InvoiceGrain).Assembly.Location }
            .StartAsync();
        await using var client = await cluster.ConnectAsync(timeoutSeconds: 60);
        var (paid, failures) = (0, new ConcurrentQueue<Exception>());
        using var stop = new CancellationTokenSource();
        var load = Task.WhenAll(Enumerable.Range(0, Callers).Select(PayAsync));
        foreach (var node in cluster.Nodes)
        {
            await PaidAsync(300);
            var clock = Stopwatch.StartNew();
            Assert.Equal(0, await cluster.StopAsync(node));
            output.WriteLine($"{node.Name} stopped within {clock.ElapsedMilliseconds} ms");
            await PaidAsync(300);
            await cluster.RestartAsync(node);
        }

        await PaidAsync(300);
        await stop.CancelAsync();
        await load;
        output.WriteLine($"{paid} invoices were issued and paid");
        Assert.Empty(failures);

        async Task PayAsync(int caller)
        {
            for (var i = 0; !stop.IsCancellationRequested; i++)
            {
                try
                {
                    var invoice = client.Invoice($"{caller}-{i}");
                    await invoice.Issue();
                    Assert.True(await invoice.Pay(payments.Url.TrimEnd('/')));
                    Interlocked.Increment(ref paid);
                }
                catch (Exception e)
                {
                    failures.Enqueue(e);
                    return;
                }
            }
        }

        Task PaidAsync(int more)
        {
            var goal = paid + more;
            return cluster.EventuallyAsync(
                () => Task.FromResult(Volatile.Read(ref paid) >= goal || !failures.IsEmpty ? null : $"only {paid} invoices of {goal}"));
        }
    }
}
