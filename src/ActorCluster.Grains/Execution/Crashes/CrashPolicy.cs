using System.Runtime.InteropServices;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Keeps work that ends its process, as a stack overflow does, from ending one node after another. One crash proves nothing. After two, half of the
/// suspects run at a time. After three, work runs alone among them, so that the fourth, which rejects it, is blamed on no other.
/// Deliveries that end it only together are limited as a <see cref="Crowd"/>, also from the second crash on.
/// A member counts its own crashes (<see cref="CrashGuard"/>), and a leader those of its application nodes. This class is thread-safe.
/// </summary>
/// <param name="node">This node.</param>
/// <param name="evidence">Describes <see cref="RejectAt"/> crashes.</param>
sealed class CrashPolicy(NodeContext node, string evidence)
{
    public const int SuspectAt = 2;
    public const int AloneAt = 3;
    public const int RejectAt = 4;

    const long MinRememberedMs = 300_000;
    const int NamedInWarning = 3;

    readonly Lock _gate = new();

    /// <summary>The grains whose suspects may run.</summary>
    readonly GrainClaims _suspects = new();
    readonly Dictionary<uint, Crowd> _crowds = [];

    volatile bool _hasCrowds;
    RetriedWork? _alone;
    long _nextSweepMs;

    /// <summary>Gets whether any crowd is limited. It saves all other nodes every lookup.</summary>
    public bool HasCrowds => _hasCrowds;

    /// <summary>Gets how long a crash counts. A delivery must have the time to crash again, and a rejected one to become a dead letter.</summary>
    public double RememberedMs =>
        Math.Max(MinRememberedMs, (node.Options.BackgroundTimeout + (2 * node.Options.DeadLetterAfter)).TotalMilliseconds);

    public Failure Reject(RetriedWork work, ErrorCode code) =>
        Failures.NotExecuted(code, $"{work.Name} is rejected, because {evidence} while it ran; look for a stack overflow or exhausted memory");

    /// <summary>Returns the warning about the rejected work and the limited crowds, or null if there is none.</summary>
    public string? WarningAbout(IEnumerable<RetriedWork> rejected)
    {
        var names = rejected.Select(work => work.Name).ToList();
        if (names.Count > 0) return $"this node rejects {names.Count} call(s) or activation(s), during each of which {evidence}: {Examples(names)}";
        lock (_gate)
        {
            Sweep();
            names = [.. _crowds.Values.Select(crowd => crowd.Name).OfType<string>()];
        }

        return names.Count == 0 ? null : $"fewer messages and reminders run at a time, because crashes have interrupted many: {Examples(names)}";
    }

    /// <summary>Limits a crowd after its second or a later crash.</summary>
    public void Limit(uint crowd, int size)
    {
        lock (_gate)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_crowds, crowd, out _) ??= new()).NoteCrash(size, node.NowMs);
            _hasCrowds = true;
        }
    }

    /// <summary>Ends all limits of crowds, because one piece of work has turned out to explain the crashes.</summary>
    public void AcquitCrowds()
    {
        lock (_gate)
        {
            _crowds.Clear();
            _hasCrowds = false;
        }
    }

    /// <summary>Returns why work must wait, or null if it may start now.</summary>
    /// <param name="work">The work.</param>
    /// <param name="crashes">How often it was interrupted.</param>
    /// <param name="suspects">The size of its group, including those that have finished since.</param>
    /// <param name="call">Its call, if the grains that wait for it run on this node.</param>
    /// <param name="hosts">The number of nodes that can run it.</param>
    public Failure? Admit(RetriedWork work, int crashes, int suspects, GrainCall? call, int hosts = 1)
    {
        lock (_gate)
        {
            Sweep();
            if (_alone is { } earlier && !_suspects.Contains(earlier.Kind, earlier.Identity)) _alone = null;
            if (call is not null && IsAwaitedBySuspect(work, call)) return null;
            var limit = crashes >= AloneAt || _alone is not null ? 1 : Math.Max(1, suspects / 2);
            if (crashes >= SuspectAt && _suspects.CountOthers(work) >= limit) return WaitForSuspects(work);
            if (call is { IsProbe: true }) return Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"{work.Name} may run at its next attempt");

            var crowd = crashes < AloneAt ? _crowds.GetValueOrDefault(work.Crowd) : null;
            if (crowd?.TryAdmit(work, hosts, isBesideSuspect: _alone?.Crowd == work.Crowd, node.NowMs) == false)
                return Failures.NotExecuted(ErrorCode.Overloaded, $"{work.Name} waits, because crashes have interrupted many calls of that method");
            if (crashes >= SuspectAt) _suspects.Reserve(work, node.NowMs);
            if (crashes >= AloneAt) _alone = work;
            return null;
        }
    }

    /// <summary>Keeps the places of admitted work until <see cref="End"/>. Returns null if it needs none.</summary>
    public Claim? Begin(RetriedWork work, int crashes)
    {
        if (crashes < SuspectAt && !_hasCrowds) return null;
        lock (_gate)
        {
            var claim = new Claim(work, IsSuspect: crashes >= SuspectAt, _crowds.GetValueOrDefault(work.Crowd));
            if (claim.IsSuspect) _suspects.Begin(work);
            claim.Crowd?.Members.Begin(work);
            return claim;
        }
    }

    /// <param name="claim">The places.</param>
    /// <param name="hasFinished">Whether the work has run to its end.</param>
    /// <param name="mayStillRun">Whether only one of its attempts has ended.</param>
    public void End(Claim claim, bool hasFinished, bool mayStillRun = false)
    {
        lock (_gate)
        {
            if (claim.IsSuspect) _suspects.End(claim.Work, mayStillRun, node.NowMs);
            claim.Crowd?.Members.End(claim.Work, mayStillRun, node.NowMs);
            if (hasFinished) claim.Crowd?.NoteFinished();
        }
    }

    static Failure WaitForSuspects(RetriedWork work) =>
        new(Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"{work.Name} was interrupted by crashes, and waits for other such work"))
        {
            WaitsForSuspects = true,
        };

    static string Examples(List<string> names) =>
        string.Join(", ", names.Select(name => Printable.Of(name)).Order(StringComparer.Ordinal).Take(NamedInWarning));

    /// <summary>A running suspect waits for the calls of its own handler. Those of background work have a caller, but no chain.</summary>
    bool IsAwaitedBySuspect(RetriedWork work, GrainCall call) => call.Chain.Any(turn => _suspects.Contains(turn.Kind, turn.Identity))
        || (!work.IsDelivery && call.Caller is { } caller && _suspects.Contains(caller.Kind, caller.Identity));

    void Sweep()
    {
        var nowMs = node.NowMs;
        if (nowMs < _nextSweepMs) return;
        _nextSweepMs = nowMs + (GrainClaims.ReservedMs / 10);
        _suspects.Sweep(nowMs);
        foreach (var (id, crowd) in _crowds)
        {
            if (nowMs - crowd.LastMs >= RememberedMs) _crowds.Remove(id);
            else crowd.Members.Sweep(nowMs);
        }

        _hasCrowds = _crowds.Count > 0;
    }

    /// <summary>The places of running work among the suspects and in its crowd.</summary>
    public sealed record Claim(RetriedWork Work, bool IsSuspect, Crowd? Crowd);
}
