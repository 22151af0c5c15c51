using Microsoft.Extensions.Hosting;
using Proto;
using Proto.Cluster;
using Proto.Cluster.PubSub;

namespace ActorCluster.Testing.Fleet;

/// <summary>Keeps some actors busy, and runs the rounds that the test requests. The other actors get no message between rounds.</summary>
public sealed class Driver(ClusterNode node, Journal journal, bool hasRoutes, bool isDurable) : BackgroundService
{
    public const string ActorName = "driver";

    const int Actors = 30, Busy = 6;

    public static string[] Topics { get; } = ["north", "east", "south", "west", "center", "harbor"];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await node.Joined.WaitAsync(stoppingToken);
        var subscriber = node.System.Root.Spawn(Props.FromFunc(context =>
        {
            if (context.Message is Work published) journal.Add(published, $" to {node.Name}");
            return Task.CompletedTask;
        }));
        foreach (var topic in Topics)
        {
            await node.Cluster.Subscribe(topic, subscriber, stoppingToken);
            await node.Cluster.Subscribe(topic, "main", Recorder.Board, stoppingToken);
        }

        node.System.Root.SpawnNamed(Props.FromFunc(RespondAsync), ActorName);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            // These requests may fail during a fault.
            var publication = node.Cluster.Publisher().Publish(Topics[0], new Work(), stoppingToken);
            var load = Task.WhenAll(Enumerable.Range(0, Busy).Select(i => MoveAsync($"{i}", new Work())).Append(publication));
            await load.WaitAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task RespondAsync(IContext context)
    {
        if (context.Message is ReadJournal read) context.Respond(new JournalEntries { Entries = { journal.Of(read.Round) } });
        if (context.Message is Round round) context.Respond(await RunAsync(round.Name));
    }

    async Task<RoundResult> RunAsync(string round)
    {
        var result = new RoundResult();
        var identities = Enumerable.Range(0, Actors).Select(i => $"{i}").ToList();
        await TryAllAsync("vehicle", identities, result.Sent, MoveAsync);
        await TryAllAsync("sensor", identities, result.Sent, async (identity, work) =>
            node.System.Root.Send((await node.Cluster.GetAsync($"{node.Name}-{identity}", Sensor.Kind, CancellationToken.None))!, work));
        await TryAllAsync("route", hasRoutes ? identities : [], result.Sent, (identity, work) =>
            node.Cluster.RequestAsync<Done>(identity, Recorder.Route, work, CancellationTokens.FromSeconds(30)));
        await TryAllAsync("topic", Topics, result.Published, (topic, work) => node.Cluster.Publisher().Publish(topic, work));
        return result;

        Task TryAllAsync(string kind, IEnumerable<string> targets, ICollection<string> ids, Func<string, Work, Task> send) =>
            Task.WhenAll(targets.Select(async target =>
            {
                var work = new Work { Id = $"{round}/{node.Name}/{kind}/{target}" };
                var sending = send(target, work);
                await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                lock (result)
                {
                    if (sending.IsCompletedSuccessfully) ids.Add(work.Id);
                    else result.Failures.Add($"{work.Id}: {sending.Exception?.InnerException?.Message}");
                }
            }));
    }

    /// <summary>Before the conversion, this does what the client that Proto.Cluster generates does.</summary>
    async Task MoveAsync(string identity, Work work)
    {
        var done = isDurable
            ? await node.Grains.Vehicle(identity, DurableVehicle.Name).MoveAsync(work)
            : await node.Cluster.RequestAsync<object>(
                identity, DurableVehicle.Name, new GrainRequestMessage(0, work), CancellationTokens.FromSeconds(30)) switch
            {
                GrainResponseMessage { ResponseMessage: Done reply } => reply,
                var other => throw new NotSupportedException($"Unknown response {other}"),
            };
        for (var i = 0; i < done.Stored; i++) journal.Add(work);
    }
}
