using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>The delivery state of a partition that this node leads, for one term.</summary>
sealed class LedPartition(PartitionLeadership leadership, PartitionReplica replica, DeliveryLimits limits, Func<string, bool> handlesUndelivered)
{
    bool _hasEnded;

    public PartitionLeadership Leadership => leadership;

    public PartitionReplica Replica => replica;

    /// <summary>Gets the replicated state, for the members that any thread may use.</summary>
    public GrainStatePart Part { get; } = replica.Part<GrainStatePart>();

    /// <summary>Gets or sets the number of replicas that the node had when this term began.</summary>
    public int NodeReplicas { get; set; } = 1;

    public OutboxSender Outbox { get; } = new(leadership.Partition.Root, limits, handlesUndelivered);

    public ReminderClock Reminders { get; } = new(limits);

    /// <summary>
    /// The progress entry that is being committed. Only one is in flight at a time, so the next one batches everything that was settled in the
    /// meantime.
    /// </summary>
    public EffectsProgress? Committing { get; set; }

    /// <summary>Whether the partition's state has been read. From then on, the actor is notified of every entry.</summary>
    public bool IsReady { get; set; }

    /// <summary>Whether the partition's effects are held until a restore ends, or null if that is not known yet.</summary>
    public bool? IsHeld { get; set; }

    /// <summary>Whether this node's leadership in this term has ended. The thread that applies entries reads it.</summary>
    public bool HasEnded
    {
        get => Volatile.Read(ref _hasEnded);
        set => Volatile.Write(ref _hasEnded, value);
    }

    /// <summary>Gets whether <see cref="GrainStatePart.Delays"/> is out of date.</summary>
    public bool HaveDelaysChanged => Outbox.HaveDelaysChanged || Reminders.HaveDelaysChanged;

    /// <summary>Gets or sets the earliest time of the next <see cref="DelayReport"/>, on the actor's clock.</summary>
    public long ReportAtMs { get; set; }

    /// <summary>The time of the partition's next scheduled work, on the actor's clock.</summary>
    public long? WakeAtMs { get; set; }
}
