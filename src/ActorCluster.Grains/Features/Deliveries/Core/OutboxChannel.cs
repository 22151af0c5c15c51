using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>A sequence of numbered messages to one partition, as the sending partition's leader tracks it.</summary>
/// <param name="first">Its first pending message.</param>
sealed class OutboxChannel(PendingMessage first)
{
    public uint Partition { get; } = first.Message.Partition;

    public uint Number { get; } = first.Channel;

    /// <summary>Gets whether a split or a merge closed the channel. It gets no new messages, and its lowest pending number is fixed.</summary>
    public bool IsClosed { get; } = first.LowestPending > 0;

    /// <summary>Gets or sets the id of the receiver's session, or 0 while it is unknown.</summary>
    public ulong SessionId { get; set; }

    /// <summary>Gets or sets the highest lowest pending number that a receiver has reported when its session was opened.</summary>
    public ulong ReceiverLowest { get; set; }

    public bool IsOpening { get; set; }

    /// <summary>Gets the number below which every message is settled in the applied state.</summary>
    public ulong Lowest { get; private set; } = first.LowestPending > 0 ? first.LowestPending : first.Sequence;

    public ulong Next { get; private set; }

    /// <summary>Gets or sets the first number that no earlier leader knew.</summary>
    public ulong NewFrom { get; set; }

    /// <summary>Gets the numbers that are not settled in the applied state.</summary>
    public SortedSet<ulong> Pending { get; } = [];

    /// <summary>Gets the lines that hold a slot of their receiver's window and wait for capacity here.</summary>
    public Queue<OutboxLine> Ready { get; } = new();

    /// <summary>Gets the lines whose next message lies beyond the session's window, by its number.</summary>
    public PriorityQueue<OutboxLine, ulong> Beyond { get; } = new();

    /// <summary>Gets the lines that wait for their first message to be dead-lettered or renumbered, by its number.</summary>
    public Dictionary<ulong, OutboxLine> Committing { get; } = [];

    public int InFlight { get; set; }

    public bool IsScheduled { get; set; }

    public bool IsInWindow(ulong sequence) => sequence - Lowest < SessionTable.ChannelWindow;

    /// <summary>Adds the next pending number. After a forced recovery, it lies far above the previous one.</summary>
    public void Add(ulong sequence)
    {
        if (Pending.Count == 0 && !IsClosed) Lowest = sequence;
        Pending.Add(sequence);
        Next = sequence + 1;
    }

    /// <summary>Removes a number that the applied state no longer has.</summary>
    public void Settle(ulong sequence)
    {
        Pending.Remove(sequence);
        if (!IsClosed) Lowest = Pending.Count == 0 ? Next : Pending.Min;
    }
}
