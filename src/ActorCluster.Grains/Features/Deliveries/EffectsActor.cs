using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Proto;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>
/// The <c>effects</c> actor, which executes the side effects of turns for all partitions that this node leads. It delivers their outboxes and runs
/// the turns of their reminders. <see cref="OutboxSender"/> and <see cref="ReminderClock"/> decide what to do next. The next leader repeats any work
/// that is lost here, and that work takes effect only once.
/// </summary>
sealed class EffectsActor(EffectsActor.Services services) : IActor
{
    public const string ActorName = "effects";

    /// <summary>The delay before the actor retries a failed read or proposal.</summary>
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>The shortest time between two reports of a partition's delays. A report takes time in proportion to their number.</summary>
    const long ReportEveryMs = 100;

    const long MinBacklogBytes = 128 * 1024;

    readonly Dictionary<uint, LedPartition> _led = [];
    readonly EffectsCalls _calls = new(services);
    readonly EffectsLog _log = new();
    readonly long _start = services.Time.GetTimestamp();
    EventStreamSubscription<object>? _leaderships;
    ITimer? _timer;
    long _wakeAtMs = long.MaxValue;

    /// <summary>The actor's dependencies.</summary>
    /// <param name="State">This node's view of the keyspace.</param>
    /// <param name="Caller">Calls other partitions.</param>
    /// <param name="Grains">Calls this node's own activations.</param>
    /// <param name="HandlesUndelivered">Returns whether grains of a kind want to be notified of undeliverable messages.</param>
    /// <param name="Limits">The delivery windows and retry delays.</param>
    /// <param name="Options">The limits and timeouts of virtual actors.</param>
    /// <param name="Deadlines">Provides deadlines for this node's requests.</param>
    /// <param name="Time">The node's clock.</param>
    public sealed record Services(
        KeyspaceState State,
        PartitionCaller Caller,
        GrainService Grains,
        Func<string, bool> HandlesUndelivered,
        DeliveryLimits Limits,
        GrainOptions Options,
        Links.DeadlineTokens Deadlines,
        TimeProvider Time)
    {
        public required MemoryBudget Memory { get; init; }

        public required BackgroundPacers Pacers { get; init; }
    }

    /// <summary>
    /// Starts the actor. Call this before <see cref="PartitionHost.Spawn"/>, so that the node leads no partition before the actor has subscribed.
    /// </summary>
    public static PID Spawn(ActorSystem system, Services services) =>
        system.Root.SpawnNamed(Props.FromProducer(() => new EffectsActor(services)).FailingTheNode(system, ActorName), ActorName);

    long NowMs => (long)services.Time.GetElapsedTime(_start).TotalMilliseconds;

