using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>The leader that commits a guest's turns.</summary>
/// <param name="Attachment">The channel to it.</param>
/// <param name="Id">The ID by which it knows the guest.</param>
/// <param name="Log">Its log.</param>
/// <param name="Loss">Reports its loss.</param>
sealed record GuestLeader(Attachment Attachment, string Id, IGrainLog Log, CancellationTokenRegistration Loss);

/// <summary>An activation on this node that is not in this node's own directory. <see cref="Guests"/> owns it.</summary>
sealed class Guest(Activation activation, PID pid, PlainReplyGate? gate)
{
    public Activation Activation => activation;

    public PID Pid => pid;

    /// <summary>Gets the gate of a plain virtual actor, or null for a grain. A plain actor must get none of the runtime's messages.</summary>
    public PlainReplyGate? Gate => gate;

    /// <summary>Gets or sets its latest epoch, which rises with each adoption.</summary>
    public Epoch Epoch { get; set; } = activation.Epoch;

    /// <summary>Gets or sets its leader, which is null for an in-memory grain that waits for the next one.</summary>
    public GuestLeader? Leader { get; set; }

    /// <summary>Gets or sets when its leader last showed that it lists the guest.</summary>
    public long ConfirmedMs { get; set; }
}
