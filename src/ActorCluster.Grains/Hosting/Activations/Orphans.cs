using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// The in-memory grains on this node that wait for their next leader. Each is looked up, so that its timers resume without a call. It runs in the
/// mailbox of the host actor.
/// </summary>
/// <param name="node">This node.</param>
/// <param name="context">The host's context.</param>
/// <param name="end">Ends an orphan for a reason.</param>
sealed class Orphans(NodeContext node, IContext context, Action<Guest, string> end)
{
    const int MaxLookups = 32;

    static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    /// <summary>The time at which each orphan lost its leader.</summary>
    readonly Dictionary<Guest, long> _sinceMs = [];

    readonly Queue<Guest> _unlocated = new();

    /// <summary>The newest leader that has surveyed each range.</summary>
    readonly Dictionary<HashRange, Epoch> _leaders = [];

    int _lookups;
    long _lastAdoptionMs = long.MinValue;

    public int Count => _sinceMs.Count;

    /// <summary>Returns whether a survey comes from a later leader of an in-memory grain that has an epoch.</summary>
    public static bool IsSurveyed(SurveySurvivors survey, Activation activation, Epoch epoch) =>
        activation.Survives && epoch < Epoch.From(survey.Leader) && new HashRange(survey.FirstHash, survey.LastHash).Contains(activation.Identity);

    public void Add(Guest guest)
    {
        if (!_sinceMs.TryAdd(guest, node.NowMs)) return;
        if (guest.Gate is null) context.Send(guest.Pid, new Orphaned());
        _unlocated.Enqueue(guest);
        LocateNext();
    }

    public void Remove(Guest guest)
    {
        if (_sinceMs.Remove(guest) && guest.Leader is not null) _lastAdoptionMs = node.NowMs;
    }

    public void NoteLeader(SurveySurvivors survey)
    {
        var range = new HashRange(survey.FirstHash, survey.LastHash);
        var leader = Epoch.From(survey.Leader);
        foreach (var (known, earlier) in _leaders)
            if (earlier < leader && range.Contains(known.First) && range.Contains(known.Last)) _leaders.Remove(known);
        _leaders.TryAdd(range, leader);
    }

    /// <summary>Returns whether a later leader has surveyed an identity. It would not find a grain that an earlier one adopts afterward.</summary>
    public bool IsSuperseded(string identity, Epoch epoch)
    {
        var hash = StableHash.Of(identity);
        return _leaders.Any(known => known.Key.Contains(hash) && known.Value > epoch);
    }

    void LocateNext()
    {
        while (_lookups < MaxLookups && _unlocated.TryDequeue(out var guest))
        {
            if (!_sinceMs.TryGetValue(guest, out var sinceMs)) continue;
            // Many orphans take a while, so none expires for as long as others are being adopted.
            var waitedMs = node.NowMs - Math.Max(sinceMs, _lastAdoptionMs);
            if (waitedMs > node.Options.ActivationTimeout.TotalMilliseconds) end(guest, "no leader of its partition has adopted it in time");
            else Locate(guest);
        }
    }

    void Locate(Guest guest)
    {
        _lookups++;
        var request = new Locate { Kind = guest.Activation.Kind, Identity = guest.Activation.Identity };
        var host = PID.FromAddress(context.System.Address, WellKnownNames.HostActor);
        var lookup = context.System.Root.RequestAsync<Located>(host, request, node.Deadlines.After(node.Options.ActivationTimeout));
        context.ReenterAfter(lookup, async done =>
        {
            var located = done.IsCompletedSuccessfully ? await done : null;
            var isReplaced = located is { Failure: null } && Epoch.From(located.Epoch) > guest.Epoch;
            if (isReplaced && _sinceMs.ContainsKey(guest)) end(guest, "another activation has replaced it");
            if (_sinceMs.ContainsKey(guest)) context.ReenterAfter(Task.Delay(RetryPause, node.Time), () => EndLookup(retry: guest));
            else EndLookup(retry: null);
        });
    }

    void EndLookup(Guest? retry)
    {
        _lookups--;
        if (retry is not null) _unlocated.Enqueue(retry);
        LocateNext();
    }
}
