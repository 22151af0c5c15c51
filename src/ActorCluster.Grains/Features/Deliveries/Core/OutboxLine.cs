using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Effects;

/// <summary>What the leader does with the first message of a line.</summary>
enum LinePlan
{
    Deliver,

    /// <summary>The leader closes its sequence number, and then moves it to the dead-letter queue.</summary>
    DeadLetter,

    /// <summary>The leader closes its sequence number, and then moves the whole line to the end of the channel.</summary>
    Renumber,
}

/// <summary>The pending messages of one grain to one other, as their partition's leader tracks them.</summary>
sealed class OutboxLine(GrainPair pair)
{
    readonly LinkedList<PendingMessage> _messages = new();

    public GrainPair Pair => pair;

    /// <summary>Gets the messages in their order.</summary>
    public IReadOnlyCollection<PendingMessage> Messages => _messages;

    /// <summary>Gets the approximate memory that the messages take.</summary>
    public long Bytes { get; private set; }

    public PendingMessage First => _messages.First!.Value;

    public PendingMessage? Second => _messages.First!.Next?.Value;

    /// <summary>Gets the message that the next request is about.</summary>
    public PendingMessage Current => IsFirstClosed ? Second! : First;

    public LinePlan Plan { get; set; }

    /// <summary>Gets or sets whether the first message is known to be closed.</summary>
    public bool IsFirstClosed { get; set; }

    /// <summary>Gets or sets whether an attempt at the first message had an unknown outcome.</summary>
    public bool MayBeTaken { get; set; }

    /// <summary>Gets or sets the failed attempts of the first message; null before its first failure under this leader.</summary>
    public DeliveryRetry? Retry { get; set; }

    /// <summary>Gets or sets the method whose deployment the previous message waited for in vain. Later calls of it do not wait again.</summary>
    public string? NeverDeployed { get; set; }

    /// <summary>Gets or sets when the request in flight was sent.</summary>
    public long StartedMs { get; set; }

    public void Add(PendingMessage message)
    {
        _messages.AddLast(message);
        Bytes += BytesOf(message);
    }

    /// <summary>Removes the first or the second message.</summary>
    public void Remove(PendingMessage message)
    {
        _messages.Remove(ReferenceEquals(message, First) ? _messages.First! : _messages.First!.Next!);
        Bytes -= BytesOf(message);
    }

    /// <summary>Prepares the line for a first message that has not been attempted under its number.</summary>
    public void Restart() => (Plan, IsFirstClosed, MayBeTaken) = (LinePlan.Deliver, false, false);

    public static long BytesOf(PendingMessage message) => DeliveryLimits.OverheadBytes + message.Message.Message.Length;
}
