using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Compatibility.Tests.Fixture;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Testing.Commands;
using IndexedApplication;
using Xunit.Abstractions;

namespace ActorCluster.Compatibility.Tests;

/// <summary>Compares what an index finds with what the grains return, on real processes.</summary>
[Collection(nameof(ApplicationCluster))]
public sealed class IndexTests(ITestOutputHelper output) : IDisposable
{
    const int Orders = 8000;
    const string Indexed = "--Indexed=true";

    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-indexes-").FullName;
    long _writes;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [LongFact("ROLLOUTS")]
    public async Task An_index_that_is_added_later_agrees_with_the_states_after_kills_splits_merges_and_a_restore()
    {
        var application = await Checkout.Current.BuildAsync("IndexedApplication", _directory);
        var backup = new BackupFolder(Path.Combine(_directory, "backup"));
        OrderState[] states;
        await using (var cluster = new ApplicationCluster(Path.Combine(_directory, "first"), output, "--ActorCluster:GrainsOn=Disk"))
        {
            await cluster.StartAsync(application);
            await ForEachOrderAsync(order => WriteAsync(cluster.Client, order));
            for (var round = 0; round < 2 * ApplicationCluster.Size; round++)
            {
                var faults = InjectFaultsAsync(cluster, application, round);
                await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => WriteUntilAsync(cluster.Client, faults)).Append(faults));
                await VerifyAsync(cluster.Client);
            }

            states = await VerifyAsync(cluster.Client);
            await cluster.Client.Backups.TakeAsync(backup);
        }

        await using var restored = new ApplicationCluster(Path.Combine(_directory, "second"), output, Indexed, "--ActorCluster:GrainsOn=Memory");
        await restored.StartAsync(application);
        await restored.Client.Backups.RestoreAsync(backup);
        Assert.Equal(states, await VerifyAsync(restored.Client));
    }

    /// <summary>Kills a node during a split or a merge. It returns with the index, so the first rounds have nodes with and without it.</summary>
    static async Task InjectFaultsAsync(ApplicationCluster cluster, string application, int round)
    {
        var (splits, before) = (round % 2 == 0, (await cluster.Admin.PartitionsAsync()).Partitions_.Count);
        await Eventually.HoldsAsync(ApplicationCluster.Timeout, () => FailureOfAsync(
            cluster.Admin.ChangePartitionAsync(splits ? new ChangePartition { SplitAt = 0 } : new ChangePartition { MergeNext = true })));
        await cluster.KillAsync(round % ApplicationCluster.Size);
        await cluster.RestartAsync(round % ApplicationCluster.Size, application, Indexed);
        await Eventually.HoldsAsync(ApplicationCluster.Timeout, async () =>
            (await cluster.Admin.PartitionsAsync()).Partitions_.Count == before + (splits ? 1 : -1) ? null : "the partitions have not changed");
    }

    async Task<OrderState[]> VerifyAsync(ActorClusterClient client)
    {
        await Eventually.HoldsAsync(ApplicationCluster.Timeout, async () =>
            await client.ListGrains("order").GetIndexesAsync() is [{ Phase: GrainIndexPhase.Ready }] ? null : "the index is not ready");
        var states = new OrderState[Orders];
        await ForEachOrderAsync(async order => states[order] = await client.Order(IdentityOf(order)).Get());
        var sorted = Enumerable.Range(0, Orders).Where(i => states[i].Status != OrderStatus.Missing).OrderBy(i => (states[i].Status, states[i].Due));
        var (orders, now) = (client.Query<OrderState>("order"), DateTimeOffset.UnixEpoch.AddDays(500));
        Assert.Equal(sorted.Select(IdentityOf), await orders.OrderBy(o => o.Status).ThenBy(o => o.Due).Select(o => o.Identity).ToListAsync());
        Assert.Equal(
            states.Count(o => o.Status == OrderStatus.Open && o.Due < now),
            await orders.Where(o => o.Status == OrderStatus.Open && o.Due < now).CountAsync());
        output.WriteLine($"{sorted.Count()} entries agree with the states after {Interlocked.Read(ref _writes)} writes");
        return states;
    }

    async Task WriteUntilAsync(ActorClusterClient client, Task end)
    {
        while (!end.IsCompleted) await WriteAsync(client, Random.Shared.Next(Orders));
    }

    Task WriteAsync(ActorClusterClient client, int number)
    {
        var (order, random) = (client.Order(IdentityOf(number)), Random.Shared);
        return Interlocked.Increment(ref _writes) % 10 == 0
            ? order.Remove()
            : order.Set(new OrderState { Status = (OrderStatus)random.Next(1, 3), Due = DateTimeOffset.UnixEpoch.AddDays(random.Next(1000)) });
    }

    static async Task<string?> FailureOfAsync(Task request) => (await Record.ExceptionAsync(() => request))?.Message;

    static string IdentityOf(int order) => $"{order:D5}";

    static Task ForEachOrderAsync(Func<int, Task> call) =>
        Parallel.ForAsync(0, Orders, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (order, _) => await call(order));
}
