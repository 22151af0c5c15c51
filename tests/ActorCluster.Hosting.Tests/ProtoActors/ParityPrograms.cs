using System.Threading.Channels;
using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Cluster;
using Proto.Cluster.PubSub;

namespace ActorCluster.Hosting.Tests.ProtoActors;

/// <summary>Programs that use only Proto.Cluster. Each gets three members, and describes what it has observed.</summary>
static class ParityPrograms
{
    const string LampKind = "lamp", SleeperKind = "sleeper";

    public static readonly Dictionary<string, Func<Cluster[], Task<string>>> All = new(StringComparer.Ordinal)
    {
        ["RequestAsync"] = RequestsAsync,
        ["GetAsync"] = LookupsAsync,
        ["GetAsync after a passivation"] = PassivationAsync,
        ["PidCache"] = CacheAsync,
        ["Subscribe and Publisher"] = PublicationsAsync,
        ["Subscribe of a virtual actor"] = VirtualSubscriberAsync,
        ["BatchingProducer"] = BatchesAsync,
        ["Gossip"] = GossipAsync,
        ["MemberList"] = MembersAsync,
        ["JoinedCluster"] = members => Task.FromResult(Join(members.Select(member => member.JoinedCluster.IsCompletedSuccessfully))),
    };

    public static ClusterKind[] Kinds => [new(LampKind, Props.FromProducer(() => new Lamp())), new(SleeperKind, Props.FromFunc(SleepAsync))];

    /// <summary>Stops the last member, and describes what the first one observes.</summary>
    public static async Task<string> ShutdownAsync(Cluster[] members)
    {
        var left = new TaskCompletionSource<ClusterTopology>(TaskCreationOptions.RunContinuationsAsynchronously);
        var leaver = members[2].System.Id;
        members[0].System.EventStream.Subscribe<ClusterTopology>(topology => _ = topology.Left.Count > 0 && left.TrySetResult(topology));
        await members[2].ShutdownAsync();
        var change = await left.Task.WaitAsync(Soon);
        var replies = await Task.WhenAll(Hosts.Identities("remaining").Select(identity => ToggleAsync(members[0], identity)));
        return Join([change.Left.Single().Id == leaver, change.Members.Count, members[2].ShutdownCompleted.IsCompleted, replies.Sum(r => r.Count)]);
    }

    static string Join<T>(IEnumerable<T> values) => string.Join(' ', values);

    static string Join(object[] values) => string.Join(' ', values);

    static Task<Toggled> ToggleAsync(Cluster member, string identity) => member.RequestAsync<Toggled>(identity, LampKind, new Toggle(), Soon);

    /// <summary>Sends its PID to the actor that a message names, and then stops as soon as it is idle.</summary>
    static Task SleepAsync(IContext context)
    {
        if (context.Message is ReceiveTimeout) context.Stop(context.Self);
        if (context.Message is not PID listener) return Task.CompletedTask;
        context.Send(listener, context.Self);
        context.SetReceiveTimeout(TimeSpan.FromMilliseconds(10));
        return Task.CompletedTask;
    }

    static (PID Pid, ChannelReader<T> Received) Listen<T>(Cluster member)
    {
        var received = Channel.CreateUnbounded<T>();
        var props = Props.FromFunc(context => context.Message is T message ? received.Writer.WriteAsync(message).AsTask() : Task.CompletedTask);
        return (member.System.Root.Spawn(props), received.Reader);
    }

    static async Task<string> ReadAsync(ChannelReader<Int32Value> received, int count) =>
        Join(await received.ReadAllAsync(Soon).Take(count).Select(number => number.Value).ToListAsync());

    static async Task<string> RequestsAsync(Cluster[] members)
    {
        List<int> counts = [];
        foreach (var identity in Hosts.Identities("requested"))
            foreach (var member in members) counts.Add((await ToggleAsync(member, identity)).Count);
        return Join(counts);
    }

    static async Task<string> LookupsAsync(Cluster[] members) => Join(await Task.WhenAll(Hosts.Identities("found").Select(async identity =>
        (await Task.WhenAll(members.Select(member => member.GetAsync(identity, LampKind, Soon)))).OfType<PID>().CountBy(pid => pid).Single().Value)));

