using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>Describes a reminder of a grain.</summary>
/// <param name="Name">The reminder's name.</param>
/// <param name="Due">The time at which the reminder is next due.</param>
/// <param name="Repeats">Whether the reminder repeats after that.</param>
public sealed record GrainReminder(string Name, DateTimeOffset Due, bool Repeats);

// A handler's side effects, apart from its state and reply. They all commit atomically in the same log entry.
public abstract partial class ReplicatedGrain
{
    /// <summary>The maximum number of messages that one turn can send.</summary>
    public const int MaxMessagesPerTurn = GrainLimits.MessagesPerTurn;

    /// <summary>The maximum number of reminders per grain.</summary>
    public const int MaxReminders = GrainLimits.RemindersPerGrain;

    /// <summary>The maximum length of a reminder's name, in characters.</summary>
    public const int MaxReminderName = GrainLimits.ReminderNameLength;

    /// <summary>The maximum size of a reminder's message, in bytes.</summary>
    public const int MaxReminderBytes = GrainLimits.ReminderBytes;

    /// <summary>The shortest period of a repeating reminder.</summary>
    public static readonly TimeSpan MinReminderPeriod = TimeSpan.FromSeconds(1);

    /// <summary>The cluster information that the hosting node provides.</summary>
    internal EffectsScope Scope { get; set; } = EffectsScope.None;

    /// <summary>Gets the grain's reminders, including the current turn's changes, ordered by name.</summary>
    protected IReadOnlyList<GrainReminder> Reminders => DescribeReminders(RunningWork?.Reminders ?? Committed.Reminders);

    /// <summary>
    /// Sends a one-way message to a grain, which processes it exactly once, even if nodes or connections fail. The message is sent after the turn has
    /// committed, and no caller waits for it. Messages from one grain to another arrive in order. If the receiver's handler keeps failing, the
    /// message becomes a dead letter, and the sender gets an <see cref="Undelivered"/> message if it has a handler for that.
    /// </summary>
    /// <param name="kind">The receiver's kind.</param>
    /// <param name="identity">The receiver's identity. A grain can send to itself.</param>
    /// <param name="message">The message to send.</param>
    /// <exception cref="ArgumentException">An argument is invalid. The message names the argument and its limit.</exception>
    /// <exception cref="InvalidOperationException">The method is called outside a handler of this grain, or the turn exceeds its limits.</exception>
    protected void Send(string kind, string identity, IMessage message) =>
        Send(kind, identity, message.Descriptor.FullName, ProtobufRoundTrip.Write(message));

    /// <summary>
    /// Sends a one-way call with the guarantees of <see cref="Send(string, string, IMessage)"/>, for example <c>Send(to =>
    /// to.Account("bob").DepositAsync(amount))</c>. The reply is discarded.
    /// </summary>
    /// <param name="call">Makes one or more calls. It cannot await a result.</param>
    /// <exception cref="ArgumentException">An argument is invalid. The message names the argument and its limit.</exception>
    /// <exception cref="InvalidOperationException">The method is called outside a handler of this grain, or the turn exceeds its limits.</exception>
    protected void Send(Action<IGrainCaller> call) => Send(CallRecorder.WithoutTask(call));

    /// <inheritdoc cref="Send(Action{IGrainCaller})"/>
    protected void Send(Func<IGrainCaller, Task> call)
    {
        var calls = CallRecorder.AllOf(this, call);
        using var turn = LockWork();
        foreach (var sent in calls) turn.Effects.Send(sent.Kind, sent.Identity, sent.Call.MessageType, sent.Call.Message, sent.IdempotencyKey);
    }

    internal void Send(string kind, string identity, string messageType, ByteString message)
    {
        using var turn = LockWork();
        turn.Effects.Send(kind, identity, messageType, message);
    }

    /// <summary>Sets a reminder that sends this grain a message once, after a delay. It replaces any reminder with the same name.</summary>
    /// <exception cref="ArgumentException">An argument is invalid. The message names the argument and its limit.</exception>
    protected void Remind(string name, TimeSpan after, IMessage message) => RemindAt(name, DueAfter(after, nameof(after)), message);

    /// <summary>
    /// Sets a reminder that calls this grain once, after a delay, for example <c>Remind("expire", after, me => me.Order(Identity).ExpireAsync())</c>.
    /// It replaces any reminder with the same name.
    /// </summary>
    /// <exception cref="ArgumentException">An argument is invalid or exceeds its limit, or the call targets another grain.</exception>
    protected void Remind(string name, TimeSpan after, Action<IGrainCaller> call) => Remind(name, after, CallRecorder.WithoutTask(call));

    /// <inheritdoc cref="Remind(string, TimeSpan, Action{IGrainCaller})"/>
    protected void Remind(string name, TimeSpan after, Func<IGrainCaller, Task> call) => Remind(name, after, CallRecorder.OfItself(this, call));

