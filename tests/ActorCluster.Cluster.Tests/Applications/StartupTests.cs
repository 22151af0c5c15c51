using Proto;
using Proto.Cluster;

namespace ActorCluster.Cluster.Tests.Applications;

public sealed class StartupTests
{
    [Fact]
    public void AnApplicationNodeNeedsOnlySeeds()
    {
        var options = new ActorClusterOptions { Storage = false };
        Assert.Equal(["Seeds"], ActorClusterOptionsValidator.Check(options).Select(problem => problem.Field));
        options.Seeds = ["storage:4050"];
        Assert.Empty(ActorClusterOptionsValidator.Check(options));
    }

    [Fact]
    public void PlainVirtualActorsAreRejectedAtStartup()
    {
        var setup = new ClusterNodeSetup { PlainKinds = [new ClusterKind("greeter", Props.Empty)] };
        var rejection = Assert.Throws<ActorClusterOptionsException>(() => new ClusterNode(new() { Storage = false, Seeds = ["a:1"] }, setup));
        Assert.Contains("greeter", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task SettingsThatOnlyStorageNodesApplyAreReported()
    {
        using var log = new LogEntries();
        var options = new ActorClusterOptions { Storage = false, Name = "tuned", Seeds = ["a:1"], DataDirectory = "data", BacklogMegabytes = 1 };
        (options.DeadLetterAfter, options.DeploymentWait, options.DeadLetterMegabytes) = (TimeSpan.FromDays(1), TimeSpan.FromDays(1), 1);
        await using var tuned = new ClusterNode(options, new() { Loggers = log });
        await using var plain = new ClusterNode(new() { Storage = false, Name = "plain", Seeds = ["a:1"] }, new() { Loggers = log });

        Assert.Single(log.With("tuned is", ": DataDirectory, DeadLetterAfter, DeploymentWait, DeadLetterMegabytes, BacklogMegabytes"));
        Assert.Empty(log.With("plain is"));
    }

    [Fact]
    public async Task TimeoutsThatDifferFromThoseOfAStorageNodeAreReported_UntilItRestartsWithThem()
    {
        var background = TimeSpan.FromMinutes(5);
        await using var cluster = await new ClusterBuilder().Options(options => options.BackgroundTimeout = background).StartAsync();
        var patient = await cluster.AddShopAsync(options => options.BackgroundTimeout = TimeSpan.FromHours(1));
        var hasty = await cluster.AddShopAsync(options => options.RequestTimeout = TimeSpan.FromSeconds(20));
        await UntilAsync(() => Warns(patient, "BackgroundTimeout is 01:00:00 here, but 00:05:00 on n1"));
        await UntilAsync(() => Warns(hasty, "RequestTimeout is 00:00:20 here, but 00:00:30 on n1"));

        background = TimeSpan.FromHours(1);
        await cluster.Nodes[0].StopAsync();
        await cluster.StartNodeAsync(0);
        await UntilAsync(() => !Warns(patient, "BackgroundTimeout"));

        static bool Warns(ClusterNode node, string text) => node.Warnings.Any(warning => warning.Contains(text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task TheIdleTimeOfAStorageNodeDoesNotEndTheGrainsOfAnApplicationNode()
    {
        await using var cluster = await new ClusterBuilder().Options(options => options.GrainIdle = TimeSpan.FromSeconds(1)).StartAsync();
        var patient = await cluster.AddShopAsync(kinds: kinds => kinds.Add<LobbyGrain>("lobby"));
        await cluster.AddShopAsync(options => options.GrainIdle = TimeSpan.FromSeconds(3), kinds => kinds.Add<TallyGrain>("tally"));
        await patient.Grains.Lobby("l").Enter();
        await patient.Grains.Tally("t").Add();

        await UntilAsync(async () => await patient.Grains.ListGrains("tally").Active().CountAsync() == 0);

        Assert.Equal(2, await patient.Grains.Lobby("l").Enter());
    }

    [Fact]
    public async Task WhatNeedsAMemberSaysSo()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var node = await cluster.AddShopAsync();
        Func<object>[] uses = [() => node.Cluster, () => node.Membership, () => node.Groups, node.Members, node.Partitions, node.GroupReport];
        Assert.All(uses, use => Assert.Contains("Storage = false", Assert.Throws<InvalidOperationException>(use).Message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task ANodeThatStartsBeforeItsStorageIsNotReady_AndAttachesLater()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        await cluster.Nodes[0].StopAsync();
        var node = await cluster.StartShopAsync();
        var seed = cluster.Addresses[0];
        await UntilAsync(() => node.ApplicationHealth!.Reasons.Any(reason => reason.Contains(seed, StringComparison.Ordinal)));

        await cluster.StartNodeAsync(0);
        await UntilAsync(() => node.ApplicationHealth!.IsWhole);
        Assert.Equal(1, await node.Grains.Tally("t").Add());
    }

    [Fact]
    public async Task ANodeFailsIfItsSeedsBecomeAnotherCluster()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var node = await cluster.AddShopAsync();
        await cluster.Nodes[0].StopAsync();
        cluster.Wipe(0);
        await cluster.StartNodeAsync(0);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => node.Failed.WaitAsync(WaitTimeout));
        Assert.Contains("restart it", failure.Message, StringComparison.Ordinal);
        Assert.Empty(cluster.Catalog().Builds);
    }
}
