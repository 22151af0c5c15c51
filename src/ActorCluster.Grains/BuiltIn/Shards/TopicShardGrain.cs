using ActorCluster.Calls;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>
/// The built-in kind <c>topic-shard</c>, which stores a keyed topic's events for a share of the keys, and delivers them. It runs no application
/// code: a kind subscribes by having a handler for the topic on any node.
/// </summary>
sealed class TopicShardGrain : ReplicatedGrain<TopicShardState>
{
    readonly ShardSources _sources;
    bool _isInCycle;

    public TopicShardGrain()
    {
        Log = new ShardLog(this);
        _sources = new ShardSources(this);

        // Only the first append awaits, so that all others can share their commits.
        var first = GrainHandler.Of<TopicAppend>().Awaiting<TopicAppend>(RegisterAndAppendAsync);
        Add(GrainHandler.Of<TopicAppend>().Running<TopicAppend, IMessage>(Append) with { Select = _ => Applied.IsEmpty ? first : null });
        On<OutboxReceipt>(OnReceipt);
        On<TopicTrim>(_ => Change(_ => Log.OnReminder()));
        On<TopicRetry>(retry => Operate(retry.Subscription, (subscription, budget) => subscription.Resume(retry, budget)));
        On<TopicRewind>(rewind => Operate(rewind.Subscription, (subscription, _) => subscription.RequestRewind(IndexOf(rewind))));
        On<TopicRemove>(remove => Operate(remove.Subscription, (subscription, _) => Remove(subscription)));
        On<TopicErase>(Erase);
        OnRead<TopicWait>(ReadAsync);
        OnRead<TopicSourceGet>(get => _sources.Get(get.Name, get.Incarnation, get.AnyIncarnation));
        On<TopicSourceSeek>(Seek);
        OnRead<TopicDescribe>(_ => Describe());
    }

    public ShardLog Log { get; }

    public TopicShardState Data => State;

    public IEnumerable<ShardSubscription> Subscriptions => State.Cursors.Select(cursor => new ShardSubscription(this, cursor));

    /// <inheritdoc cref="TopicGrain.PositionFloor"/>
    public ulong PositionFloor { get; set; }

    public IShardEnvironment Nodes { get => field ?? throw new InvalidOperationException("The shard has not been activated."); set; }

    public bool IsFull => Nodes.IsFull(Identity);

    IEnumerable<string> SubscribedKinds => Nodes.SubscribersOf(HandlerKey).Select(subscriber => subscriber.Kind).Distinct();

    string Topic => field ??= TopicShards.Parse(Identity).Topic;

    int Number => TopicShards.Parse(Identity).Shard;

    string HandlerKey => field ??= TopicShards.HandlerOf(Topic);

    public void SendBatch(TopicBatch batch, TopicBatchTag tag)
    {
        var receipt = new OutboxReceipt { Tags = { tag.ToByteString() }, FailsFast = batch.Events.Count > 1 };
        using var turn = LockWork();

        // A batch of erased events reaches no grain, but its receipt moves the key on.
        var (type, message) = batch.Events.Count == 0 ? (ErasureRules.VoidType, ByteString.Empty) : (HandlerKey, batch.ToByteString());
        turn.Effects.Send(tag.Subscription, tag.Key, type, message, receipt: receipt);
    }

    internal override void OnCommitted() => Nodes.Report(Identity, Applied);

    /// <summary>The catalog rejects a publisher with another number of shards, which would send a key's events to a second shard.</summary>
    async Task<IMessage> RegisterAndAppendAsync(TopicAppend append, CancellationToken ct)
    {
        if (State.Settings is not null) return Append(append);
        Validate(append);
        var declared = Nodes.SubscribersOf(HandlerKey).Select(subscriber => subscriber.Shards).ToList();
        if (declared.Count > 0 && !declared.Contains(append.Settings.Shards))
            TopicCatalogGrain.CheckShards(Topic, declared[0], append.Settings.Shards);
        await TopicShards.CallCatalogAsync<TopicRegister, Empty>(Grains, new TopicRegister { Topic = Topic, Shards = append.Settings.Shards }, ct);
        return Append(append);
    }

    TopicPublished Append(TopicAppend append)
    {
        Validate(append);
        ShardSettings.Adopt(State, append.Settings, (ulong)Now.ToUnixTimeMilliseconds());
        Change(_ =>
        {
            var events = _sources.Accept(append);
            events.ForEach(Log.Add);
            foreach (var cursor in State.Cursors) cursor.Lag += (ulong)events.Count;
        });

        if (append.Events.Count > 0 && State.Bytes > State.Settings.MaxShardBytes) RejectUnlessInCycle();
        else _isInCycle = false;
        return new TopicPublished { Position = State.LastPosition, Subscribers = (uint)State.Cursors.Count };
    }

    /// <summary>
    /// Makes the publisher of a full shard wait. The rejection lists what the subscribers wait for. If that list names this topic, they wait for
    /// space that only they can free. The shard then accepts the events of grains, until it has drained or the node is short of memory.
    /// </summary>
    void RejectUnlessInCycle()
    {
        var own = $"topic '{Topic}'";
        var blockers = Nodes.BlockersOf(Identity).ToList();
        _isInCycle |= blockers.Contains(own);
        if (_isInCycle && Turn.Required.Caller is not null && !Nodes.IsMemoryShort) return;
        var cause = _isInCycle ? "its subscribers feed it through a cycle of topics or messages" : "a subscription is behind or has a parked key";
        throw new RetryLaterException($"shard {Number} of {own} is full, because {cause}; retry later", [.. blockers.Union([own])]);
    }

