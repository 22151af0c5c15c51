using ActorCluster.Membership;
using ActorCluster.Protocol;

namespace ActorCluster.Grains.Features.Applications;

enum ImpairmentCause { Unready, LostLink, Slowness, Operator }

/// <summary>Why an application node is impaired.</summary>
sealed record HostImpairment(ImpairmentCause Cause, string Reason)
{
    public static readonly HostImpairment Starting = new(ImpairmentCause.Unready, "its health checks have not run yet");
    public static readonly HostImpairment Drained = new(ImpairmentCause.Operator, "an operator has drained it");

    /// <summary>Gets whether the cause has ended, so that the node gets no new work yet, but keeps what it has.</summary>
    public bool IsRecovering { get; init; }

    public bool IsWorthAWarning => !IsRecovering && Reason != Starting.Reason;
}

/// <summary>The round trip of a heartbeat to a fit storage node. It is null while the application node is not attached to it.</summary>
readonly record struct LinkSample(NodeUid Uid, string Name, long? RoundTripMs);

/// <summary>Decides whether an application node is fit or impaired. That is only a preference, so a wrong decision cannot lose data.</summary>
sealed class HostFitness
{
    /// <summary>The number of checks in a row that must find a cause. One bad link gets time for the members to blame its other end.</summary>
    const int ChecksOfAllLinks = 3, ChecksOfLostLink = 5, ChecksOfSlowLink = 9;

    readonly Dictionary<NodeUid, LinkHistory> _links = [];
    readonly Recovery _recovery = new();
    HostImpairment? _impairment;
    int _badChecks;
    bool _hasBeenReady;

    /// <summary>Returns the impairment, or null. The application's readiness counts immediately, also between two checks.</summary>
    public HostImpairment? Impairment(string? whyUnready) => whyUnready is null ? _impairment : new(ImpairmentCause.Unready, whyUnready);

    /// <summary>Takes the samples of one second.</summary>
    public void Check(IReadOnlyList<LinkSample> samples, string? whyUnready, long nowMs)
    {
        _hasBeenReady |= whyUnready is null;
        var found = CheckLinks(samples);

        // A node that is still starting has nothing to recover from.
        if (whyUnready is not null && _hasBeenReady) found = Impairment(whyUnready);
        if (found is not null) _recovery.NoteBad(nowMs, wasFit: _impairment is null);
        _impairment = found ?? Recover(nowMs);
    }

    HostImpairment? Recover(long nowMs)
    {
        if (_impairment is null || _recovery.TryEnd(nowMs)) return null;
        return _impairment.IsRecovering ? _impairment : _impairment with { Reason = $"it is recovering ({_impairment.Reason})", IsRecovering = true };
    }

    HostImpairment? CheckLinks(IReadOnlyList<LinkSample> samples)
    {
        foreach (var gone in _links.Keys.Except(samples.Select(sample => sample.Uid)).ToList()) _links.Remove(gone);
        foreach (var sample in samples)
        {
            if (!_links.TryGetValue(sample.Uid, out var link)) _links[sample.Uid] = link = new LinkHistory();
            link.Add(sample.RoundTripMs);
        }

        var lost = samples.Where(sample => _links[sample.Uid].LostChecks >= ChecksOfLostLink).Select(sample => sample.Name).ToList();

        // No call can reach a node that is attached nowhere, and a restart of all storage nodes must not impair it.
        if (lost.Count > 0 && lost.Count < samples.Count) return new(ImpairmentCause.LostLink, $"it cannot attach to {string.Join(", ", lost)}");

        var slow = samples.Where(sample => _links[sample.Uid].IsSlow).Select(sample => sample.Name).ToList();
        _badChecks = slow.Count == 0 ? 0 : _badChecks + 1;
        if (_badChecks >= ChecksOfAllLinks && slow.Count == samples.Count)
            return new(ImpairmentCause.Slowness, "its threads or its network are much slower than usual");
        return _badChecks >= ChecksOfSlowLink ? new(ImpairmentCause.Slowness, $"its link to {string.Join(", ", slow)} is slow") : null;
    }

    sealed class LinkHistory
    {
        const int Samples = 5, SlowSamples = 4;

        readonly Queue<bool> _wereSlow = new();
        readonly UsualRoundTrip _usual = new();

        public int LostChecks { get; private set; }

        public bool IsSlow => _wereSlow.Count(wasSlow => wasSlow) >= SlowSamples;

        public void Add(long? roundTripMs)
        {
            LostChecks = roundTripMs is null ? LostChecks + 1 : 0;

            // A node that is slow enough loses its attachments now and then, which must not clear its history.
            if (roundTripMs is not { } tripMs) return;
            if (_wereSlow.Count == Samples) _wereSlow.Dequeue();
            _usual.Learn(tripMs);
            _wereSlow.Enqueue(_usual.IsUnusual(tripMs));
        }
    }
}
