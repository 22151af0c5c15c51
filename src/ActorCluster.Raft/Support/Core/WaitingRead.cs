namespace ActorCluster.Raft.Support;

/// <summary>A read that waits for the responses to pings.</summary>
sealed class WaitingRead<TRead>(TRead read, LeaderSupport support)
{
    /// <summary>One bit for each supporter that has been asked. A group has at most 31 members.</summary>
    uint _asked;

    public TRead Read => read;

    public LeaderSupport Support => support;

    /// <summary>Gets or sets the number of supporters that have yet to confirm the read.</summary>
    public byte Missing { get; set; } = (byte)support.Needed;

    /// <summary>Gets or sets the number of supporters whose response is awaited.</summary>
    public byte Awaited { get; set; }

    public bool HasEnded { get; set; }

    /// <summary>Gets the support that has confirmed a read which has ended, or null if it needs a ReadIndex round instead.</summary>
    public LeaderSupport? Confirmation => Missing == 0 ? support : null;

    public bool HasAsked(int supporter) => (_asked & (1U << supporter)) != 0;

    public void MarkAsked(int supporter) => _asked |= 1U << supporter;
}
