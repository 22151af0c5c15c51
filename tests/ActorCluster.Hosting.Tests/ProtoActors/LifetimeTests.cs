using System.Collections.Concurrent;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Hosting.Tests.ProtoActors;

public sealed class LifetimeTests
{
    [Fact]
    public async Task An_actor_with_the_lifetime_of_Proto_Cluster_stops_only_with_its_node()
    {
        var hasSaved = false;
        var saver = Props.FromFunc(async context =>
        {
            if (context.Message is not Stopping) return;
            await Task.Delay(TimeSpan.FromMilliseconds(200));
            Volatile.Write(ref hasSaved, true);
        });
        await using var hosts = new Hosts(1, services => services
            .AddGrain<Lamp>("brief")
            .AddGrain<Lamp>("kept", new GrainKindOptions { Idle = Timeout.InfiniteTimeSpan })
            .AddProtoActors(proto => proto.AddKind<Lamp>("proto").AddKind("saver", saver)))
        {
            Configure = node => node.Grains = node.Grains with { Idle = TimeSpan.FromSeconds(1), MaxActivations = 4 },
        };
        await hosts.StartAsync();
        var (cluster, passivated) = (hosts.Clusters[0], false);
        cluster.System.EventStream.Subscribe<GrainEvent>(e =>
        {
            if (e is { What: GrainEventKind.Passivated, Kind: "brief" }) Volatile.Write(ref passivated, true);
        });

        foreach (var kind in new[] { "kept", "proto", "brief" }) await ToggleAsync("x", kind);
        await UntilAsync(() => Volatile.Read(ref passivated));
        await UntilAsync(() => cluster.GetAsync("x", "saver", Soon), pid => pid is not null);
        await ToggleAsync("y", "proto");
        var full = await Assert.ThrowsAsync<GrainActivationException>(() => ToggleAsync("z", "proto"));
        Assert.Equal(ErrorCode.Overloaded, full.Failure.Code);
        foreach (var kind in new[] { "kept", "proto" }) Assert.Equal(2, (await ToggleAsync("x", kind)).Count);

        await hosts.StopAsync(hosts.Nodes[0]);
        Assert.True(Volatile.Read(ref hasSaved));

        Task<Toggled> ToggleAsync(string identity, string kind) => cluster.RequestAsync<Toggled>(identity, kind, new Toggle(), Soon);
    }

    [Fact]
    public async Task Actors_that_have_stopped_keep_no_memory()
    {
        var contexts = new ConcurrentQueue<WeakReference>();
        var singleUse = Props.FromFunc(context =>
        {
            if (context.Message is not Toggle) return Task.CompletedTask;
            contexts.Enqueue(new WeakReference(context));
            context.Respond(new Toggled());
            context.Poison(context.Self);
            return Task.CompletedTask;
        });
        await using var hosts = new Hosts(1, services => services.AddGrain<Lamp>("lamp").AddProtoActors(proto => proto.AddKind("once", singleUse)));
        await hosts.StartAsync();

        foreach (var identity in Hosts.Identities("x", 50)) await hosts.Clusters[0].RequestAsync<Toggled>(identity, "once", new Toggle(), Soon);

        Assert.Equal(50, contexts.Count);

        // The last messages of the node's actors and threads can refer to the newest ones.
        await UntilCollectedAsync([.. contexts.Take(10)]);
    }

    [Fact]
    public async Task An_exception_of_a_running_actor_is_logged_and_so_is_one_of_its_restart()
    {
        using var log = new LogEntries();
        var starts = 0;
        var fragile = Props.FromFunc(context => context.Message switch
        {
            Started when Interlocked.Increment(ref starts) == 2 => throw new IOException("the socket is loose"),
            Toggle => throw new BurstException(),
            _ => Task.CompletedTask,
        });
        await using var hosts = new Hosts(1, services => services
            .AddSingleton<ILoggerFactory>(log).AddGrain<Lamp>("lamp").AddProtoActors(proto => proto.AddKind("fragile", fragile)));
        await hosts.StartAsync();
        var cluster = hosts.Clusters[0];

        cluster.System.Root.Send((await UntilAsync(() => cluster.GetAsync("hall", "fragile", Soon), pid => pid is not null))!, new Toggle());

        await log.FirstWithAsync("fragile/hall", "the socket is loose");
        Assert.Single(log.With("fragile/hall", nameof(Toggle), "the bulb has burst"));
    }

    [Fact]
    public void No_other_option_applies_to_a_plain_actor()
    {
        foreach (var options in new GrainKindOptions[] { new() { MaxCalls = 1 }, new() { Idle = TimeSpan.Zero } })
            Assert.Throws<ArgumentException>(() => new ServiceCollection().AddGrain<Lamp>("lamp", options));
    }

    /// <summary>A grain's caller could catch this, but the caller of a plain actor never gets it.</summary>
    [GrainException]
    public sealed class BurstException() : Exception("the bulb has burst");
}