    /// <summary>
    /// Sets a reminder that sends this grain a message once, at a given time. A time in the past is due immediately. It replaces any reminder with
    /// the same name.
    /// </summary>
    /// <exception cref="ArgumentException">An argument is invalid. The message names the argument and its limit.</exception>
    protected void RemindAt(string name, DateTimeOffset at, IMessage message)
    {
        using var turn = LockWork();
        turn.Effects.Remind(name, at, message);
    }

    /// <summary>
    /// Sets a reminder that calls this grain once, at a given time. A time in the past is due immediately. It replaces any reminder with the same
    /// name.
    /// </summary>
    /// <exception cref="ArgumentException">An argument is invalid or exceeds its limit, or the call targets another grain.</exception>
    protected void RemindAt(string name, DateTimeOffset at, Action<IGrainCaller> call) => RemindAt(name, at, CallRecorder.WithoutTask(call));

    /// <inheritdoc cref="RemindAt(string, DateTimeOffset, Action{IGrainCaller})"/>
    protected void RemindAt(string name, DateTimeOffset at, Func<IGrainCaller, Task> call) => RemindAt(name, at, CallRecorder.OfItself(this, call));

    /// <summary>Sets a reminder that repeats at a fixed period. It replaces any reminder with the same name.</summary>
    /// <remarks>In <c>OnActivateAsync</c>, it postpones a repeating reminder only if it has another period and a first delay.</remarks>
    /// <param name="name">The reminder's name within the grain.</param>
    /// <param name="period">The time between ticks. It must be at least <see cref="MinReminderPeriod"/>.</param>
    /// <param name="message">The message that the grain receives.</param>
    /// <param name="first">The delay before the first tick, or null for one period.</param>
    /// <param name="missed">How to handle ticks that no node could execute when they were due.</param>
    /// <exception cref="ArgumentException">An argument is invalid. The message names the argument and its limit.</exception>
    protected void RemindEvery(string name, TimeSpan period, IMessage message, TimeSpan? first = null, MissedTicks missed = MissedTicks.Once)
    {
        if (period < MinReminderPeriod)
            throw new ArgumentOutOfRangeException(nameof(period), period, $"period must be at least {MinReminderPeriod.TotalSeconds} s");
        var schedule = new ReminderSchedule { PeriodMs = (ulong)period.TotalMilliseconds, Missed = missed };
        using var turn = LockWork();
        turn.Effects.Remind(name, DueAfter(first ?? period, nameof(first)), message, schedule);
    }

    /// <inheritdoc cref="RemindEvery(string, TimeSpan, IMessage, TimeSpan?, MissedTicks)"/>
    /// <param name="name">The reminder's name within the grain.</param>
    /// <param name="period">The time between ticks. It must be at least <see cref="MinReminderPeriod"/>.</param>
    /// <param name="call">Makes one call to this grain.</param>
    /// <param name="first">The delay before the first tick, or null for one period.</param>
    /// <param name="missed">How to handle ticks that no node could execute when they were due.</param>
    protected void RemindEvery(
        string name, TimeSpan period, Action<IGrainCaller> call, TimeSpan? first = null, MissedTicks missed = MissedTicks.Once) =>
        RemindEvery(name, period, CallRecorder.WithoutTask(call), first, missed);

    /// <inheritdoc cref="RemindEvery(string, TimeSpan, Action{IGrainCaller}, TimeSpan?, MissedTicks)"/>
    protected void RemindEvery(
        string name, TimeSpan period, Func<IGrainCaller, Task> call, TimeSpan? first = null, MissedTicks missed = MissedTicks.Once) =>
        RemindEvery(name, period, CallRecorder.OfItself(this, call), first, missed);

    /// <summary>Sets a reminder that repeats on a cron schedule. It replaces any reminder with the same name.</summary>
    /// <param name="name">The reminder's name within the grain.</param>
    /// <param name="cron">
    /// A cron expression with the fields minute, hour, day of month, month and day of week, such as <c>30 3 * * MON-FRI</c>. If it has six fields,
    /// the first field gives the seconds.
    /// </param>
    /// <param name="timeZone">An IANA time zone name, such as <c>Europe/Berlin</c>, or an empty string for UTC.</param>
    /// <param name="message">The message that the grain receives.</param>
    /// <param name="missed">How to handle ticks that no node could execute when they were due.</param>
    /// <exception cref="ArgumentException">An argument is invalid. The message names the argument and the problem.</exception>
    protected void RemindByCalendar(string name, string cron, string timeZone, IMessage message, MissedTicks missed = MissedTicks.Once)
    {
        using var turn = LockWork();
        turn.Effects.RemindByCalendar(name, cron, timeZone, message, missed);
    }

