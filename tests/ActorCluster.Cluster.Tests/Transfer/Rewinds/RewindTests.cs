using ActorCluster.Cli;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Cluster.Tests.Transfer.Rewinds;

/// <summary>Follows docs/guides/undo-a-deployment.md.</summary>
public sealed class RewindTests
{
    [Fact]
    public async Task The_changes_of_a_bad_release_are_undone_and_no_later_payment_is_lost()
    {
        await using var cluster = await Rollout.StartAsync(nodes: 3);
        await AddAsync(0, 5000, 100);
        var at = await cluster.BackedUpAsync();
        await cluster.DeployAsync("2.0");
        await AddAsync(0, 1000, -1000);
        await cluster.DeployAsync("1.0");
        await AddAsync(999, 2, 5);

        Assert.Equal((0, "1000\n"), await cluster.RunAsync($"count shelf --changed-by 2.0 --changed-since {at}"));
        var dryRun = await cluster.RunAsync($"restore shelf --changed-by 2.0 --at {at} --dry-run");
        Shows(dryRun, 0, "state.Total: -900 -> 100", "state.Total: -895 -> 100", "shelf: 999 rewound, 1 conflict (dry run");
        var rewind = await cluster.RunAsync($"restore shelf --changed-by 2.0 --at {at}", whenSelected: () => AddAsync(7, 1, 5));

        Shows(rewind, 1, "conflict  g999  another version has changed it too", "conflict  g7  it was written during", "998 rewound, 2 conflict");
        Assert.Equal(105, await cluster.Client.Shelf("g0").Add(5));
        Shows(await cluster.RunAsync($"restore shelf --changed-by 2.0 --at {at}"), 1, "shelf: 2 conflict");
        var others = await cluster.Client.Query<ShelfState>("shelf").Where(state => state.Total != 100).ToListAsync();
        Assert.Equal([("g0", 105L), ("g1000", 105), ("g7", -895), ("g999", -895)], others.Select(g => (g.Identity, g.State.Total)).Order());
        Assert.Equal(4996, await cluster.Client.Query<ShelfState>("shelf").Where(state => state.Total == 100).CountAsync());

        Task AddAsync(int first, int count, long amount) => Parallel.ForAsync(
            first, first + count, new ParallelOptions { MaxDegreeOfParallelism = 64 }, (i, _) => new(cluster.Client.Shelf($"g{i}").Add(amount)));
    }

    [Fact]
    public async Task Collections_return_with_the_state_and_reminders_on_request()
    {
        await using var cluster = await Rollout.StartAsync();
        var client = cluster.Client;
        await client.Shelf("small").Furnish("old");
        await client.FillAsync("large");
        var before = await client.ExportAsync("shelf");
        var at = await cluster.BackedUpAsync();
        await client.Shelf("small").Furnish("new");
        await client.Repair.CancelReminderAsync("shelf", "small", "leap");
        await client.Shelf("large").Fill(400, 30);

        Shows(
            await cluster.RunAsync($"restore shelf small large --at {at} --reminders --dry-run"),
            0, "state.Label: \"new\" -> \"old\"", "text[new]: 3 -> (none)", "queue[0]: 3 -> 2", "reminder leap: (none) -> ", "and 40 more");
        Shows(await cluster.RunAsync($"restore shelf large --at {at}", () => client.Shelf("large").Fill(430, 1)), 1, "1 conflict");
        Assert.Equal(831, await client.Shelf("large").Boxes());
        Shows(await cluster.RunAsync($"restore shelf small large --at {at}"), 0, "2 rewound", "changed by (repair) at ");
        Assert.Equal(["daily", "once"], (await client.Repair.InspectAsync("shelf", "small")).Reminders.Select(reminder => reminder.Name));
        Shows(await cluster.RunAsync($"restore shelf --all --at {at}"), 0, "2 unchanged");
        Shows(await cluster.RunAsync($"restore shelf --prefix s --at {at} --reminders"), 0, "1 rewound");
        Assert.Equal(before, await client.ExportAsync("shelf"));
        Assert.Equal(800, await client.Shelf("large").Boxes());
    }

    [Fact]
    public async Task Created_grains_are_removed_and_deleted_ones_return_on_request()
    {
        await using var cluster = await Rollout.StartAsync();
        var client = cluster.Client;
        await Task.WhenAll(client.Shelf("deleted").Add(1), client.Shelf("recreated").Add(2));
        var at = await cluster.BackedUpAsync();
        await cluster.DeployAsync("2.0");
        await Task.WhenAll(client.Shelf("deleted").Delete(), client.Shelf("recreated").Delete(), client.Shelf("created").Furnish("new"));
        await client.Shelf("recreated").Add(3);

        var rewind = $"restore shelf --changed-by 2.0 --at {at}";
        Shows(await cluster.RunAsync(rewind), 1, "removed   created", "missing   deleted", "recreated  it was deleted and created again");
        Assert.Equal(["recreated"], await client.ListGrains("shelf").Select(grain => grain.Identity).ToListAsync());
        Shows(await cluster.RunAsync($"{rewind} --deleted --json"), 1, """{"identity":"deleted","status":"rewound",""");
        Shows(await cluster.RunAsync($"restore shelf --filter Total=3 --at {at}"), 0, "1 rewound");
        Assert.Equal((1, 2), (await client.Shelf("deleted").Total(), await client.Shelf("recreated").Total()));
        Shows(await cluster.RunAsync($"restore shelf typo --at {at}"), 1, "neither now nor in the backup");
        Shows(await cluster.RunAsync($"restore shelf --at {at} --prefix "), 2, "select grains by");
    }

