using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>
/// The built-in kind <c>topic</c>. It accepts events, retains the most recent ones, and sends each event to all subscribed grains. Its identity is
/// the topic's name.
/// Invariant: each event is sent to all subscribers before the next one, so every subscriber receives the events in order.
/// </summary>
sealed class TopicGrain : ReplicatedGrain<TopicState>
{
    /// <summary>The name under which the kind is registered.</summary>
    public const string KindName = "topic";

    /// <summary>The maximum number of grains that can subscribe to one topic.</summary>
    public const int SubscriberLimit = GrainLimits.TopicSubscribers;

    /// <summary>
    /// The maximum number of subscribers that one response lists, and that the state holds before they move to a durable dictionary.
    /// </summary>
    public const int MaxSubscribers = GrainLimits.ListedSubscribers;

    /// <summary>The number of events that a topic retains for readers until they expire.</summary>
    public const int MaxEvents = GrainLimits.RetainedEvents;

    /// <summary>The maximum total size of those events, in bytes.</summary>
    public const int MaxEventBytes = GrainLimits.RetainedEventBytes;

    const int MaxBytesBehind = GrainLimits.TopicBacklogBytes;

    /// <summary>One less than a turn may send, which leaves room for the continuation message.</summary>
    const int MessagesPerTurn = MaxMessagesPerTurn - 1;

    /// <summary>The approximate size of a message, excluding its payload.</summary>
    const int OverheadBytes = 128;

    /// <summary>The number of stored subscribers at which a turn stops, even if they all subscribed after the event.</summary>
    const int ExaminedPerTurn = 10 * MessagesPerTurn;

    const ulong RetentionMs = GrainLimits.RetainedEventDays * TimeSpan.MillisecondsPerDay;

    readonly TopicHistory _history;

    /// <summary>Creates the grain and registers its handlers.</summary>
    public TopicGrain()
    {
        _history = new TopicHistory(this, () => State);
        On<TopicTrim>(_ => Trim());
        On<TopicClear>(_ => Clear());
        On<TopicPublish>(Publish);
        On<TopicSubscribe>(subscribe => Subscribe(subscribe.Grain ?? Sender));
        On<TopicUnsubscribe>(unsubscribe => Unsubscribe(unsubscribe.Grain ?? Sender));
        On<TopicDeliver>(_ =>
        {
            State.GoesOn = false;
            Deliver();
        });
        OnRead<TopicGet>(get => State.StoredSubscribers == 0 ? Subscribers() : Page(get.After));
        OnRead<TopicRead>(read => EventsFrom(State, read.From));
        Add(new TopicReaders(this).Handler);
    }

    /// <summary>Gets or sets a position above all that the topic can have had before a restore or a forced recovery.</summary>
    internal ulong PositionFloor { get; set; }

    /// <summary>Gets or sets the function that returns whether a subscriber's kind has <see cref="GrainKindOptions.UnsubscribeOnDelete"/>.</summary>
    internal Func<string, bool>? UnsubscribesOnDelete { get; set; }

    static GrainRef Sender => Turn.Current!.Caller ?? throw new ArgumentException("grain is missing; it is required when the caller is not a grain");

    /// <summary>Gets the subscribers of a topic that has outgrown its state, each with the position after which it receives events.</summary>
    DurableDictionary<string, ulong> Stored => new(this, "$subscribers");

    uint Count => State.StoredSubscribers + (uint)State.Subscribers.Count;

    TopicPublished Publish(TopicPublish publish)
    {
        if (publish.MessageType.Length == 0) throw new ArgumentException("message_type is empty");
        if (publish.Message.Length > GrainTopics.MaxEventBytes)
            throw new ArgumentException($"message has {publish.Message.Length} bytes; the limit for an event is {GrainTopics.MaxEventBytes}");
        var kept = State.Events.Sum(e => e.Message.Length);
        if (kept + publish.Message.Length > MaxBytesBehind)
            throw new RetryLaterException($"topic '{Identity}' is still delivering {kept} bytes of events; retry later", SubscribedKinds());

        if (State.LastPosition < PositionFloor) (State.FirstPosition, State.LastPosition) = (FirstPositionOf(State), PositionFloor);
        State.Events.Add(new TopicEvent
        {
            Position = ++State.LastPosition,
            TimeMs = (ulong)Now.ToUnixTimeMilliseconds(),
            MessageType = publish.MessageType,
            Message = publish.Message,
        });
        if (!State.GoesOn) Deliver();
        if (State.ExpiryMs == 0) ScheduleExpiry();
        return new TopicPublished { Position = State.LastPosition, Subscribers = Count };
    }

    /// <summary>This also sets the first reminder of a topic from release 0.7.0.</summary>
    void Trim()
    {
        _history.OnReminder();
        var nowMs = (ulong)Now.ToUnixTimeMilliseconds();
        if (State.ExpiryMs > nowMs) return;
        RemoveSentUntil(nowMs - RetentionMs);
        State.ExpiryMs = 0;
        ScheduleExpiry();
    }

