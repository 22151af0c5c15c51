namespace ActorCluster.Grains.Model;

/// <summary>Defines the limits of turns, reminders, collections and topics. <c>GrainLimitsTests</c> asserts their relations.</summary>
static class GrainLimits
{
    /// <summary>How long the replies to the calls of a delivery, or of a call with an idempotency key, wait for its retry.</summary>
    public const uint FirstRepliesMs = 60 * 60 * 1000;

    /// <summary>The maximum length of a call chain, that is, the number of nested turns that can wait for a call.</summary>
    public const int CallChain = 32;

    /// <summary>The maximum number of turns that share a log entry.</summary>
    public const int TurnsPerBatch = 512;

    /// <summary>The size of a batch's replies and effects, in bytes, at which it takes no further turn.</summary>
    public const int BatchBytes = 256 * 1024;

    /// <summary>The running time of a batch, in milliseconds, after which it takes no further turn.</summary>
    public const int BatchMs = 20;

    /// <summary>How long a batch may keep running after it has made a request, in milliseconds. Its handler is then assumed to wait for it.</summary>
    public const int BlockedBatchMs = 1_000;

    /// <summary>How long a kind runs no batches in a partition after the log has rejected one, in milliseconds.</summary>
    public const int BatchPauseMs = 2_000;

    /// <summary>The size of the arguments of a grain's reentrant calls in progress, in bytes, at which it accepts no further one.</summary>
    public const int ReentrantBytes = 64 * 1024 * 1024;

    /// <summary>How long a turn blocks the call of another grain before a search for a deadlock starts, in milliseconds.</summary>
    public const int DeadlockCheckMs = 400;

    /// <summary>The maximum number of turns that one search for a deadlock examines.</summary>
    public const int DeadlockTurns = 256;

    /// <summary>The size of the call chains, in bytes, at which a grain lists no further blocked call for that search.</summary>
    public const int DeadlockChainBytes = 32 * 1024;

    /// <summary>The size of a state, in bytes, from which it stays deserialized between turns and its changes are logged as deltas.</summary>
    public const int LargeStateBytes = 1024;

    /// <summary>The size up to which each read gets its own copy of a plain state. Reads of a larger one reuse a copy that is unchanged.</summary>
    public const int CopiedStateBytes = 16 * 1024;

    /// <summary>How long an <see cref="AtMostOnceAttribute"/> handler may run. Its partition remembers the start for twice as long.</summary>
    public static readonly TimeSpan LongestAtMostOnce = TimeSpan.FromMilliseconds(Keyspace.IdempotencyTable.KeptMs / 2);

    /// <summary>The maximum number of messages that one turn can send.</summary>
    public const int MessagesPerTurn = 1_000;

    /// <summary>The length at which the text of a delivery failure is truncated. An exception's message can be arbitrarily long.</summary>
    public const int FailureTextLength = 4096;

    /// <summary>The maximum number of reminders per grain.</summary>
    public const int RemindersPerGrain = 100;

    /// <summary>The maximum length of a reminder's name, in characters.</summary>
    public const int ReminderNameLength = 128;

    /// <summary>The maximum size of a reminder's message, in bytes.</summary>
    public const int ReminderBytes = 64 * 1024;

    /// <summary>The maximum number of a grain's collections that have items. It bounds the work of deleting the grain.</summary>
    public const int CollectionsPerGrain = 1_000;

    /// <summary>The maximum length of a collection's name, in characters.</summary>
    public const int CollectionNameLength = 128;

    /// <summary>The maximum size of a key in a durable dictionary, in bytes.</summary>
    public const int CollectionKeyBytes = 2 * 1024;

    /// <summary>The maximum size of a serialized value in a durable collection, in bytes.</summary>
    public const int CollectionValueBytes = 1_000 * 1024;

    /// <summary>The maximum size of the mutable values that a writing turn can take from its collections, in bytes.</summary>
    public const int TrackedBytesPerTurn = 32 * 1024 * 1024;

    /// <summary>The maximum number of grains that can subscribe to one topic.</summary>
    public const int TopicSubscribers = 100_000;

    /// <summary>The maximum number of subscribers in a topic's state and in one response. A topic with more keeps them in a collection.</summary>
    public const int ListedSubscribers = 1_000;

    /// <summary>The maximum number of events that a topic retains for readers.</summary>
    public const int RetainedEvents = 1_000;

    /// <summary>How long a topic without keys retains an event, in days.</summary>
    public const int RetainedEventDays = 7;

    /// <summary>The maximum total size of the events that a topic retains for readers, in bytes.</summary>
    public const int RetainedEventBytes = 128 * 1024;

    /// <summary>The maximum size of the events that a topic has not sent to all subscribers, in bytes. Beyond it, new events are rejected.</summary>
    public const int TopicBacklogBytes = 512 * 1024;

    /// <summary>The size at which one turn of a topic stops sending, in bytes.</summary>
    public const int TopicBytesPerTurn = 256 * 1024;

    /// <summary>The longest time that a caller's deadline gives a handler or a transaction.</summary>
    public static readonly TimeSpan LongestCall = TimeSpan.FromMinutes(10);

    /// <summary>The longest timeout that a method can declare.</summary>
    public static readonly TimeSpan LongestDeclaredTimeout = TimeSpan.FromDays(1);
}