    [Fact]
    public async Task A_version_that_changed_nothing_is_an_error_that_names_the_others()
    {
        await using var cluster = await Rollout.StartAsync();
        var at = await cluster.BackedUpAsync();
        await cluster.DeployAsync("2.0");
        await cluster.Client.Shelf("a").Add(1);

        Shows(await cluster.RunAsync($"restore shelf --changed-by 2.O --at {at}"), 1, "no change by version '2.O'", "changes by 2.0");
        Shows(await cluster.RunAsync($"restore shelf a --changed-by 2.O --at {at} --dry-run"), 1, "no change by version '2.O'");
        Shows(await cluster.RunAsync($"restore shelf --changed-by 2.0 --changed-by 2.1 --at {at}"), 0, "1 removed", "no change by version '2.1'");
    }

    [Fact]
    public async Task A_turn_that_changes_no_data_is_no_conflict_and_the_rewind_is_audited_without_tokens()
    {
        await using var cluster = await Rollout.StartAsync();
        var (small, large) = (cluster.Client.Shelf("small"), cluster.Client.Shelf("large"));
        await small.Add(1);
        await cluster.Client.FillAsync("large");
        var at = await cluster.BackedUpAsync();
        await Task.WhenAll(small.Add(1), large.Add(1));

        var rewind = await cluster.RunAsync(
            $"restore shelf --all --at {at}", () => Task.WhenAll(small.SendToMissingKind(), large.SendToMissingKind()));

        Shows(rewind, 0, "2 rewound");
        Assert.Equal(1, await small.Total());
        await UntilAsync(
            () => cluster.Client.Access.AuditAsync(),
            log => log.Any(entry => entry.What.StartsWith("rewind grains of kind 'shelf'", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_time_that_the_backup_does_not_cover_is_rejected()
    {
        await using var cluster = await Rollout.StartAsync();
        await cluster.Client.Shelf("a").Add(1);
        await cluster.BackedUpAsync();
        var later = PointInTime.Format(TimeProvider.System.GetUtcNow().AddSeconds(-1));
        var stalled = await cluster.StalledBackupAsync(TimeSpan.FromMinutes(10));
        await cluster.Client.Shelf("a").Add(1);

        var rejection = await cluster.RunAsync($"restore shelf a --from {stalled.Place} --at {later}");

        Shows(rejection, 1, $"use --at {stalled.Time}");
        Assert.Equal(2, await cluster.Client.Shelf("a").Total());
        Shows(await cluster.RunAsync($"restore shelf a --from {stalled.Place} --at {stalled.Time}"), 0, "1 rewound");
    }

    [Fact]
    public async Task A_large_grain_that_does_not_fit_twice_is_rejected_and_the_others_are_rewound()
    {
        await using var cluster = await Rollout.StartAsync(configure: options =>
        {
            options.Partitions = 1;
            options.Keyspace = options.Keyspace with { MaxPartitionBytes = 3 << 20 };
        });
        var (small, large) = (cluster.Client.Shelf("small"), cluster.Client.Shelf("large"));
        await cluster.Client.FillAsync("large");
        await small.Add(1);
        var at = await cluster.BackedUpAsync();
        await Task.WhenAll(small.Add(1), large.Add(1));

        var rewind = await cluster.RunAsync($"restore shelf large small --at {at}");

        Shows(rewind, 1, "rejected  large", "second copy", "1 rewound");
        Assert.Equal((1, 2), (await small.Total(), await large.Add(1)));
    }

    [Fact]
    public async Task A_rewind_of_a_protobuf_state_can_itself_be_undone()
    {
        await using var cluster = await Rollout.StartAsync();
        await AddAsync(1);
        var first = await cluster.BackedUpAsync();
        await AddAsync(1);
        var second = await cluster.BackedUpAsync();

        Shows(await cluster.RunAsync($"restore counter c --at {first} --dry-run"), 0, "state.value: \"2\" -> \"1\"");
        Shows(await cluster.RunAsync($"restore counter c --at {first}"), 0, "1 rewound");
        Assert.Equal(1, (await AddAsync(0)).Value);
        Shows(await cluster.RunAsync($"restore counter c --at {second}"), 0, "1 rewound");
        Assert.Equal(2, (await AddAsync(0)).Value);

        async Task<CounterValue> AddAsync(int amount) =>
            await cluster.Client.Grains.CallAsync<CounterValue>("counter", "c", new CounterAdd { Amount = amount });
    }

    internal static void Shows((int Code, string Output) result, int code, params string[] texts) =>
        Assert.True(result.Code == code && texts.All(result.Output.Contains), $"exit code {result.Code}: {result.Output}");
}
