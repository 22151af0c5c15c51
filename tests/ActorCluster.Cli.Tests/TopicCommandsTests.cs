using System.Text.Json;
using ActorCluster.Protocol.Grains;
using ActorCluster.Web.Admin;
using Spectre.Console;

namespace ActorCluster.Cli.Tests;

public sealed class TopicCommandsTests
{
    [Fact]
    public async Task An_operator_sees_a_parked_key_and_retries_skips_and_rewinds()
    {
        using var metrics = new PrometheusMetrics();
        await using var cluster = await new ClusterBuilder().Kinds(kinds => kinds.Add<PickyGrain>(PickyGrain.KindName))
            .Options(options => options.DeadLetterAfter = TimeSpan.FromMilliseconds(50)).StartAsync();
        var grains = cluster.Nodes[0].Grains;
        await PickyGrain.ParkAsync(grains);

        Assert.Equal("amounts", (await RunAsync(ActorCtl.Done, "list")).Trim());
        Assert.Matches("Kind picky: lag 2, parked keys 1.*\n  ann at position 1: .*is negative", await RunAsync(ActorCtl.Done, "show", "amounts"));
        Assert.Equal(1, JsonElement.Parse(await RunAsync(ActorCtl.Done, "show", "amounts", "--json")).GetProperty("parked").GetArrayLength());
        Assert.Matches("topics_lag.*topic=\"amounts\".* 2\n", metrics.Write());
        Assert.Matches("topics_parked_keys.*kind=\"picky\".* 1\n", metrics.Write());
        await UntilAsync(() => cluster.Nodes[0].Warnings.Any(warning => warning.Contains("topic 'amounts'", StringComparison.Ordinal)));

        await grains.PublishAsync("news:today", new CounterAdd());
        await grains.PublishAsync("news:today", new CounterAdd());
        Assert.Contains("0 subscriber(s) and retains the events at positions 1 to 2", await RunAsync(ActorCtl.Done, "show", "news:today"));
        Assert.Equal(2, JsonElement.Parse(await RunAsync(ActorCtl.Done, "show", "news:today", "--json")).GetProperty("lastPosition").GetInt32());
        Assert.Contains("no topic or keyed topic named 'olds'", await RunAsync(ActorCtl.Failed, "show", "olds"));

        Assert.Contains("earlier effects may repeat", await RunAsync(ActorCtl.Done, "retry", "amounts", "picky", "ann"));
        await PickyGrain.UntilParkedAsync(grains);
        Assert.Contains("parked at position 1", await RunAsync(ActorCtl.Failed, "skip", "amounts", "picky", "ann", "2"));
        await RunAsync(ActorCtl.Done, "skip", "amounts", "picky", "ann", "1");
        await UntilAsync(async () => (await grains.CallAsync<CounterValue>("picky", "ann", new CounterGet())).Value == 5);

        foreach (var time in (string[])["01/02/2020", "10:00"])
            Assert.Contains($"--from '{time}' is ambiguous", await RunAsync(ActorCtl.Failed, "rewind", "amounts", "picky", "--from", time));
        await RunAsync(ActorCtl.Done, "rewind", "amounts", "picky", "--from", "2020-01-01T00:00:00Z");
        await PickyGrain.UntilParkedAsync(grains);
        Assert.Contains("still handles", await RunAsync(ActorCtl.Failed, "remove", "amounts", "picky"));

        await RunAsync(ActorCtl.Done, "rewind", "amounts", "picky", "--from", "2020-01-01 00:00 UTC");
        await using var client = await cluster.ConnectAsync();
        var log = await UntilAsync(() => client.Access.AuditAsync(), entries => entries.Count >= 7);
        Assert.Equal(
            [
                ("retry key 'ann' in topic 'amounts' for kind 'picky'", ""),
                ("skip event 2 of key 'ann' in topic 'amounts' for kind 'picky'", "Refused"),
                ("skip event 1 of key 'ann' in topic 'amounts' for kind 'picky'", ""),
                ("rewind topic 'amounts' for kind 'picky' to 2020-01-01T00:00:00.000Z", ""),
                ("remove the subscription of kind 'picky' from topic 'amounts'", ""), // Shard 0 has no events, and so nothing to remove.
                ("remove the subscription of kind 'picky' from topic 'amounts'", "Refused in a shard"),
                ("rewind topic 'amounts' for kind 'picky' to 2020-01-01T00:00:00.000Z", ""),
            ],
            log.Select(entry => (entry.What, entry.Outcome)));

        foreach (var time in (string[])["2020-01-01", "2020-01-01 00:00", "Jan 1 2020"])
        {
            var midnight = new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Local).ToUniversalTime();
            Assert.Contains($"local time: {midnight:s}", await RunAsync(ActorCtl.Done, "rewind", "amounts", "picky", "--from", time));
        }

        var feed = new KeyedTopic("feed") { Shards = 2 };
        await (await TopicSource.OpenAsync(grains, feed, "broker", "first")).PublishAsync([(7, new KeyedEvent("ann", new CounterAdd()))]);
        Assert.Contains("no source named 'brokr'", await RunAsync(ActorCtl.Failed, "seek", "feed", "brokr", "3"));
        Assert.Contains("--generation 0", await RunAsync(ActorCtl.Failed, "seek", "feed", "broker", "3"));
        Assert.Contains("--generation 0", await RunAsync(ActorCtl.Failed, "seek", "feed", "broker", "3", "--generation", "1"));
        Assert.Contains("from 8 to 3", await RunAsync(ActorCtl.Done, "seek", "feed", "broker", "3", "--incarnation", "second"));
        Assert.Equal(3ul, (await TopicSource.OpenAsync(grains, feed, "broker", "second")).NextOffset);
        await UntilAsync(
            () => client.Access.AuditAsync(),
            entries => entries.Any(entry => entry.What == "move source 'broker' of topic 'feed' to offset 3, as generation 1"));

        async Task<string> RunAsync(int expectedCode, params string[] args)
        {
            using var output = new StringWriter();
            var ctl = new ActorCtl(output, output, AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output) }), _ => null);
            var code = await ctl.RunAsync(["--node", cluster.Addresses[0], "topics", .. args], Soon);
            Assert.True(code == expectedCode, output.ToString());
            return output.ToString();
        }
    }
}
