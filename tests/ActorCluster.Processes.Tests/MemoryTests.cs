using System.Net;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Simulation.Histories;

namespace ActorCluster.Processes.Tests;

/// <summary>Nodes with little memory reject what does not fit and keep running (guarantee G9).</summary>
public sealed class MemoryTests
{
    const int ValueBytes = 1024 * 1024;
    const long HeapBytes = 256L * 1024 * 1024;
    const int Writers = 24;

    [Fact]
    public async Task Nodes_with_a_small_heap_reject_what_does_not_fit_and_survive()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions: 16) { SnapshotEntries = 10_000, HeapBytes = HeapBytes }.StartAsync();
        var (stored, unsure) = await FillAsync(cluster, "a");
        Assert.True(stored.Count > 10, $"only {stored.Count} MiB were taken");
        await ReadAsync(cluster, stored);

        await cluster.EventuallyAsync(async () =>
        {
            foreach (var key in stored[..^5].Concat(unsure))
                if (await cluster.Nodes[0].Http.DeleteAsync(key) is { IsOk: false } refused) return $"DELETE {key}: {refused}";
            return null;
        });
        var (more, _) = await FillAsync(cluster, "b");
        Assert.True(more.Count > 10, $"only {more.Count} MiB were taken after as many were deleted");

        foreach (var node in cluster.Nodes.Take(PartitionCountsAttribute.AllForms ? cluster.Nodes.Count : 1))
        {
            cluster.Kill(node);
            await cluster.RestartAsync(node);
            await ReadAsync(cluster, more);
        }
    }

    /// <summary>
    /// Writes values concurrently to all nodes until the stored state is reported full. Returns the keys that were stored and those whose outcome is
    /// unknown.
    /// </summary>
    static async Task<(List<string> Stored, List<string> Unsure)> FillAsync(ProcessCluster cluster, string prefix)
    {
        var (stored, unsure) = (new List<string>(), new List<string>());
        var next = 0;
        var isFull = false;
        var value = new byte[ValueBytes];
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(async writer =>
        {
            while (!Volatile.Read(ref isFull))
            {
                var key = $"{prefix}{Interlocked.Increment(ref next)}";
                var response = await cluster.Nodes[writer % cluster.Nodes.Count].Http.PutAsync(key, new ByteArrayContent(value), deadlineMs: 30_000);
                foreach (var node in cluster.Nodes)
                    Assert.True(node.IsRunning, $"{node.Name} exited unexpectedly after {stored.Count} MiB:\n{node.Log()}");
                if (response.IsOk || response.Outcome == OperationOutcome.Unknown)
                {
                    lock (stored) (response.IsOk ? stored : unsure).Add(key);
                }

                if (response.Code != "Overloaded") continue; // a slow machine may cause timeouts
                Assert.True(response.Status == HttpStatusCode.ServiceUnavailable || response.Outcome == OperationOutcome.Unknown, $"{response}");
                if (response.Message.Contains("stored state", StringComparison.Ordinal)) Volatile.Write(ref isFull, true);
                else await Task.Delay(100); // a client backs off while the node is busy
            }
        }));
        return (stored, unsure);
    }

    static async Task ReadAsync(ProcessCluster cluster, List<string> keys)
    {
        foreach (var node in cluster.Nodes)
        {
            await cluster.EventuallyAsync(async () =>
            {
                foreach (var key in keys.Where((_, i) => i % 10 == 0))
                {
                    var response = await node.Http.GetAsync(key);
                    if (response is not { IsOk: true, Body.Length: ValueBytes }) return $"GET {key} through {node.Name}: {response}";
                }

                return null;
            });
        }
    }
}
