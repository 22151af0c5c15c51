using System.Globalization;
using System.Text.Json;
using ActorCluster;
using ActorCluster.Client;
using NATS.Client.JetStream.Models;

namespace Ingestion;

/// <summary>Lets the broker drop and renumber messages. Each time, ingestion must stop, and then continue with the command that it names.</summary>
sealed class BrokerFaultScenario(Processes processes)
{
    const string Meter = "m0";
    const string Stream = JetStreamReader.Stream;
    const string QuickParking = "--ActorCluster:DeadLetterAfter=1s";

    /// <summary>The number of readings that must arrive. A message that is meant to be lost has no number.</summary>
    int _readings;

    ChildProcess Node => processes.Nodes[0];

    public async Task<bool> RunAsync()
    {
        await processes.StartBrokerAsync();
        await ProduceExpiredAsync();
        await using var client = await processes.StartNodesAsync(QuickParking);
        await ProduceAsync(2);
        await IngestedAsync(client, "Began with the oldest retained message");

        await SendOversizedMessagesAsync(client);
        await LoseTailAsync(client, isNodeDown: true, reused: 8);
        await LoseTailAsync(client, isNodeDown: false, reused: 2);
        await LoseTailAsync(client, isNodeDown: true, reused: 2, expired: 5);
        await DropMessagesAsync(client);

        await processes.JetStream.DeleteStreamAsync(Stream, processes.Timeout);
        await processes.CreateStreamAsync();
        await ProduceAsync(2);
        await FollowWarningAsync(client, "was recreated");

        var meter = await client.Meter(Meter).Get();
        Console.WriteLine($"Applied {meter.Readings} of {_readings} readings; {meter.OutOfOrder} were out of order.");
        return meter.Readings == _readings && meter.OutOfOrder == 0;
    }

    async Task SendOversizedMessagesAsync(ActorClusterClient client)
    {
        await SendAsync("large", new string('x', 70_000));
        await SendAsync("escaped", new string('\u0001', 20_000));
        await SendAsync(new string('k', 600), "{}");
        await ProduceAsync(1);
        string[] keys = ["escaped", MeterMessage.InvalidSubjectKey, "large"];
        await processes.UntilAsync(async () => (await new TopicOperations(client).GetStatusAsync(MeterMessage.Topic.Name, processes.Timeout))
            .Parked.Select(parked => parked.Key).Order(StringComparer.Ordinal).SequenceEqual(keys, StringComparer.Ordinal));
        await IngestedAsync(client, "Oversized messages parked only their own keys");
    }

    /// <summary>Returns the broker's files to an earlier state, as a power failure does to writes that were not synced.</summary>
    async Task LoseTailAsync(ActorClusterClient client, bool isNodeDown, int reused, int expired = 0)
    {
        var (store, synced) = (processes.PathOf("nats"), processes.PathOf("synced"));
        await processes.Broker.StopAsync(processes.Timeout);
        foreach (var file in Directory.GetFiles(store, "*", SearchOption.AllDirectories))
        {
            var copy = new FileInfo(Path.Combine(synced, Path.GetRelativePath(store, file)));
            copy.Directory?.Create();
            File.Copy(file, copy.FullName);
        }

        processes.Broker.Start();
        await ProduceAsync(5);
        await IngestedAsync(client, "Ingested five messages that the broker will lose");

        if (isNodeDown) await Node.KillAsync();
        await processes.Broker.KillAsync();
        Directory.Delete(store, recursive: true);
        Directory.Move(synced, store);
        processes.Broker.Start();
        for (var i = 0; i < expired; i++) await ProduceExpiredAsync();
        await ProduceAsync(reused);
        if (isNodeDown) Node.Start(QuickParking);
        await FollowWarningAsync(client, expired == 0 ? "has lost its messages" : "may have lost");
    }

    async Task DropMessagesAsync(ActorClusterClient client)
    {
        await Node.KillAsync();
        await ProduceExpiredAsync();
        await ProduceAsync(2);
        await SendAsync(Meter, "deleted");
        var stream = await processes.JetStream.GetStreamAsync(Stream, cancellationToken: processes.Timeout);
        await stream.DeleteMessageAsync(new StreamMsgDeleteRequest { Seq = (ulong)stream.Info.State.LastSeq }, processes.Timeout);
        await ProduceAsync(2);
        Node.Start(QuickParking);

        await SeekAsync(client, "expired or were deleted");
        await processes.UntilAsync(async () => (await client.Meter(Meter).Get()).Readings == _readings - 2);
        await FollowWarningAsync(client, $"Messages {stream.Info.State.LastSeq} to {stream.Info.State.LastSeq} expired or were deleted");
    }

    async Task FollowWarningAsync(ActorClusterClient client, string problem)
    {
        var warning = await SeekAsync(client, problem);
        await IngestedAsync(client, $"Followed the warning \"{warning}\"");
        await processes.UntilAsync(async () => await WarningAsync(client) is null);
    }

    /// <summary>Waits for a warning, and does what its command does.</summary>
    async Task<string> SeekAsync(ActorClusterClient client, string problem)
    {
        var warning = "";
        await processes.UntilAsync(async () => (warning = await WarningAsync(client) ?? "").Contains(problem, StringComparison.Ordinal));
        var words = warning.Split("actorctl topics seek ")[1].Split(' ');
        var offset = ulong.Parse(words[2], CultureInfo.InvariantCulture);
        var incarnation = words is [.., "--incarnation", var named] ? named : null;
        uint? generation = words is [.., "--generation", var number] ? uint.Parse(number, CultureInfo.InvariantCulture) : null;
        await new TopicOperations(client).SeekAsync(words[0], words[1], offset, incarnation, generation, processes.Timeout);
        return warning;
    }

    async Task<string?> WarningAsync(ActorClusterClient client) => (await client.Admin.VitalsAsync(ct: processes.Timeout)).Warnings
        .FirstOrDefault(warning => warning.Condition == "ingestion_stopped")?.Text;

    async Task IngestedAsync(ActorClusterClient client, string what)
    {
        await processes.UntilAsync(async () => (await client.Meter(Meter).Get()).Readings >= _readings);
        Console.WriteLine($"{what}.");
    }

    async Task ProduceExpiredAsync()
    {
        await SendAsync(Meter, "expired");
        await processes.JetStream.PurgeStreamAsync(Stream, new StreamPurgeRequest(), processes.Timeout);
    }

    async Task ProduceAsync(int count)
    {
        for (var i = 0; i < count; i++) await SendAsync(Meter, JsonSerializer.Serialize(new Reading(++_readings, Watts: 1)));
    }

    Task SendAsync(string meter, string json) => processes.ProduceAsync(meter, json, id: $"{Guid.NewGuid()}");
}