    TopicEvents Clear()
    {
        if (Turn.Required.Caller is not null) throw new GrainRefusedException("only an operator can clear a topic");
        RemoveSentUntil(ulong.MaxValue);
        return EventsFrom(State, 0);
    }

    /// <summary>The history is older than the events in the state, and must not leave a gap before them.</summary>
    void RemoveSentUntil(ulong timeMs)
    {
        while (State.Events is [var oldest, ..] && oldest.Position <= State.SentPosition && oldest.TimeMs <= timeMs)
        {
            if (State.HistoryPosition > 0) _history.Clear();
            State.HistoryPosition = 0;
            RemoveOldest();
        }
    }

    void RemoveOldest()
    {
        if (State.FirstPosition > 0) State.FirstPosition = State.Events[0].Position + 1;
        State.Events.RemoveAt(0);
    }

    /// <summary>The reminder fires at most once an hour, even if an event cannot be removed yet.</summary>
    void ScheduleExpiry()
    {
        if (State.Events.Count == 0) return;
        State.ExpiryMs = Math.Max(State.Events[0].TimeMs + RetentionMs, (ulong)Now.AddHours(1).ToUnixTimeMilliseconds());
        RemindAt("expire", DateTimeOffset.FromUnixTimeMilliseconds((long)State.ExpiryMs), new TopicTrim());
    }

    TopicSubscribers Subscribe(GrainRef grain)
    {
        if (GrainAddress.CheckKind(grain.Kind) is { } wrong) throw new ArgumentException(wrong);
        if (Keyspace.RequestValidation.CheckKey(grain.Identity) is { } invalid) throw new ArgumentException(invalid.Message);
        if (UnsubscribesOnDelete?.Invoke(grain.Kind) == true && !grain.Equals(Turn.Required.Caller))
            Send(grain.Kind, grain.Identity, new TopicSubscribe());
        if (State.StoredSubscribers > 0 && Stored.TryGetValue(KeyOf(grain), out var after) && after == ErasureRules.EndedSubscription)
            Stored[KeyOf(grain)] = State.LastPosition;
        if (State.StoredSubscribers > 0 ? Stored.ContainsKey(KeyOf(grain)) : IndexOf(grain) >= 0) return Subscribers();
        var limit = CanChangeCollections ? SubscriberLimit : MaxSubscribers;
        if (Count >= limit) throw new InvalidOperationException($"topic '{Identity}' has reached its limit of {limit} subscribers");
        if (State.Subscribers.Count >= MaxSubscribers) StoreSubscribers();
        if (State.StoredSubscribers == 0)
        {
            State.Subscribers.Add(new TopicSubscriber { Grain = grain, After = State.LastPosition });
        }
        else
        {
            Stored.Add(KeyOf(grain), State.LastPosition);
            State.StoredSubscribers++;
        }

        return Subscribers();
    }

    /// <summary>
    /// Moves the subscribers from the state to the dictionary. Their order changes, so those that have been sent the current event are marked as
    /// subscribed after it.
    /// </summary>
    void StoreSubscribers()
    {
        var current = State.Events.FirstOrDefault(e => e.Position > State.SentPosition)?.Position ?? 0;
        foreach (var (index, subscriber) in State.Subscribers.Index())
            Stored.Add(KeyOf(subscriber.Grain), index < State.SentSubscribers ? Math.Max(current, subscriber.After) : subscriber.After);
        (State.StoredSubscribers, State.SentSubscribers, State.ResumeAt) = ((uint)State.Subscribers.Count, 0, "");
        State.Subscribers.Clear();
    }

    TopicSubscribers Unsubscribe(GrainRef grain)
    {
        if (State.StoredSubscribers > 0 && GrainAddress.CheckKind(grain.Kind) is null && Stored.Remove(KeyOf(grain))) State.StoredSubscribers--;
        var at = IndexOf(grain);
        if (at >= 0)
        {
            State.Subscribers.RemoveAt(at);
            if (at < State.SentSubscribers) State.SentSubscribers--;
        }

        return Subscribers();
    }

    TopicSubscribers Subscribers() =>
        new() { Grains = { State.Subscribers.Select(s => s.Grain) }, NextPosition = State.LastPosition + 1, Count = Count };

    TopicSubscribers Page(GrainRef? after)
    {
        var (page, bytes) = (Subscribers(), 0);
        foreach (var (key, position) in Stored.From(after is null ? "" : KeyOf(after) + '\0'))
        {
            if (position == ErasureRules.EndedSubscription) continue;
            if (page.Grains.Count == MaxSubscribers || bytes > GrainLimits.TopicBytesPerTurn)
            {
                page.ContinueAfter = page.Grains[^1];
                break;
            }

            page.Grains.Add(GrainOf(key));
            bytes += page.Grains[^1].CalculateSize();
        }

        return page;
    }

