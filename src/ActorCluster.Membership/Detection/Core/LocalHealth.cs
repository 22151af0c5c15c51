namespace ActorCluster.Membership;

/// <summary>
/// Estimates how likely the node itself is to be at fault: Lifeguard's local health multiplier (Dadgar, Phillips, Currey 2018, section IV.A). Signs
/// of a local problem raise the score, and acknowledged probes lower it. All detection timeouts are multiplied by score + 1.
/// <para>
/// The paper probes one member per period and counts every event. Here a period may have many probes, so each cause counts only once per period.
/// Otherwise, the losses from probing a whole cluster would add up to a bad score.
/// </para>
/// Invariant: 0 ≤ score ≤ the maximum score.
/// </summary>
sealed class LocalHealth(int maxScore)
{
    /// <summary>Gets the score. It is 0 if nothing suggests that this node is at fault.</summary>
    public int Score { get; private set; }

    /// <summary>Gets the factor by which timeouts are multiplied.</summary>
    public int Multiplier => Score + 1;

    /// <summary>Updates the score at the end of a period.</summary>
    /// <param name="late">Whether the node's own timer ticks were late during the period.</param>
    /// <param name="refuted">Whether the node had to refute an observation about itself, which means that its acks did not get through.</param>
    /// <param name="answers">The number of probes that were acknowledged, directly or through relays.</param>
    /// <param name="missedNacks">The number of relays that sent neither an ack nor a nack, although they had acknowledged earlier probes.</param>
    public void EndPeriod(bool late, bool refuted, int answers, int missedNacks)
    {
        var causes = (late ? 1 : 0) + (refuted ? 1 : 0) + (missedNacks > answers ? 1 : 0);
        if (causes > 0) Score = Math.Min(Score + causes, maxScore);
        else if (answers > 0) Score = Math.Max(Score - 1, 0);
    }
}
