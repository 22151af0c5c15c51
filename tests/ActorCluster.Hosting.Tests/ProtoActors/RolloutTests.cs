using Microsoft.Extensions.DependencyInjection;
using Proto;
using Proto.Cluster;
using Proto.Cluster.PubSub;

namespace ActorCluster.Hosting.Tests.ProtoActors;

/// <summary>Deployments that add, remove or convert a kind, while the nodes have different code.</summary>
public sealed class RolloutTests
{
    const string MeterKind = "MeterActor";

    static readonly string[] Identities = Hosts.Identities("id", 30);

    Action<IServiceCollection> _version = WithoutLamps;

    [Fact]
    public async Task A_kind_serves_every_caller_while_any_node_has_it()
    {
        await using var hosts = new Hosts(3, services => _version(services));
        await hosts.StartAsync();
        await Assert.ThrowsAsync<Grains.Actors.GrainActivationException>(() => ToggleAsync(hosts.Clusters[0], "unknown"));
        await using var client = await hosts.ConnectAsync();

        await DeployAsync(hosts, 0, services => services.AddProtoActors().AddGrain<Lamp>("lamp"));
        await ToggleAllAsync();
        await DeployAsync(hosts, 1, services => services.AddProtoActors().AddGrain<Lamp>("lamp"));
        await ToggleAllAsync();
        await DeployAsync(hosts, 0, WithoutLamps);
        await ToggleAllAsync();

        // Each identity has one actor for all callers.
        Task ToggleAllAsync() => Task.WhenAll(Identities.Select(async identity =>
        {
            List<Toggled> replies = [];
            foreach (var cluster in hosts.Clusters.Append(client.Cluster)) replies.Add(await ToggleAsync(cluster, identity));
            Assert.Equal(Enumerable.Range(replies[0].Count, 4), replies.Select(reply => reply.Count));
        }));
    }

    [Fact]
    public async Task An_actor_becomes_durable_node_by_node_and_callers_with_either_code_share_it()
    {
        _version = services => services.AddProtoActors(proto => proto.AddKind<PlainMeter>(MeterKind));
        await using var hosts = new Hosts(3, services => _version(services));
        await hosts.StartAsync();
        foreach (var cluster in hosts.Clusters)
            Assert.All(await ForAllAsync(id => AddAsync(cluster, id)), reading => Assert.False(reading.IsDurable));
        await hosts.Clusters[2].Subscribe("usage", Identities[0], MeterKind, Soon);

        var total = 0;
        for (var converted = 0; converted < 2; converted++)
        {
            await DeployAsync(hosts, converted, services => services.AddProtoActors().AddGrain<DurableMeter>());
            var (old, current) = (hosts.Clusters[2], hosts.Running[converted].Grains);
            await CountsAsync(id => current.Meter(id, MeterKind).AddAsync(new Amount { Value = 1 }));
            await CountsAsync(id => AddAsync(old, id));
            await CountsAsync(id => old.RequestAsync<Reading>(id, MeterKind, new Amount { Value = 1 }, Soon));
            Assert.All(await ForAllAsync(id => CallAsync(old, id, 1, null)), reading => Assert.Equal(total, reading.Total));
        }

        // A subscription outlasts the conversion.
        await hosts.Clusters[2].Publisher().Publish("usage", new Amount { Value = 100 }, Soon);
        await UntilAsync(() => CallAsync(hosts.Clusters[2], Identities[0], 1, null), reading => reading.Total == total + 100);

        // A failure, and a request that does not fit the method at its position, are errors of Proto.Cluster.
        foreach (var request in new GrainRequestMessage[] { new(0, new Amount { Value = -1 }), new(1, new Amount()), new(2, null) })
        {
            Assert.All(
                await ForAllAsync(id => hosts.Clusters[2].RequestAsync<object>(id, MeterKind, request, Soon)),
                response => Assert.NotEmpty(Assert.IsType<GrainErrorResponse>(response).Err));
        }

        async Task CountsAsync(Func<string, Task<Reading>> add)
        {
            total++;
            Assert.All(await ForAllAsync(add), reading => Assert.Equal(new Reading { Total = total, IsDurable = true }, reading));
        }
    }

    /// <summary>An application finds its messages in its entry assembly, which a test does not have.</summary>
    static void WithoutLamps(IServiceCollection services) => services.AddProtoActors(proto => proto.AddProtoMessages(LampsReflection.Descriptor));

    static Task<T[]> ForAllAsync<T>(Func<string, Task<T>> call) => Task.WhenAll(Identities.Select(call));

    static Task<Toggled> ToggleAsync(Cluster cluster, string identity) => cluster.RequestAsync<Toggled>(identity, "lamp", new Toggle(), Soon);

    static Task<Reading> AddAsync(Cluster cluster, string identity) => CallAsync(cluster, identity, 0, new Amount { Value = 1 });

    /// <summary>Does what the client that Proto.Cluster generates does.</summary>
    static async Task<Reading> CallAsync(Cluster cluster, string identity, int method, Amount? amount)
    {
        var response = await cluster.RequestAsync<object>(identity, MeterKind, new GrainRequestMessage(method, amount), Soon);
        return Assert.IsType<Reading>(Assert.IsType<GrainResponseMessage>(response).ResponseMessage);
    }

    /// <summary>Completes when every node knows the new code.</summary>
    async Task DeployAsync(Hosts hosts, int number, Action<IServiceCollection> version)
    {
        await hosts.StopAsync(hosts.Nodes[number]);
        _version = version;
        await hosts.RestartAsync(number);
        await hosts.BalancedAsync();
        await UntilAsync(() => hosts.Running.All(node => node.Runtime.Hosts.Catalog.Available.Count == 3));
    }

    public sealed class PlainMeter : IActor
    {
        int _total;

        public Task ReceiveAsync(IContext context)
        {
            if (context.Message is GrainRequestMessage { RequestMessage: Amount amount })
                context.Respond(new GrainResponseMessage(new Reading { Total = _total += amount.Value }));
            return Task.CompletedTask;
        }
    }

    [Grain(MeterKind)]
    public sealed class DurableMeter : MeterBase<Reading>
    {
        public DurableMeter() => On<Amount>(amount => Add(amount));

        protected override Reading Add(Amount message)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(message.Value);
            State.Total += message.Value;
            return Read();
        }

        protected override Reading Read() => new() { Total = State.Total, IsDurable = true };
    }
}