    ulong WallMs => (ulong)services.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                Start(context);
                break;
            case PartitionLeadership leadership:
                LeadershipChanged(context, leadership);
                break;
            case WorkCompleted happened:
                if (!IsLed(happened.Led)) break;
                Refresh(happened.Led);
                happened.Take(happened.Led);
                StartDueWork(context, happened.Led);
                break;
            case Wake:
                _wakeAtMs = long.MaxValue;
                foreach (var led in _led.Values.Where(l => l.WakeAtMs <= NowMs).ToArray()) StartDueWork(context, led);
                ScheduleWakeUp();
                break;
            case Stopping:
                _leaderships?.Unsubscribe();
                _timer?.Dispose();
                _led.Clear();
                break;
        }

        return Task.CompletedTask;
    }

    void Start(IContext context)
    {
        var (root, self) = (context.System.Root, context.Self);
        _leaderships = context.System.EventStream.Subscribe<PartitionLeadership>(change => root.Send(self, change));
        _timer = services.Time.CreateTimer(_ => root.Send(self, Wake.Instance), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        foreach (var leadership in services.State.Led) LeadershipChanged(context, leadership);
    }

    bool IsLed(LedPartition led) => _led.TryGetValue(led.Leadership.Partition.Id, out var now) && ReferenceEquals(now, led);

    void LeadershipChanged(IContext context, PartitionLeadership leadership)
    {
        var id = leadership.Partition.Id;
        if (_led.TryGetValue(id, out var known))
        {
            if (leadership.Leads && known.Leadership.Term == leadership.Term) return;
            _led.Remove(id);
            known.HasEnded = true;
            known.Part.Delays = DelayReport.Empty;
        }

        if (leadership.Leads && services.State.Replica(leadership.Partition.Group) is { } replica) Lead(context, leadership, replica);
    }

    void Lead(IContext context, PartitionLeadership leadership, PartitionReplica replica)
    {
        var led = _led[leadership.Partition.Id] = new LedPartition(leadership, replica, services.Limits, services.HandlesUndelivered);
        led.NodeReplicas = Math.Max(1, services.State.Map?.Partitions.Count(partition => partition.HasReplica(services.State.Self)) ?? 0);
        Begin(context, led);
    }

    /// <summary>Gives the pure parts the current capacities, wall clock and version floor.</summary>
    void Refresh(LedPartition led)
    {
        var capacity = new DeadLetterCapacity(services.Limits.MaxDeadLetterBytes - led.Part.DeadLetters.Totals.Bytes);
        (led.Outbox.DeadLetters, led.Reminders.DeadLetters, led.Outbox.WallOffsetMs) = (capacity, capacity, (long)WallMs - NowMs);
        led.Outbox.Floor = led.Replica.VersionFloor;
        // Messages are stored state, and followers store them too, so the free memory is divided among all replicas of the node.
        var free = Math.Min(services.Memory.Backlogs, services.Memory.State.Limit - services.Memory.State.Used);
        led.Outbox.Backlogs.Limit = Math.Min(services.Limits.MaxBacklogBytes, Math.Max(MinBacklogBytes, free / 2 / led.NodeReplicas));
    }

    /// <summary>Reads the pending effects and subscribes to later ones in a single step of the state machine, so that none is missed.</summary>
    void Begin(IContext context, LedPartition led)
    {
        var (root, self) = (context.System.Root, context.Self);
        Run(context, led, async () =>
        {
            while (!led.HasEnded && !services.State.EnsureTimeIsSet()) await Task.Delay(RetryDelay, services.Time);
            var (found, failure) = await led.Replica.ReadAsync(
                machine =>
                {
                    var part = machine.Part<GrainStatePart>();
                    // The part has one watcher, and the read of an ended leadership can run after that of its successor.
                    if (!led.HasEnded) part.Watch(Forward);
                    part.FindDue(0, 0, new HashSet<TickId>(), out var next);
                    return (Rows: part.CaptureRows(), NextMs: next, part.AreEffectsHeld);
                },
                services.Deadlines.After(services.Options.RequestTimeout));
            if (failure is not null)
            {
                await Task.Delay(RetryDelay, services.Time);
                return _ => Begin(context, led);
            }

            // The messages may be on disk. An idle actor keeps its last message, which must not keep those files open.
            using var rows = found.Rows;
            PendingMessage[] pending = [.. new OutboxView(rows).Messages];
            return l =>
            {
                l.Outbox.Begin(pending);
                l.Reminders.Set(found.NextMs);
                if (l.IsHeld is null) Hold(l, found.AreEffectsHeld); // A value that was received in the meantime is newer.
                l.IsReady = true;
            };
        });

        void Forward(EffectsApplied applied)
        {
            if (!led.HasEnded) root.Send(self, new WorkCompleted(led, l => Take(context, l, applied)));
        }
    }

    void Take(IContext context, LedPartition led, EffectsApplied applied)
    {
        foreach (var (letter, isSenderNotified) in applied.DeadLetters) Report(context, letter, isSenderNotified);
        if (!led.Outbox.TryApply(applied))
        {
            led.HasEnded = true;
            led.Part.Delays = DelayReport.Empty;
            Lead(context, led.Leadership, led.Replica);
            return;
        }

        led.Reminders.Set(applied.EarliestDueMs);
        if (applied.AreHeld is { } areHeld) Hold(led, areHeld);
    }

    void Hold(LedPartition led, bool isHeld)
    {
        if (isHeld) led.Part.Delays = DelayReport.Held(led.Leadership.Partition.Id);
        else if (led.IsHeld is true) ReportDelays(led);
        (led.IsHeld, led.WakeAtMs) = (isHeld, null);
        if (isHeld) _log.Held(led.Leadership.Partition.Id);
    }

    /// <summary>Starts the work that is due and schedules the next wake-up.</summary>
    void StartDueWork(IContext context, LedPartition led)
    {
        if (!led.IsReady || led.HasEnded || led.IsHeld is true) return;
        foreach (var order in led.Outbox.Next(NowMs)) Execute(context, led, order);
        foreach (var tick in led.Reminders.Next(WallMs)) Execute(context, led, tick);
        if (led.Reminders.TryBeginRead(WallMs, out var atMost)) ReadDueReminders(context, led, atMost);
        if (led.Reminders.TakeToVerify(WallMs) is { Count: > 0 } delayed) Verify(context, led, delayed);
        Commit(context, led);
        if (led.HaveDelaysChanged && NowMs >= led.ReportAtMs) ReportDelays(led);

        var reminders = led.Reminders.WakeAtMs;
        var (now, wall) = (NowMs, WallMs);
        // The wall clock can be adjusted at any time, so check it at least once a minute while a reminder is pending.
        var byWall = reminders == ulong.MaxValue ? long.MaxValue : now + (long)Math.Min(reminders > wall ? reminders - wall : 0, 60_000);
        var next = Math.Min(Math.Min(byWall, led.Outbox.WakeAtMs ?? long.MaxValue), led.HaveDelaysChanged ? led.ReportAtMs : long.MaxValue);
        led.WakeAtMs = next == long.MaxValue ? null : next;
        if (led.WakeAtMs < _wakeAtMs) ScheduleWakeUp();
    }

    void ScheduleWakeUp()
    {
        var next = _led.Values.Min(l => l.WakeAtMs) ?? long.MaxValue;
        if (next == _wakeAtMs) return;
        _wakeAtMs = next;
        _timer!.Change(
            next == long.MaxValue ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(Math.Max(1, next - NowMs)),
            Timeout.InfiniteTimeSpan);
    }

    void Execute(IContext context, LedPartition led, OutboxCommand order) => Run(context, led, async () =>
    {
        switch (order)
        {
            case OutboxCommand.Open open:
                var (channel, notOpened) = await _calls.CallChannelAsync(new ChannelRequest { From = From(led, open), Key = open.Key });
                return l => l.Outbox.Opened(open, notOpened is null ? channel!.SessionId : 0, NowMs, channel?.LowestPending ?? 0);
            case OutboxCommand.Close close:
                var key = close.Message.Message.Identity;
                var (closed, notClosed) = await _calls.CallChannelAsync(
                    new ChannelRequest { From = From(led, close), Key = key, Close = close.Session });
                return l => l.Outbox.Closed(close, notClosed, closed?.Taken ?? false, NowMs);
            case OutboxCommand.Deliver deliver:
                var (failure, followers) = await _calls.DeliverAsync(deliver);
                return l => l.Outbox.Delivered(deliver, failure, NowMs, followers);
            default:
                throw new InvalidOperationException($"unknown outbox command {order}");
        }
    });

    /// <summary>Returns the partition id by which the receivers know the sender.</summary>
    static uint From(LedPartition led, OutboxCommand order) => order.Channel == 0 ? led.Leadership.Partition.Id : order.Channel - 1;

    void ReadDueReminders(IContext context, LedPartition led, int atMost)
    {
        var known = led.Reminders.Known;
        var now = WallMs;
        Run(context, led, async () =>
        {
            var (found, failure) = await led.Replica.ReadAsync(
                machine => (Due: machine.Part<GrainStatePart>().FindDue(now, atMost, known, out var next), NextMs: next),
                services.Deadlines.After(services.Options.RequestTimeout));
            if (failure is not null) return l => l.Reminders.ReadFailed(WallMs);
            return l => l.Reminders.ReadCompleted(found.Due!, found.NextMs, WallMs);
        });
    }

    void Execute(IContext context, LedPartition led, TickCommand order) => Run(context, led, async () =>
    {
        var failure = await services.Pacers.Of(order.Due.Kind).RunAsync(() => _calls.TickAsync(order));
        return l => l.Reminders.Ended(order.Due.Id, failure, WallMs);
    });

    /// <summary>Finds the delayed ticks that are no longer due. If the read fails, the next check finds them.</summary>
    void Verify(IContext context, LedPartition led, IReadOnlyList<TickId> ticks) => Run(context, led, async () =>
    {
        var (obsolete, _) = await led.Replica.ReadAsync(
            _ => ticks.Where(tick => !led.Part.IsDue(tick)).ToArray(), services.Deadlines.After(services.Options.RequestTimeout));
        return l => l.Reminders.Forget(obsolete ?? []);
    });

    /// <summary>Commits the progress since the last commit in a single entry.</summary>
    void Commit(IContext context, LedPartition led)
    {
        if (led.Committing is not null) return;
        var progress = led.Reminders.TakeProgress();
        progress.Channels.Add(led.Outbox.TakeSettled());
        if (progress.CalculateSize() == 0) return;
        if (progress.DeadTicks.Count > 0 || progress.Channels.Any(c => c.Dead.Count > 0))
            progress.MaxDeadLetterBytes = services.Limits.MaxDeadLetterBytes;
        led.Committing = progress;
        Propose(context, led, progress);
    }

    void Propose(IContext context, LedPartition led, EffectsProgress progress) => Run(context, led, async () =>
    {
        var command = Commands.Of(GrainStatePart.PartName, new GrainCommand { Progress = progress }.ToByteString(), null, 0, led.Replica.NowMs);
        var (_, failure, _) = await led.Replica.ProposeWithIndexAsync(command, services.Deadlines.After(services.Options.RequestTimeout));
        if (failure is not null)
        {
            // The entry may have been applied, but it is safe to apply it again.
            await Task.Delay(RetryDelay, services.Time);
            return l => Propose(context, l, progress);
        }

        return l =>
        {
            l.Committing = null;
            l.Outbox.Committed(progress.Channels);
            l.Reminders.Committed(progress, WallMs);
        };
    });

    void ReportDelays(LedPartition led)
    {
        Delay[] delays = [.. led.Outbox.TakeDelays(), .. led.Reminders.TakeDelays()];
        led.Part.Delays = new DelayReport(led.Leadership.Partition.Id, delays, led.Reminders.IsBacklogFull, led.Outbox.Backlogs.Limit)
        {
            Backlogs = led.Outbox.Backlogs.FindFull(led.Outbox.Lines, WallMs),
            ShardBlockers = led.Outbox.FindShardBlockers(),
        };
        led.ReportAtMs = NowMs + ReportEveryMs + (delays.Length / 20) + (led.Outbox.Lines.Count / 200);
        _log.Delayed(delays, NowMs);
    }

    void Report(IContext context, DeadLetter letter, bool isSenderNotified)
    {
        GrainMetrics.GivenUp.Add(1, new KeyValuePair<string, object?>("kind", letter.Kind));
        _log.DeadLettered(letter);
        var sender = GrainStatePart.KeyOf(letter.SenderKind, letter.SenderIdentity);
        context.System.EventStream.Publish(
            new GrainMessageGivenUp(letter.Kind, letter.Identity, letter.MessageType, sender, letter.Failure.Message, isSenderNotified)
            {
                DeadLetterId = letter.Id,
            });
    }

    /// <summary>Starts work outside the actor. The actor processes the result if this node still leads the partition.</summary>
    static void Run(IContext context, LedPartition led, Func<Task<Action<LedPartition>>> work)
    {
        var (root, self) = (context.System.Root, context.Self);
        _ = RunAsync();

        async Task RunAsync()
        {
            Action<LedPartition> take;
            try
            {
                take = await work();
            }
            catch (Exception e)
            {
                // Otherwise the actor would wait for this result forever. Its supervisor turns the exception into a node failure.
                take = _ => throw new InvalidOperationException($"partition {led.Leadership.Partition.Id}: {e.Message}", e);
            }

            root.Send(self, new WorkCompleted(led, take));
        }
    }

    sealed record WorkCompleted(LedPartition Led, Action<LedPartition> Take);

    sealed class Wake
    {
        public static readonly Wake Instance = new();
    }
}
