using ActorCluster.Grains.Hosting;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>What a storage node keeps for one attachment of an application node. The lock of <see cref="ApplicationService"/> guards it.</summary>
sealed class AttachedNode(ulong number, Attachment attachment, ApplicationNode listed)
{
    /// <summary>The nodes report at different moments, so a burst of activations makes one of them seem overloaded for a tick or two.</summary>
    const int TicksUntilOverloaded = 3;

    int _ticksAboveMean;
    bool _isSlow;

    /// <summary>Gets the number that the application node has given to this attachment.</summary>
    public ulong Number => number;

    public Attachment Attachment => attachment;

    /// <summary>Gets its entry in the catalog, which lists it until it is closed.</summary>
    public ApplicationNode Listed => listed;

    public ApplicationStage Stage { get; private set; }

    public int SilentTicks { get; set; }

    /// <summary>Gets the number of activations that it has last reported.</summary>
    public uint Activations => listed.Member.Node.Load?.Actors ?? 0;

    /// <summary>Gets its fitness as of its last heartbeat.</summary>
    public HostReport Report => new(attachment.Uid, IsImpaired, _isSlow, IsAvoided, listed.Member.Node.Load?.CpuPercent ?? 0);

    public bool IsImpaired => listed.Impairment.Length > 0;

    /// <summary>Gets whether it gets only the activations that no other node can run, because it is impaired.</summary>
    public bool IsAvoided => listed.IsAvoided;

    public bool IsOverloaded => _ticksAboveMean >= TicksUntilOverloaded && !IsAvoided;

    /// <summary>Counts the ticks at which it exceeds the mean by a quarter. The added one keeps a single activation from moving forever.</summary>
    public void CompareWith(double mean) =>
        _ticksAboveMean = Activations > (1.25 * mean) + 1 ? Math.Min(_ticksAboveMean + 1, TicksUntilOverloaded) : 0;

    public void Apply(Heartbeat heartbeat)
    {
        SilentTicks = 0;

        // Heartbeats can overtake each other. A stage of a later release counts as the last known one.
        Stage = (ApplicationStage)Math.Clamp((int)heartbeat.Stage, (int)Stage, (int)ApplicationStage.Detached);
        attachment.IsStopping = Stage != ApplicationStage.Serving;
        var info = listed.Member.Node.Clone();
        info.Load = new NodeLoad
        {
            Actors = heartbeat.Load?.Actors ?? 0,
            CpuPercent = Math.Min(heartbeat.Load?.CpuPercent ?? 0, 100),
            MemoryPercent = Math.Min(heartbeat.Load?.MemoryPercent ?? 0, 100),
        };
        listed.Update(MemberOf(info));
        var impairment = heartbeat.Impairment;
        listed.Impairment = Printable.Of(impairment[..Math.Min(impairment.Length, ApplicationLimits.ImpairmentLength)]);
        listed.NeedsOperator = IsImpaired && heartbeat.NeedsOperator;
        _isSlow = IsImpaired && heartbeat.IsSlow;
    }

    public void Avoid(bool isAvoided)
    {
        if (IsAvoided == isAvoided) return;
        listed.IsAvoided = isAvoided;
        listed.Update(MemberOf(listed.Member.Node));
    }

    Member MemberOf(NodeInfo info) => ApplicationNode.MemberOf(info, isDraining: IsAvoided || Stage != ApplicationStage.Serving);
}