    static async Task<string> PassivationAsync(Cluster[] members) => Join(await Task.WhenAll(Hosts.Identities("sleepy").Select(async identity =>
    {
        var (listener, received) = Listen<PID>(members[0]);
        HashSet<PID> instances = [];
        for (var message = 0; message < 3; message++)
        {
            // Proto.Cluster's own lookup forgets a stopped actor a moment after its stop.
            var pid = await UntilAsync(() => members[0].GetAsync(identity, SleeperKind, Soon), found => !instances.Contains(found!));
            members[0].System.Root.Send(pid!, listener);
            instances.Add(await received.ReadAsync(Soon));
        }

        return instances.Count;
    })));

    static async Task<string> CacheAsync(Cluster[] members)
    {
        var (member, identity) = (members[1], ClusterIdentity.Create("cached", LampKind));
        var before = member.PidCache.TryGet(identity, out _);
        await ToggleAsync(member, identity.Identity);
        var isCached = member.PidCache.TryGet(identity, out var pid) && pid.Equals(await member.GetAsync(identity, Soon));
        return Join([before, isCached, member.PidCache.TryRemove(identity), (await ToggleAsync(member, identity.Identity)).Count]);
    }

    static async Task<string> PublicationsAsync(Cluster[] members)
    {
        var listeners = Array.ConvertAll(members, Listen<Int32Value>);
        var publisher = members[0].Publisher();
        await publisher.Initialize(new PublisherConfig { IdleTimeout = TimeSpan.FromMinutes(5) }, "numbers", Soon);
        foreach (var (member, listener) in members.Zip(listeners)) await member.Subscribe("numbers", listener.Pid, Soon);
        await members[0].Subscribe("numbers", listeners[0].Pid, Soon);
        var first = await publisher.Publish("numbers", new Int32Value { Value = 1 }, Soon);

        // Another member ends a subscription, and later renews it.
        await members[2].Unsubscribe("numbers", listeners[1].Pid, Soon);
        await publisher.Publish("numbers", new Int32Value { Value = 2 }, Soon);
        await members[2].Subscribe("numbers", listeners[1].Pid, Soon);
        await publisher.PublishBatch("numbers", [new Int32Value { Value = 3 }, new Int32Value { Value = 4 }], Soon);
        return Join([first.Status, .. await Task.WhenAll(listeners.Select((listener, i) => ReadAsync(listener.Received, i == 1 ? 3 : 4)))]);
    }

    static async Task<string> VirtualSubscriberAsync(Cluster[] members)
    {
        var (listener, received) = Listen<PID>(members[2]);
        await members[1].Subscribe("alarms", "subscriber", SleeperKind, Soon);
        var response = await members[0].Publisher().Publish("alarms", listener, Soon);
        var subscriber = await received.ReadAsync(Soon);
        return Join([response.Status, members.Count(member => member.System.Address == subscriber.Address)]);
    }

    static async Task<string> BatchesAsync(Cluster[] members)
    {
        var (listener, received) = Listen<Int32Value>(members[1]);
        await members[1].Subscribe("batches", listener, Soon);
        await using var producer = members[2].BatchingProducer("batches", new BatchingProducerConfig { BatchSize = 7 });
        await Task.WhenAll(Enumerable.Range(1, 50).Select(number => producer.ProduceAsync(new Int32Value { Value = number })));
        return await ReadAsync(received, 50);
    }

    static async Task<string> GossipAsync(Cluster[] members)
    {
        foreach (var (number, member) in members.Index()) await member.Gossip.SetStateAsync("number", new Int32Value { Value = number });
        var states = await Task.WhenAll(
            members.Select(member => UntilAsync(() => member.Gossip.GetState<Int32Value>("number"), state => state.Count == members.Length)));
        return Join(states.SelectMany(state => members.Select(member => state[member.System.Id].Value)));
    }

    static async Task<string> MembersAsync(Cluster[] members)
    {
        var (list, events) = (members[0].MemberList, Channel.CreateUnbounded<Int32Value>());
        foreach (var member in members) member.System.EventStream.Subscribe<Int32Value>(number => events.Writer.TryWrite(number));
        list.BroadcastEvent(new Int32Value { Value = 7 });
        return Join(
        [
            list.GetAllMembers().Length, list.GetOtherMembers().Length, list.GetMembersByKind(LampKind).Length, list.GetMembersByKind("none").Length,
            list.Self.Id == members[0].System.Id, list.ContainsMemberId(members[1].System.Id), await ReadAsync(events.Reader, members.Length),
        ]);
    }
}