    /// <inheritdoc cref="RemindByCalendar(string, string, string, IMessage, MissedTicks)"/>
    /// <param name="name">The reminder's name within the grain.</param>
    /// <param name="cron">A cron expression with the fields minute, hour, day of month, month and day of week.</param>
    /// <param name="timeZone">An IANA time zone name, such as <c>Europe/Berlin</c>, or an empty string for UTC.</param>
    /// <param name="call">Makes one call to this grain.</param>
    /// <param name="missed">How to handle ticks that no node could execute when they were due.</param>
    protected void RemindByCalendar(string name, string cron, string timeZone, Action<IGrainCaller> call, MissedTicks missed = MissedTicks.Once) =>
        RemindByCalendar(name, cron, timeZone, CallRecorder.WithoutTask(call), missed);

    /// <inheritdoc cref="RemindByCalendar(string, string, string, Action{IGrainCaller}, MissedTicks)"/>
    protected void RemindByCalendar(
        string name, string cron, string timeZone, Func<IGrainCaller, Task> call, MissedTicks missed = MissedTicks.Once) =>
        RemindByCalendar(name, cron, timeZone, CallRecorder.OfItself(this, call), missed);

    /// <summary>Cancels a reminder. If no reminder has that name, the method does nothing.</summary>
    protected void CancelReminder(string name)
    {
        using var turn = LockWork();
        turn.Effects.CancelReminder(name);
    }

    /// <summary>
    /// Deletes the grain's state, collections and reminders when the turn commits. Messages that the turn sends are still delivered. The activation
    /// then ends, and the next message finds the grain in its initial state. A turn fails if it changes the state or sets a reminder afterward.
    /// </summary>
    /// <exception cref="InvalidOperationException">The method is called outside a handler of this grain.</exception>
    protected void DeleteState()
    {
        using var turn = LockWork();
        var work = turn.WorkForEffects;
        TopicSubscriptions.EndAll(this);
        work.DeleteState();
    }

    /// <summary>
    /// Lets the current turn commit although its partition or node is full, as long as the stored state is less than a sixteenth above its limit. All
    /// grains share that reserve, so use it only for a small turn that ends work, such as a cancellation.
    /// </summary>
    /// <exception cref="InvalidOperationException">The method is called outside a handler of this grain.</exception>
    protected void UseStorageReserve()
    {
        using var turn = LockWork();
        turn.WorkForEffects.UsesReserve = true;
    }

    /// <summary>
    /// Makes the turn commit its changes up to this point even if the handler throws afterward, as in "count a wrong PIN, then throw". The caller
    /// then gets the exception with the outcome <c>Unknown</c>, and so does a retry. A sent message or a reminder counts as delivered.
    /// </summary>
    /// <remarks>Nothing is committed before the turn ends, so a lost node still discards these changes.</remarks>
    /// <exception cref="InvalidOperationException">The code runs outside a writing turn of this grain, or in a transaction.</exception>
    protected void KeepChanges()
    {
        using var turn = LockWork();
        var work = turn.WorkForEffects;
        if (work.IsReadOnly || Calls.CallScope.Current?.Transaction is not null || Turn.Current is { RunsBlock: true })
            throw new InvalidOperationException("KeepChanges cannot be used in a read-only method or a transaction. Return the error as a result.");
        work.KeepChanges();
    }

    /// <summary>
    /// Publishes an event to a topic after the turn has committed. Every grain that has subscribed by then receives the message once, in the topic's
    /// order.
    /// </summary>
    /// <exception cref="ArgumentException">An argument is invalid. The message names the argument and its limit.</exception>
    protected void Publish(string topic, IMessage message) => Send(GrainTopics.Kind, topic, GrainTopics.PublishOf(topic, message));

    /// <summary>
    /// Subscribes the grain to a topic. The grain then receives every event as a message until it unsubscribes, even if it has been unloaded. It
    /// needs to subscribe only once.
    /// </summary>
    protected void Subscribe(string topic) => TopicSubscriptions.Add(this, topic);

    /// <summary>Unsubscribes the grain from a topic. Events that were published before the topic processes the request still arrive.</summary>
    protected void Unsubscribe(string topic) => TopicSubscriptions.Remove(this, topic);

    /// <summary>Converts reminders to the form that grains and tests see.</summary>
    internal static IReadOnlyList<GrainReminder> DescribeReminders(ReminderSet reminders) =>
        [.. reminders.All.Select(r => new GrainReminder(r.Name, DueTimes.Of(r.DueMs), r.Schedule is not null))];

    DateTimeOffset DueAfter(TimeSpan delay, string parameter) => delay == Timeout.InfiniteTimeSpan
        ? throw new ArgumentOutOfRangeException(parameter, "A reminder needs a finite delay. To remove one, call CancelReminder.")
        : DueTimes.After(Now, delay);
}
