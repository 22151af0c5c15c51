using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Testing.Soak;
using ActorCluster.Workflows;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>Uses keyed calls, workflows, reminders, topics and deletions at a fixed rate. The data that stays alive is constant.</summary>
sealed class TabLoad(ActorClusterClient client)
{
    const int KeyedCallsPerRound = 10, OpenTabs = 600;

    static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);
    static readonly Round Event = new(new string('x', 1_000));

    int _rounds;

    public ConcurrentQueue<string> Failures { get; } = [];

    public int Calls => _rounds * (KeyedCallsPerRound + 7);

    public async Task RunAsync(CancellationToken stop)
    {
        await client.SubscribeAsync("bar", client.Tab("subscriber"), CancellationToken.None);
        using var timer = new PeriodicTimer(Period);
        List<Task> running = [];
        while (!stop.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            running.RemoveAll(task => task.IsCompletedSuccessfully);
            running.AddRange(CallsOf(_rounds++).Select(CountFailureAsync));
        }

        await Task.WhenAll(running);
    }

    /// <summary>Returns what differs from one effect for each call, or null.</summary>
    public async Task<string?> ProblemAsync()
    {
        (string Tab, int Orders)[] expected =
            [("keyed", _rounds * KeyedCallsPerRound), ("billed", _rounds), ("subscriber", _rounds), ("key", _rounds)];
        foreach (var (tab, orders) in expected)
        {
            if ((await client.Tab(tab).Describe()).Orders is var actual && actual != orders) return $"{tab} has {actual} orders instead of {orders}";
        }

        for (var round = 0; round < _rounds; round += 7)
        {
            if ((await client.Tab($"reminded {round}").Describe()).Bytes > 0) return $"the reminder of round {round} has not deleted its grain";
        }

        return null;
    }

    IEnumerable<Task> CallsOf(int round) =>
    [
        .. Enumerable.Range(0, KeyedCallsPerRound).Select(call => client.Once($"{round}-{call}").Tab("keyed").Order()),
        client.Tab($"reminded {round}").Open(closeAfter: TimeSpan.FromMinutes(1)),
        client.Tab($"deleted {round}").Open(closeAfter: null),
        client.Tab($"deleted {round - OpenTabs}").Close(),
        client.PublishAsync("bar", Event),
        client.PublishAsync(TabGrain.Rounds, "key", Event),
        BillAsync(round),
    ];

    async Task BillAsync(int round)
    {
        var bill = client.Workflow<Bill>($"bill {round}");
        await bill.StartAsync("billed");
        Assert.Equal(5_000, await bill.GetResultAsync());
    }

    async Task CountFailureAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (RequestFailedException e)
        {
            Failures.Enqueue($"{DateTime.UtcNow:T} {e.Message}");
        }
    }
}
