using System.Globalization;

namespace ActorCluster.Membership;

/// <summary>
/// Describes in text why a node considers another suspected or Unreachable: the probes that it sent, the misses, the members that confirm it, and its
/// own health score.
/// </summary>
static class DetectorEvidence
{
    public static string Of(string selfName, ProbeTarget target, Func<ulong, string> nameOf, int healthScore, long nowMs)
    {
        var suspicion = target.Suspicion;
        var through = target.Relays.Count > 0
            ? $"directly and through {string.Join(", ", target.Relays.Select(r => r.Member.Name))}"
            : "directly; no other member to probe through";
        var confirmed = suspicion.ConfirmedBy.Count > 0
            ? $"confirmed by {string.Join(", ", suspicion.ConfirmedBy.Select(nameOf))}"
            : "confirmed by no other member";
        var last = target.LastAnswer > long.MinValue
            ? string.Create(CultureInfo.InvariantCulture, $"last response {nowMs - target.LastAnswer} ms ago, {Phi(target, nowMs)}")
            : "never responded";
        if (target.Stalled is { } stalled)
            last += FormattableString.Invariant($"; its socket responds, but its actors have been stalled for {stalled.ActorsIdleMs} ms");

        var text = string.Create(CultureInfo.InvariantCulture,
            $"{selfName} probed {target.Member.Name} at {target.Member.Address}: {suspicion.Misses} periods in a row missed ({suspicion.MissedMs} "
                + $"ms), {through}; {last}; {confirmed}; own health score {healthScore}");
        return text.Length <= Observations.MaxEvidence ? text : text[..Observations.MaxEvidence];
    }

    static string Phi(ProbeTarget target, long nowMs) => target.Phi.Phi(nowMs - target.LastAnswer) switch
    {
        null => "phi unknown: too few responses",
        >= PhiEstimate.Most => string.Create(CultureInfo.InvariantCulture, $"phi {PhiEstimate.Most:0} or more"),
        { } phi => string.Create(CultureInfo.InvariantCulture, $"phi {phi:0.0}"),
    };
}