    List<string> SubscribedKinds()
    {
        var kinds = State.Subscribers.Select(subscriber => subscriber.Grain.Kind).Distinct().ToList();
        // A key has a slash after its kind, and "0" is the next character.
        for (var from = ""; State.StoredSubscribers > 0 && Stored.From(from).FirstOrDefault().Key is { } key; from = kinds[^1] + "0")
            kinds.Add(GrainStatePart.KindOf(key));
        return kinds;
    }

    static string KeyOf(GrainRef grain) => GrainStatePart.KeyOf(grain.Kind, grain.Identity);

    static GrainRef GrainOf(string key) => new() { Kind = GrainStatePart.KindOf(key), Identity = GrainStatePart.IdentityOf(key) };

    /// <summary>Returns one page of events. The state may be newer than the turn's history, in which case the reader's next call continues.</summary>
    internal TopicEvents EventsFrom(TopicState state, ulong from)
    {
        var firstInState = FirstPositionOf(state);
        var page = new TopicEvents
        {
            FirstPosition = state.HistoryPosition > 0 ? state.HistoryPosition : firstInState,
            NextPosition = state.LastPosition + 1,
        };
        if (from >= firstInState)
        {
            page.Events.Add(state.Events.Where(e => e.Position >= from));
        }
        else if (from >= page.FirstPosition)
        {
            page.Events.Add(_history.Page(_history.From(_history.Find(e => e.Position >= from)), GrainLimits.TopicBytesPerTurn));
            page.NextPosition = page.Events is [.., var last] ? last.Position + 1 : from;
        }

        return page;
    }

    /// <summary>Returns the lowest position from which a reader misses no event. It may lie in a gap that a restore has left.</summary>
    static ulong FirstPositionOf(TopicState state) =>
        state.FirstPosition > 0 ? state.FirstPosition : state.Events.Count == 0 ? state.LastPosition + 1 : state.Events[0].Position;

    /// <summary>Sends as many events as one turn allows, and sends itself a message to continue with the rest.</summary>
    void Deliver()
    {
        RequestContext.Clear(); // This turn may also deliver the events of other publishers.
        int messages = 0, bytes = 0, examined = 0;
        foreach (var next in State.Events.Where(e => e.Position > State.SentPosition).ToArray())
        {
            for (; State.SentSubscribers < State.Subscribers.Count; State.SentSubscribers++)
            {
                var subscriber = State.Subscribers[(int)State.SentSubscribers];
                if (next.Position > subscriber.After && !TrySend(subscriber.Grain, next)) return;
            }

            foreach (var (key, after) in State.StoredSubscribers > 0 ? Stored.From(State.ResumeAt) : [])
            {
                State.ResumeAt = key;
                var hasEnded = after == ErasureRules.EndedSubscription;
                if (hasEnded && Stored.Remove(key)) State.StoredSubscribers--;

                // A removal ends the enumeration, so the next turn continues.
                if (hasEnded || ++examined > ExaminedPerTurn) Postpone();
                if (State.GoesOn || (next.Position > after && !TrySend(GrainOf(key), next))) return;
            }

            (State.SentPosition, State.SentSubscribers, State.ResumeAt) = (next.Position, 0, "");
        }

        Forget();

        bool TrySend(GrainRef subscriber, TopicEvent next)
        {
            if (messages == MessagesPerTurn || bytes > GrainLimits.TopicBytesPerTurn)
            {
                Postpone();
                return false;
            }

            Send(subscriber.Kind, subscriber.Identity, next.MessageType, next.Message);
            messages++;
            bytes += OverheadBytes + next.Message.Length + subscriber.CalculateSize();
            return true;
        }
    }

    void Postpone()
    {
        State.GoesOn = true;
        Send(KindName, Identity, new TopicDeliver());
    }

    /// <summary>Moves the events that exceed the limits of the state to the history. A host without collections drops them.</summary>
    void Forget()
    {
        var keepsHistory = CanChangeCollections;
        var bytes = State.Events.Sum(e => e.Message.Length);
        var movedBytes = 0;
        while (State.Events.Count > 1 && (State.Events.Count > MaxEvents || bytes > MaxEventBytes))
        {
            if (movedBytes > GrainLimits.TopicBytesPerTurn)
            {
                Postpone();
                break;
            }

            var oldest = State.Events[0];
            if (keepsHistory)
            {
                if (State.HistoryPosition == 0) State.HistoryPosition = FirstPositionOf(State);
                movedBytes += _history.Append(oldest);
            }

            bytes -= oldest.Message.Length;
            RemoveOldest();
        }

        if (movedBytes > 0) _history.Trim();
    }

    int IndexOf(GrainRef grain)
    {
        for (var i = 0; i < State.Subscribers.Count; i++)
            if (State.Subscribers[i].Grain.Equals(grain)) return i;
        return -1;
    }
}
