namespace ActorCluster.Grains.Features.Applications;

/// <summary>Defines the limits and intervals of application nodes.</summary>
static class ApplicationLimits
{
    /// <summary>The maximum number of application nodes that are attached to one storage node.</summary>
    public const int Attachments = 1000;

    public const int ManifestBytes = 1024 * 1024;

    /// <summary>The maximum number of builds that the coordinator stores, and their total size. Each view contains them.</summary>
    public const int Builds = 64, BuildsBytes = 3 * 1024 * 1024;

    /// <summary>The maximum length of the name of a node, a zone, a role, an application or a version.</summary>
    public const int NameLength = 256;

    public const int Roles = 64;

    /// <summary>The number of characters that a storage node keeps of the reason for an impairment.</summary>
    public const int ImpairmentLength = 256;

    /// <summary>The number of heartbeat intervals without a heartbeat, or without its response, after which an attachment ends.</summary>
    public const int SilentTicks = 3;

    /// <summary>The number of heartbeat intervals after its last node for which a build is kept, so that a rollback finds its indexes.</summary>
    public const int RetirementTicks = 600;

    public static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(1);

    public static readonly TimeSpan Silence = SilentTicks * Heartbeat;

    /// <summary>How long an attempt to attach may take. The coordinator commits a new build within it.</summary>
    public static readonly TimeSpan AttachTimeout = TimeSpan.FromSeconds(10);
}
