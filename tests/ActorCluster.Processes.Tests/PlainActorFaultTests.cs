using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Fleet;
using Proto;
using Proto.Cluster.PubSub;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Plain virtual actors and pub/sub through pauses, kills, passivation and deployments that add, convert and remove kinds.</summary>
public sealed class PlainActorFaultTests(ITestOutputHelper output)
{
    const int Nodes = 3, LastVersion = 4;

    /// <summary>The promise begins this long after a fault.</summary>
    static readonly TimeSpan Recovery = TimeSpan.FromSeconds(10);

    readonly Journal _ofClient = new();

    enum Fault { Deploy, Kill, ShortPause, LongPause }

    [Fact]
    public async Task After_each_fault_every_message_arrives_and_no_request_runs_twice()
    {
        var seed = Sweep.Setting("TEST_SEED", 1);
        var random = new Random(seed);
        using var cluster =
            await new ProcessClusterBuilder(Partitions: 12, "--fleet", "1") { Program = typeof(Driver).Assembly.Location }.StartAsync();
        await using var client = await cluster.ConnectAsync();
        var subscriber = client.System.Root.Spawn(Props.FromFunc(context =>
        {
            if (context.Message is Work published) _ofClient.Add(published, " to client");
            return Task.CompletedTask;
        }));
        foreach (var topic in Driver.Topics) await client.Cluster.Subscribe(topic, subscriber, Soon);
        await CheckAsync(cluster, client, "start");

        // The first deployment leaves the other nodes with actors of its partitions, which their pause then takes from that leader.
        List<(Fault Fault, int Node)> plan = [(Fault.Deploy, 0), (Fault.LongPause, 1)];
        if (Sweep.IsLarge) plan.AddRange(LargePlan(random));
        var deployments = 0;
        foreach (var (step, (fault, number)) in plan.Index())
        {
            var node = cluster.Nodes[fault == Fault.Deploy ? deployments % Nodes : number];
            output.WriteLine($"Seed {seed}, step {step}: {fault} of {node.Name}");
            if (fault is Fault.ShortPause or Fault.LongPause) await PauseAsync(node, TimeSpan.FromSeconds(fault == Fault.LongPause ? 7 : 4));
            else await RestartAsync(cluster, node, fault == Fault.Deploy ? 2 + (deployments++ / Nodes) : null);
            await Task.Delay(Recovery);
            await CheckAsync(cluster, client, $"{step}-{fault}");
        }
    }

    static (Fault, int)[] LargePlan(Random random)
    {
        var others = Enum.GetValues<Fault>().Where(fault => fault != Fault.Deploy).SelectMany(fault => Enumerable.Repeat(fault, 3));
        var faults = Enumerable.Repeat(Fault.Deploy, ((LastVersion - 1) * Nodes) - 1).Concat(others).ToArray();
        random.Shuffle(faults);
        return Array.ConvertAll(faults, fault => (fault, random.Next(Nodes)));
    }

    static async Task PauseAsync(NodeProcess node, TimeSpan time)
    {
        node.Pause();
        await Task.Delay(time);
        node.Resume();
    }

    /// <summary>Deploys a version, or kills the node if there is none.</summary>
    static async Task RestartAsync(ProcessCluster cluster, NodeProcess node, int? version)
    {
        if (version is null) cluster.Kill(node);
        else Assert.Equal(0, await cluster.StopAsync(node));
        if (version is not null) node.Move(node.Settings with { More = ["--fleet", $"{version}"] });

        // The others take over its partitions and their actors meanwhile.
        await Task.WhenAll(cluster.Running.Select(cluster.HealthyAsync));
        await cluster.RestartAsync(node);
    }

    static Task<T> AskAsync<T>(ActorClusterClient client, NodeProcess node, object message) =>
        client.System.Root.RequestAsync<T>(PID.FromAddress(node.Settings.Address, Driver.ActorName), message, Soon);

    async Task CheckAsync(ProcessCluster cluster, ActorClusterClient client, string round)
    {
        // A driver responds once its subscriptions exist.
        await UntilAsync(async () =>
        {
            Task reading = ReadAsync();
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return reading.IsCompletedSuccessfully;
        });
        var results = await Task.WhenAll(cluster.Nodes.Select(node => AskAsync<RoundResult>(client, node, new Round { Name = round })));
        Assert.Empty(results.SelectMany(result => result.Failures));

        string[] subscribers = [.. cluster.Nodes.Select(node => node.Name), "client", Recorder.Board];
        var published = from result in results from id in result.Published from subscriber in subscribers select $"{id} to {subscriber}";
        var expected = results.SelectMany(result => result.Sent).Concat(published).ToList();
        List<string> entries = [];
        await cluster.EventuallyAsync(
            async () => expected.Except(entries = await ReadAsync()).ToList() is [_, ..] lost ? $"lost: {string.Join(", ", lost)}" : null,
            within: TimeSpan.FromSeconds(30));
        Assert.Empty(entries.CountBy(entry => entry).Where(count => count.Value > 1).Select(count => count.Key));

        async Task<List<string>> ReadAsync()
        {
            var journals = await Task.WhenAll(
                cluster.Nodes.Select(node => AskAsync<JournalEntries>(client, node, new ReadJournal { Round = round })));
            return [.. journals.SelectMany(journal => journal.Entries), .. _ofClient.Of(round)];
        }
    }
}
