using static ActorCluster.Transfer.Tests.Rewinds.RewindTests;

namespace ActorCluster.Transfer.Tests.Rewinds;

public sealed class RewindAuditTests
{
    [Fact]
    public async Task Each_rewind_is_one_entry_that_names_its_grains()
    {
        await using var cluster = await DeployedCluster.StartAsync();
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

        static bool IsRewind(string what) => what.StartsWith("rewind grains of kind 'shelf'", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rewind_from_another_cluster_says_so_and_prompts_at_a_terminal()
    {
        await using var other = await DeployedCluster.StartAsync();
        await using var cluster = await DeployedCluster.StartAsync();
        var shelf = cluster.Client.Shelf("a");
        await Task.WhenAll(other.Client.Shelf("a").Add(7), shelf.Add(1));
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
}
