using ActorCluster.Client.Backups;
using ActorCluster.Sql.Tests.Fixture;
using Google.Protobuf.WellKnownTypes;
using static ActorCluster.Sql.Tests.Erasures.ErasureSteps;
using static ActorCluster.Sql.Tests.Erasures.Markers;

namespace ActorCluster.Sql.Tests.Erasures;

/// <summary>No reader of a backup brings erased data back.</summary>
[Collection(TestServers.Name)]
public sealed class ErasureBackupTests(TestServers servers)
{
    [Fact]
    public async Task A_restore_does_not_bring_back_a_subscription_to_a_large_topic()
    {
        var archive = servers.NewFolder();
        await using var cluster = await StartAsync(1, options => options.BackupTo = archive);
        await using var client = await cluster.ConnectAsync();
        await SubscribeToLargeTopicAsync(client);
        await client.SubscribeAsync("large", client.Person(Bob), Soon);
        await client.Person("other").Write(OtherMarker);
        await Shop.BackedUpAsync(client, archive);
        var before = TimeProvider.System.GetUtcNow();
        foreach (var person in new[] { Ann, Bob }) await client.Repair.EraseAsync(new() { Identity = person, Kinds = { "person" } }, Soon);
        await Shop.BackedUpAsync(client, archive);

        await ExpectRestoreAsync(new BackupFolder(archive), before, async restored =>
        {
            Assert.DoesNotContain((await restored.GetSubscribersAsync("large", Soon)).Grains, grain => grain.Identity is Ann or Bob);
            await restored.SubscribeAsync("large", restored.Person(Bob), Soon);
            await restored.PublishAsync("large", new StringValue { Value = "hello" }, Soon);
            await UntilAsync(() => restored.Repair.InspectAsync("person", Bob, Soon), bob => bob.Version > 0);
            await UntilAsync(() => restored.Repair.InspectAsync("topic", "large", Soon), topic => topic.PendingSends.Count == 0);
            Assert.Equal(0ul, (await restored.Repair.InspectAsync("person", Ann, Soon)).Version);
            Assert.Equal(1_001u, (await restored.GetSubscribersAsync("large", Soon)).Count);
        });
    }

    [Fact]
    public async Task A_lost_or_damaged_file_of_erasures_fails_every_reader_of_an_earlier_point()
    {
        var archive = servers.NewFolder();
        await using var cluster = await StartAsync(1, options => options.BackupTo = archive);
        await using var client = await cluster.ConnectAsync();
        await client.Person(Ann).Write(Marker);
        await Shop.BackedUpAsync(client, archive);
        var before = TimeProvider.System.GetUtcNow();
        foreach (var identity in new[] { Ann, Bob })
        {
            await client.Repair.EraseAsync(new() { Identity = identity, Kinds = { "person" } }, Soon);
            await Shop.BackedUpAsync(client, archive);
        }

        await using var empty = await StartAsync(1, _ => { });
        var mirror = (await servers.CreateEachAsync())[0];
        string[][] commands =
        [
            ["backup", "verify", archive], ["backup", "verify", archive, "--at", $"{before:O}"],
            ["--seeds", empty.Addresses[0], "backup", "restore", archive, "--at", $"{before:O}"],
            ["--seeds", cluster.Addresses[0], "grain", "restore", "person", "--all", "--deleted", "--at", $"{before:O}"],
            ["mirror", archive, "--to", mirror.To, "--at", $"{before:O}"],
        ];
        var files = Directory.GetFiles(archive, "erasures-*");
        Assert.Equal(2, files.Length);
        foreach (var file in files)
        {
            var intact = await File.ReadAllBytesAsync(file);
            foreach (var content in new[] { null, [], intact[1..], await File.ReadAllBytesAsync(files.Single(other => other != file)) })
            {
                if (content is null) File.Delete(file);
                else await File.WriteAllBytesAsync(file, content);
                foreach (var command in commands)
                {
                    var (code, output) = await Commands.RunAsync(command);
                    Assert.True(code != 0 && output.Contains(Path.GetFileName(file), StringComparison.Ordinal), $"{command[^3]}: {output}");
                }

                await mirror.CopyAsync(archive);
            }

            await File.WriteAllBytesAsync(file, intact);
        }

        foreach (var command in commands) await Commands.SucceedsAsync(command);
    }
}
