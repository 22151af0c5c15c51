using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Keeps work that ends its process, as a stack overflow does, from ending one node after another. One crash proves nothing. After two, half of the
/// suspects run at a time. After three, work runs alone among them, so that the fourth, which rejects it, is blamed on no other.
/// A member counts its own crashes (<see cref="CrashGuard"/>), and a leader those of its application nodes. This class is thread-safe.
/// </summary>
/// <param name="node">This node.</param>
/// <param name="evidence">Describes <see cref="RejectAt"/> crashes.</param>
sealed class CrashPolicy(NodeContext node, string evidence)
{
    public const int SuspectAt = 2;
    public const int AloneAt = 3;
    public const int RejectAt = 4;

    /// <summary>How long a grain keeps its turn among the suspects between its admission and the start of its code.</summary>
    const long ClaimMs = 1000;

    const long MinRememberedMs = 300_000;
    const int NamedInWarning = 3;

    /// <summary>The grains whose suspects may run.</summary>
    readonly Dictionary<(string Kind, string Identity), Claim> _claims = [];

    Claim? _alone;
    long _nextSweepMs;

    /// <summary>Gets how long a crash counts. A delivery must have the time to crash again, and a rejected one to become a dead letter.</summary>
    public double RememberedMs => Math.Max(MinRememberedMs, (node.Options.BackgroundTimeout + (2 * node.Options.Patience)).TotalMilliseconds);

    public Failure Reject(RetriedWork work, ErrorCode code) =>
        Failures.NotExecuted(code, $"{work.Name} is rejected, because {evidence} while it ran; look for a stack overflow or exhausted memory");

    /// <summary>Returns the warning about the rejected work, or null if there is none.</summary>
    public string? WarningAbout(IEnumerable<RetriedWork> rejected)
    {
        var names = rejected.Select(work => Printable.Of(work.Name)).Order(StringComparer.Ordinal).ToList();
        var examples = string.Join(", ", names.Take(NamedInWarning));
        return names.Count == 0 ? null : $"this node rejects {names.Count} call(s) or activation(s), during each of which {evidence}: {examples}";
    }

    /// <summary>Returns why a suspect must wait, or null if it may start now.</summary>
    /// <param name="work">The suspect.</param>
    /// <param name="crashes">How often it was interrupted.</param>
    /// <param name="suspects">The size of its group, including those that have finished since.</param>
    /// <param name="chain">The turns that wait for it.</param>
    public Failure? Admit(RetriedWork work, int crashes, int suspects, IEnumerable<TurnRef> chain)
    {
        lock (_claims)
        {
            Sweep();

            // A running suspect waits for the calls of its own handler.
            if (chain.Any(turn => _claims.ContainsKey((turn.Kind, turn.Identity)))) return null;
            var others = _claims.Count - (_claims.ContainsKey((work.Kind, work.Identity)) ? 1 : 0);
            var limit = crashes >= AloneAt || _alone is not null ? 1 : Math.Max(1, suspects / 2);
            if (others >= limit)
                return Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"{work.Name} was interrupted by crashes, and waits for other such work");

            var claim = ClaimOf(work.Kind, work.Identity);
            claim.EndsMs = node.NowMs + ClaimMs;
            if (crashes >= AloneAt) _alone = claim;
            return null;
        }
    }

    /// <summary>Keeps the turn of an admitted suspect until <see cref="End"/>.</summary>
    public Claim Begin(RetriedWork work)
    {
        lock (_claims)
        {
            var claim = ClaimOf(work.Kind, work.Identity);
            claim.Running++;
            return claim;
        }
    }

    public void End(Claim claim)
    {
        lock (_claims)
            if (--claim.Running == 0) Remove(claim);
    }

    Claim ClaimOf(string kind, string identity) =>
        _claims.TryGetValue((kind, identity), out var claim) ? claim : _claims[(kind, identity)] = new Claim(kind, identity);

    /// <summary>Removes the claims whose code has not started.</summary>
    void Sweep()
    {
        var nowMs = node.NowMs;
        if (nowMs < _nextSweepMs) return;
        _nextSweepMs = nowMs + (ClaimMs / 10);
        foreach (var unused in _claims.Values.Where(claim => claim.Running == 0 && claim.EndsMs <= nowMs)) Remove(unused);
    }

    void Remove(Claim claim)
    {
        _claims.Remove(claim.Grain);
        if (_alone == claim) _alone = null;
    }

    /// <summary>The turn of one grain among the suspects.</summary>
    public sealed class Claim(string kind, string identity)
    {
        public (string Kind, string Identity) Grain => (kind, identity);

        public int Running { get; set; }

        public long EndsMs { get; set; }
    }
}
