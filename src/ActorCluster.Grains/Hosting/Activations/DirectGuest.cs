using ActorCluster.Grains.Execution;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>An in-memory guest under one leader, which callers can reach without that leader.</summary>
sealed class DirectGuest(PID pid, GuestLeader leader)
{
    public PID Pid => pid;

    public GuestLeader Leader => leader;

    /// <inheritdoc cref="ForwardedCall.AdoptedId"/>
    public string? AdoptedId { get; } = leader.Id == pid.Id ? null : leader.Id;

    /// <summary>Gets or sets when its last successful confirmation began. The lock of its leader's queue protects the value.</summary>
    public long? ConfirmedMs { get; set; }

    /// <summary>Gets or sets how many of its calls wait for a confirmation. The same lock protects the value.</summary>
    public int Waiting { get; set; }
}
