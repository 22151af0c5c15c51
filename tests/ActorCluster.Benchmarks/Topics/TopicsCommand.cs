using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;

namespace ActorCluster.Benchmarks.Topics;

/// <summary>The <c>topics</c> command. An event counts when its grain has applied it.</summary>
static class TopicsCommand
{
    public static Command Make(BenchmarkPlace place)
    {
        var (timing, shared) = (new ScheduleOptions(), new SharedOptions());
        var command = new Command("topics", "Measures the events of a keyed topic next to direct durable calls, for 1,000 grains and for one.");
        timing.AddTo(command);
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var schedule = timing.Read(parsed);
            var conditions = Conditions.Of(place.Root);
            await using var system = new ActorClusterShapes(directory);
            await system.StartAsync(ct);
            await system.Client.PublishAsync(TotalGrain.Topic, "first", new Added(0), ct);
            string[][] rows =
            [
                .. await RowsAsync(system, 1_000, schedule, progress, ct),
                .. await RowsAsync(system, 1, schedule, progress, ct),
            ];
            return [new Report([conditions.Text, schedule.Text], ["grains", "load", "applied per second", "ratio"], rows)];
        }, ct));
        return command;
    }

    static async Task<string[][]> RowsAsync(ActorClusterShapes system, int grains, Schedule schedule, Action<string> progress, CancellationToken ct)
    {
        var topic = new TopicLoads(system.Client, grains, ct);
        CallLoad[] loads =
        [
            topic.DirectCalls($"direct calls, {TopicLoads.Callers} callers"),
            topic.SingleEvents($"single events, {TopicLoads.Callers} publishers"),
            topic.Batches($"batches of {TopicLoads.BatchSize}, {TopicLoads.BatchPublishers} publishers"),
        ];
        var meter = new CallMeter($"{grains} grains", system.UsageAsync, schedule with { WarmUp = schedule.WarmUp / 2 }, progress);
        var costs = await meter.MeasureAsync(loads, ct);
        return [.. loads.Zip(costs, (load, cost) => RowOf(load, cost.PerSecond))];

        string[] RowOf(CallLoad load, double rate) => [Cells.Number(grains), load.Name, Cells.Number(rate), Cells.Ratio(rate / costs[0].PerSecond)];
    }

    public static async Task DrainAsync(IGrainCaller client, KeyedTopic topic, CancellationToken ct)
    {
        var topics = new TopicOperations(client);
        while ((await topics.GetStatusAsync(topic.Name, ct)).Subscriptions.Any(s => s.Kind != StalledGrain.KindName && s.Lag > 0))
            await Task.Delay(10, ct);
    }
}
