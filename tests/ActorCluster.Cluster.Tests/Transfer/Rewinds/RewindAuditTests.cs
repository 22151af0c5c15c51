using static ActorCluster.Cluster.Tests.Transfer.Rewinds.RewindTests;

namespace ActorCluster.Cluster.Tests.Transfer.Rewinds;

public sealed class RewindAuditTests
{
    [Fact]
    public async Task Each_rewind_is_one_entry_that_names_its_grains()
    {
        await using var cluster = await Rollout.StartAsync();
        string[] identities = [.. Enumerable.Range(0, 20).Select(i => $"g{i}")];
        await AddAsync();
        var at = await cluster.BackedUpAsync();
        await AddAsync();

        foreach (var selection in (string[])["g7 --reminders", "g7 --reminders", "--prefix g"])
            Shows(await cluster.RunAsync($"restore shelf {selection} --at {at}"), 0, " rewound");
        Shows(await cluster.RunAsync("list shelf --changed-by (rewind)"), 0, identities);
        await cluster.Client.Repair.ReplaceStateAsync("shelf", "g0", """{"Total":5}""", ifVersion: null);

        var log = await UntilAsync(() => cluster.Client.Access.AuditAsync(), entries => entries.Any(entry => !IsRewind(entry.What)));
        Assert.Collection(
            log.Select(entry => entry.What).Where(IsRewind),
            first => Assert.EndsWith("with reminders, 1 selected): 'g7'", first, StringComparison.Ordinal),
            second => Assert.EndsWith("with reminders, 1 selected): 'g7'", second, StringComparison.Ordinal),
            third => Assert.Matches(@"\.\d{3}Z .*prefix 'g', 20 selected\): beginning with 'g", third));

        Task AddAsync() => Task.WhenAll(identities.Select(identity => cluster.Client.Shelf(identity).Add(1)));
    }

    [Fact]
    public async Task A_rewind_that_leaves_grains_alone_records_that()
    {
        await using var cluster = await Rollout.StartAsync();
        var (a, b) = (cluster.Client.Shelf("a"), cluster.Client.Shelf("b"));
        await Task.WhenAll(a.Add(1), b.Add(1));
        var at = await cluster.BackedUpAsync();
        await Task.WhenAll(a.Add(1), b.Add(1));

        Shows(await cluster.RunAsync($"restore shelf --all --at {at}", whenSelected: () => b.Add(1)), 1, "1 rewound, 1 conflict");

        await cluster.Client.Repair.ReplaceStateAsync("shelf", "a", """{"Total":5}""", ifVersion: null);
        Assert.Equal(3, await b.Total());
        var log = await UntilAsync(() => cluster.Client.Access.AuditAsync(), entries => entries.Any(entry => !IsRewind(entry.What)));
        Assert.Contains(log, entry => IsRewind(entry.What) && entry.Outcome == "incomplete: 1 rewound, 1 conflict");
    }

    [Fact]
    public async Task The_grains_of_topics_and_limits_are_not_rewound()
    {
        await using var cluster = await Rollout.StartAsync();
        var at = await cluster.BackedUpAsync();

        foreach (var kind in (string[])["topic-shard", "topic-catalog"])
            Shows(await cluster.RunAsync($"restore {kind} --all --at {at}"), 1, "actorctl topics rewind");
        foreach (var kind in (string[])[ActorCluster.Grains.BuiltIn.TopicGrain.KindName, "workflows-limit"])
            Shows(await cluster.RunAsync($"restore {kind} --all --at {at}"), 1, "cannot be rewound");
    }

    [Fact]
    public async Task A_rewind_from_another_cluster_says_so_and_prompts_at_a_terminal()
    {
        await using var other = await Rollout.StartAsync();
        await using var cluster = await Rollout.StartAsync();
        var shelf = cluster.Client.Shelf("a");
        await other.Client.Shelf("a").Add(7);

        // Changes with the same version, writer and millisecond cannot be told apart.
        await other.BackedUpAsync();
        await shelf.Add(1);
        var rewind = $"restore shelf a --from {other.Place} --at {await other.BackedUpAsync()}";
        var otherId = (await other.Client.Admin.MembersAsync()).ClusterId;

        cluster.Typed = "no";
        Shows(await cluster.RunAsync($"{rewind} --dry-run --json"), 0, $"\"otherCluster\":\"{otherId}\"");
        Shows(await cluster.RunAsync(rewind), 1, $"another cluster: {otherId}", "Nothing was rewound");
        Assert.Equal(1, await shelf.Total());
        cluster.Typed = null;
        Shows(await cluster.RunAsync(rewind), 0, $"another cluster: {otherId}", "1 rewound");

        Assert.Equal(7, await shelf.Total());
        await UntilAsync(
            () => cluster.Client.Access.AuditAsync(),
            log => log.Any(entry => entry.What.Contains($"from cluster {otherId}", StringComparison.Ordinal)));
    }

    static bool IsRewind(string what) => what.StartsWith("rewind grains of kind 'shelf'", StringComparison.Ordinal);
}