    void Validate(TopicAppend append)
    {
        var settings = append.Settings ?? throw new ArgumentException("settings is missing");
        var shards = TopicShards.CheckedCount(settings.Shards);
        TopicShards.CheckedBytes(settings.MaxShardBytes);
        TopicShards.CheckedRetention(TimeSpan.FromMilliseconds((double)settings.RetentionMs));
        CheckShards(settings.Shards);
        var number = Number;
        foreach (var published in append.Events)
        {
            if (published.MessageType.Length == 0) throw new ArgumentException("message_type is empty");
            if (Keyspace.RequestValidation.CheckKey(published.Key) is { } invalid) throw new ArgumentException(invalid.Message);
            if (TopicShards.NumberOf(published.Key, shards) != number) throw new ArgumentException($"a key does not belong to shard {number}");
        }

        if (append.Events.Sum(TopicShards.SizeOf) is > TopicShards.AppendBytes and var bytes)
            throw new ArgumentException($"the events have {bytes} bytes; the limit for one append is {TopicShards.AppendBytes}");
    }

    void CheckShards(uint assumed)
    {
        if (State.Settings is { } stored) TopicCatalogGrain.CheckShards(Topic, stored.Shards, assumed);
    }

    void OnReceipt(OutboxReceipt receipt)
    {
        if (Turn.Required.Caller?.Kind != Kind) throw new GrainRefusedException("only the runtime sends receipts");
        Change(budget =>
        {
            foreach (var tags in receipt.Tags.Select(TopicBatchTag.Parser.ParseFrom).GroupBy(tag => tag.Subscription))
            {
                var subscription = SubscriptionOf(tags.Key);
                foreach (var tag in tags) subscription?.OnReceipt(tag, receipt, budget);
            }
        });
    }

    /// <summary>Executes an operator's request. It is sent to all shards, including those that have never had an event.</summary>
    void Operate(string kind, Action<ShardSubscription, DispatchBudget> operation)
    {
        if (Turn.Required.Caller?.Kind == TopicGrain.KindName) throw new GrainRefusedException("an event cannot change a subscription");
        Change(budget =>
        {
            if (SubscriptionOf(kind) is { } subscription) operation(subscription, budget);
        });
    }

    /// <summary>The failure of a parked key may quote an event, so the key continues.</summary>
    TopicErased Erase(TopicErase erase)
    {
        if (Turn.Required.Caller is not null) throw new GrainRefusedException("only an operator can erase events");
        var erased = Log.Erase(erase);
        if (erase.DryRun || erased.Next > 0) return erased;
        Change(budget =>
        {
            foreach (var subscription in Subscriptions) subscription.Unpark(erase.Key, budget);
        });
        return erased;
    }

    void Seek(TopicSourceSeek seek)
    {
        if (Turn.Required.Caller?.Kind == TopicGrain.KindName) throw new GrainRefusedException("an event cannot move an offset");
        _sources.Seek(seek);
    }

    /// <summary>Runs a change, and then delivers and trims what it allows.</summary>
    void Change(Action<DispatchBudget> change)
    {
        if (State.Settings is null) return;
        RequestContext.Clear(); // This turn may also deliver the events of other publishers.
        foreach (var kind in SubscribedKinds.Where(kind => State.Cursors.All(cursor => cursor.Kind != kind)))
            State.Cursors.Add(new TopicCursor { Kind = kind, NextIndex = Log.FirstIndex, Lag = (ulong)Log.Count });
        var budget = new DispatchBudget();
        change(budget);
        foreach (var subscription in Subscriptions) subscription.Dispatch(budget);
        if (budget.IsSpent) Log.RemindNow();
        Log.Trim();
    }

    ShardSubscription? SubscriptionOf(string kind) =>
        State.Cursors.FirstOrDefault(cursor => cursor.Kind == kind) is { } found ? new ShardSubscription(this, found) : null;

    ulong IndexOf(TopicRewind rewind) => TopicOperations.WhyTooEarly(rewind, State.TrimmedMs) is { } reason
        ? throw new GrainRefusedException(reason)
        : Log.FirstIndex + (ulong)Log.Find(e => e.TimeMs >= rewind.TimeMs);

    void Remove(ShardSubscription subscription)
    {
        if (SubscribedKinds.Contains(subscription.Kind))
            throw new GrainRefusedException($"kind '{subscription.Kind}' still handles topic '{Topic}' on some node; remove its OnEvents first");
        subscription.Clear();
        State.Cursors.Remove(State.Cursors.First(cursor => cursor.Kind == subscription.Kind));
    }

    /// <summary>The turn sees the events as of its start, so a reader that has waited gets the new ones with its next call.</summary>
    async Task<IMessage> ReadAsync(TopicWait wait, CancellationToken ct)
    {
        CheckShards(wait.Shards);
        var page = Log.Read(wait);
        await Commits.WaitAsync(() => wait.From > TopicShardState.Parser.ParseFrom(Applied).LastPosition, ct);
        return page;
    }

    TopicStatus Describe() => new()
    {
        Events = (ulong)Log.Count,
        Bytes = (ulong)State.Bytes,
        FullestShardPercent = TopicMonitor.PercentOf(State),
        TrimmedMs = State.TrimmedMs,
        Subscriptions = { Subscriptions.Select(subscription => subscription.Describe()) },
        Parked =
        {
            Subscriptions.SelectMany(subscription => subscription.Parked)
                .Take(TopicCatalogGrain.ListedKeys)
                .Select(parked => new TopicParkedKey(parked) { Shard = (uint)Number }),
        },
    };
}
