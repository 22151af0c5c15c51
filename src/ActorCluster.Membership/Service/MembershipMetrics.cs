using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// The node's membership metrics and traces. The meter and the activity source are both named <c>ActorCluster.Membership</c> and are tagged with the
/// node. The metric names are listed in docs/reference/metrics.md. They cost nothing while there is no listener.
/// </summary>
sealed class MembershipMetrics : IDisposable
{
    public const string MeterName = "ActorCluster.Membership";

    static readonly ActivitySource Source = new(MeterName);
    static readonly MemberState[] States = [MemberState.Joining, MemberState.Up, MemberState.Leaving, MemberState.Unreachable, MemberState.Removed];
    static readonly Impairment[] Impairments = [Impairment.DiskFull, Impairment.LogStalled, Impairment.LinkDown, Impairment.Slow];

    static readonly string[] EventKinds =
        [.. typeof(MembershipEvent).Assembly.GetTypes().Where(t => t.IsSubclassOf(typeof(MembershipEvent))).Select(t => t.Name)];

    static readonly string[] Failures = [nameof(MissingRange), nameof(StaleDeltaRefused), nameof(ViewConflict)];

    readonly Func<MembershipSnapshot> _current;
    readonly Meter _meter;
    readonly Counter<long> _events;
    readonly Counter<long> _transitions;
    readonly Counter<long> _failures;
    readonly Histogram<double> _convergence;

    public MembershipMetrics(string name, NodeUid uid, Func<MembershipSnapshot> current, Func<int> quarantined)
    {
        _current = current;
        _meter = new Meter(MeterName, null, [new("node", name), new("node_id", uid.ToString())]);
        _events = _meter.CreateCounter<long>(
            "actorcluster.membership.events",
            "{event}",
            "Membership events by kind (`event`): every transition, conflict, refutation, quarantine and decision");
        _transitions = _meter.CreateCounter<long>(
            "actorcluster.membership.transitions", "{transition}", "Changes of a member's state (`from`, `to`), as this node sees it");
        _convergence = _meter.CreateHistogram<double>(
            "actorcluster.membership.convergence.duration", "s", "Time until every reachable member had a new view",
            advice: DurationBuckets.Advice);
        _failures = _meter.CreateCounter<long>(
            "actorcluster.membership.convergence.failures",
            "{failure}",
            "Views that could not be applied, by `reason`: a range was missing, or the content was stale or conflicting");
        ShowAll();
        _meter.CreateObservableGauge(
            "actorcluster.membership.members", () => Members(current()), "{member}", "Members by `state`, as this node sees them");
        _meter.CreateObservableGauge(
            "actorcluster.membership.impaired", () => Impaired(current()), "{member}", "Impaired members by `reason`, as this node sees them");
        _meter.CreateObservableGauge(
            "actorcluster.membership.under_replicated", () => (long)LostReplicas.Partitions(current()).Count, "{partition}",
            "Partitions that have lost a replica with a removed member, and are not repaired yet");
        _meter.CreateObservableGauge(
            "actorcluster.membership.view", () => (long)current().View, "{view}", "Number of the last committed decision that this node knows");
        _meter.CreateObservableGauge("actorcluster.membership.quarantined", () => quarantined(), "{node}", "Nodes that this node has quarantined");
    }

    public void Count(MembershipEvent happened)
    {
        _events.Add(1, new KeyValuePair<string, object?>("event", happened.GetType().Name));
        switch (happened)
        {
            case MemberStateChanged change:
                _transitions.Add(1, new("from", change.Previous.ToString()), new("to", change.Current.ToString()));
                Trace(change);
                break;
            case Confirmed confirmed:
                _convergence.Record(confirmed.ConvergenceMs / 1000.0);
                break;
            case MissingRange or StaleDeltaRefused or ViewConflict:
                _failures.Add(1, new KeyValuePair<string, object?>("reason", happened.GetType().Name));
                break;
        }
    }

    public void Dispose() => _meter.Dispose();

    /// <summary>Initializes every series to 0. Otherwise, a monitor that watches for an increase would miss the first event.</summary>
    void ShowAll()
    {
        foreach (var kind in EventKinds) _events.Add(0, new KeyValuePair<string, object?>("event", kind));
        foreach (var reason in Failures) _failures.Add(0, new KeyValuePair<string, object?>("reason", reason));
        foreach (var to in States)
        {
            foreach (var from in States.Prepend(MemberState.Unspecified))
                if (from != to) _transitions.Add(0, new("from", from.ToString()), new("to", to.ToString()));
        }
    }

    static IEnumerable<Measurement<long>> Members(MembershipSnapshot snapshot) =>
        States.Select(state =>
            new Measurement<long>(
                snapshot.Members.Values.Count(m => m.State == state),
                new KeyValuePair<string, object?>("state", state.ToString())));

    static IEnumerable<Measurement<long>> Impaired(MembershipSnapshot snapshot) =>
        Impairments.Select(reason =>
            new Measurement<long>(
                snapshot.Members.Values.Count(m => m.Impairment == reason),
                new KeyValuePair<string, object?>("reason", reason.ToString())));

    /// <summary>Records a transition as its own activity, tagged with the member, its location and the kind of transition.</summary>
    void Trace(MemberStateChanged change)
    {
        var transition = change.Current switch
        {
            MemberState.Joining => "join",
            MemberState.Up when change.Previous != MemberState.Unreachable => "up",
            MemberState.Leaving when change.Previous != MemberState.Unreachable => "leave",
            MemberState.Removed => "removal",
            _ => null,
        };
        if (transition is null || !Source.HasListeners()) return;
        using var activity = Source.StartActivity("membership transition");
        activity?.SetTag("node_id", change.Uid.ToString());
        activity?.SetTag("authority", change.Address);
        activity?.SetTag("data_center", _current().Find(change.Uid)?.Node.Zone ?? "");
        activity?.SetTag("cluster.lifecycle.transition", transition);
    }
}
