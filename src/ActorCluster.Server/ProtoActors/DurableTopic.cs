using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Proto;
using Proto.Cluster;
using Proto.Cluster.PubSub;
using Proto.Remote;
using Proto.Utils;

namespace ActorCluster;

/// <summary>
/// The default topic of Proto.Cluster's pub/sub. It runs a <see cref="TopicActor"/> and stores its subscribers in a key, so that they outlast its
/// node. That actor only logs the failures of its store, so this one loads before it starts, and acknowledges only what was stored.
/// </summary>
sealed class DurableTopic : IActor, IKeyValueStore<Subscribers>
{
    readonly KvRouter _keys;
    readonly TopicActor _topic;
    MemberList _members = null!;
    string _key = "";
    Subscribers _loaded = new();

    /// <summary>The version of the key, or 0 if it does not exist. It keeps a superseded activation from writing.</summary>
    ulong _version;

    bool _isStarting, _hasFailed;

    public DurableTopic(KvRouter keys) => (_keys, _topic) = (keys, new TopicActor(this));

    public async Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                await StartAsync(context).ConfigureAwait(false);
                break;
            case DeadLetterResponse letter:
                // TopicActor would drop a subscriber on a node that only lost a connection, and throws if it has a virtual actor as a subscriber.
                if (letter.Target?.IsClientAddress() != true) break;
                foreach (var gone in _loaded.Subscribers_.Where(subscriber => subscriber.Pid?.Address == letter.Target.Address).ToList())
                    await ReplayAsync(context, new UnsubscribeRequest { Subscriber = gone }).ConfigureAwait(false);
                break;
            default:
                await _topic.ReceiveAsync(new Turn(context, this, replayed: null)).ConfigureAwait(false);
                break;
        }

        // The next activation reads what is stored.
        if (_hasFailed && context.Message is not (Stopping or Stopped)) context.Stop(context.Self);
    }

    Task<Subscribers> IKeyValueStore<Subscribers>.GetAsync(string id, CancellationToken ct) => Task.FromResult(_loaded);

    Task IKeyValueStore<Subscribers>.ClearAsync(string id, CancellationToken ct) => SaveAsync(new Subscribers());

    Task IKeyValueStore<Subscribers>.SetAsync(string id, Subscribers state, CancellationToken ct) =>
        _isStarting ? Task.CompletedTask : SaveAsync(state);

    async Task StartAsync(IContext context)
    {
        (_members, _key) = (context.Cluster().MemberList, $"{TopicActor.Kind}/{context.ClusterIdentity()!.Identity}");
        var stored = await ExecuteAsync(new KvRequest { Get = new KvGet { Key = _key } }).ConfigureAwait(false);
        _version = stored.Found ? stored.Version : 0;
        _loaded = Readdress(Subscribers.Parser.ParseFrom(stored.Value), id => _members.TryGetMember(id, out var member) ? member!.Address : null);
        _isStarting = true;
        await _topic.ReceiveAsync(context).ConfigureAwait(false);

        // TopicActor starts without the subscribers that are not on a member.
        foreach (var client in _loaded.Subscribers_.Where(subscriber => subscriber.Pid?.IsClientAddress() == true))
            await ReplayAsync(context, new SubscribeRequest { Subscriber = client }).ConfigureAwait(false);
        _isStarting = false;
    }

    async Task SaveAsync(Subscribers state)
    {
        var members = _members.GetAllMembers();
        var value = Readdress(state, address => Array.Find(members, member => member.Address == address)?.Id).ToByteString();
        var condition = _version == 0
            ? new KvCondition { NoneMatch = new KvVersions { Any = true } }
            : new KvCondition { Match = new KvVersions { Versions = { _version } } };
        var request = value.IsEmpty
            ? new KvRequest { Delete = new KvDelete { Key = _key, Condition = condition } }
            : new KvRequest { Put = new KvPut { Key = _key, Value = value, Condition = condition } };
        _hasFailed = true;
        var reply = await ExecuteAsync(request).ConfigureAwait(false);
        (_version, _loaded, _hasFailed) = (value.IsEmpty ? 0 : reply.Version, state, false);
    }

    async Task<KvReply> ExecuteAsync(KvRequest request)
    {
        var reply = await _keys.ExecuteAsync(_key, request, CancellationToken.None).ConfigureAwait(false);
        return reply.Failure is { } failure ? throw new InvalidOperationException($"The key '{_key}' is unavailable: {failure.Message}") : reply;
    }

    Task ReplayAsync(IContext context, object message) => _topic.ReceiveAsync(new Turn(context, this, message));

    /// <summary>
    /// Converts the addresses of actors on members, and omits those without a result. The key names a member's process instead of its address,
    /// because a node that has restarted gives the same PIDs to other actors.
    /// </summary>
    static Subscribers Readdress(Subscribers subscribers, Func<string, string?> convert)
    {
        var result = new Subscribers();
        foreach (var subscriber in subscribers.Subscribers_)
        {
            if (subscriber.Pid is not { } pid || pid.IsClientAddress()) result.Subscribers_.Add(subscriber);
            else if (convert(pid.Address) is { } address) result.Subscribers_.Add(new SubscriberIdentity { Pid = PID.FromAddress(address, pid.Id) });
        }

        return result;
    }

    /// <summary>The context of one message. After a failed write, its caller is made to retry with the next activation.</summary>
    sealed class Turn(IContext context, DurableTopic topic, object? replayed) : ActorContextDecorator(context)
    {
        public override object? Message => replayed ?? base.Message;

        public override void Respond(object message)
        {
            if (replayed is null) base.Respond(topic._hasFailed ? new DeadLetterResponse { Target = Self } : message);
        }
    }
}
