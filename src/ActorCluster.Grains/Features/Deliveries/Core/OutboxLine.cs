using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Deliveries;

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

    /// <summary>Gets or sets how many of the first messages had an attempt with an unknown outcome.</summary>
    public int MayBeTaken { get; set; }

    /// <summary>Gets how many messages may travel with the first one.</summary>
    public int MaxFollowers { get; private set; } = 4;

    /// <summary>Gets or sets the failed attempts of the first message; null before its first failure under this leader.</summary>
    public DeliveryRetry? Retry { get; set; }

    /// <summary>Gets whether it carries the events of a keyed topic, and their subscriber waits for a full backlog or topic.</summary>
    public bool BlocksShard => pair.FromKind == Calls.TopicShards.Kind && Retry?.Last.FullBacklogs.Count > 0;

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

    /// <summary>Prepares the line for another first message.</summary>
    public void Restart()
    {
        Plan = LinePlan.Deliver;
        IsFirstClosed = false;
        MayBeTaken = Math.Max(0, MayBeTaken - 1);
    }

    /// <summary>Sizes the next batch by what the receiver took of the last one, so that a slow handler does not run into a timeout.</summary>
    public void Resize(int followersTaken, long nowMs)
    {
        var wanted = nowMs - StartedMs > ReceiverWindows.SlowMs ? followersTaken / 2 : followersTaken * 4;
        MaxFollowers = Math.Clamp(wanted, 1, DeliveryLimits.BatchMessages - 1);
    }

    public static long BytesOf(PendingMessage message) => DeliveryLimits.OverheadBytes + message.Message.Message.Length;
}
