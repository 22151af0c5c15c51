using ActorCluster.Grains.Deployments;
using ActorCluster.Grains.Statistics;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft.Actors;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Keeps work that ends its process from ending one application node after another. Such a node has no disk on which to note what it ran, so the
/// leader counts each sudden loss against the work in flight. Suspects then run one at a time, so that a further loss is blamed on no other.
/// Work that completes is acquitted. This class is thread-safe.
/// </summary>
sealed class HostLosses(NodeContext node, KindHosts hosts)
{
    /// <summary>The number of losses from which work runs alone among the suspects, and from which it is rejected.</summary>
    public const int SuspectAt = 2, RejectAt = 4;

    const int Capacity = 16 * 1024;
    const int NamedInWarning = 3;
    const long MinRememberedMs = 300_000;

    /// <summary>The time within which a caller sends the next attempt of a call that has timed out.</summary>
    static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(1);

    readonly Dictionary<Work, Record> _records = [];
    volatile bool _hasAny;
    bool _isSuspectRunning;
    int _admittedSuspects;

    /// <summary>Gets whether losses count. The faults of a simulation kill far more often than real nodes crash.</summary>
    public bool IsEnabled { get; init; } = true;

    public bool HasRecords => _hasAny;

    public NodeCondition Condition => new("application_crashes", _ => _hasAny && Rejected() is [_, ..] names
        ? $"this node rejects {names.Count} call(s) or activation(s), during each of which {RejectAt} application nodes were lost: "
            + string.Join(", ", names.Take(NamedInWarning))
        : null);

    /// <summary>A rejected delivery must have the time to become a dead letter.</summary>
    double RememberedMs => Math.Max(MinRememberedMs, 2 * node.Options.Patience.TotalMilliseconds);

    /// <summary>Counts a loss against work that has got no response, if its node has failed or fails before the retry.</summary>
    /// <param name="host">The node.</param>
    /// <param name="activation">The grain.</param>
    /// <param name="call">The call, or null for the creation of the grain.</param>
    public void Count(Attachment host, Activation activation, GrainCall? call)
    {
        // A long poll is always in progress, so it says nothing about a crash.
        if (!IsEnabled || !host.IsApplication || KindStatistics.IsLongPoll(call)) return;
        var work = Work.Of(activation.Kind, activation.Identity, call);
        var method = call?.MessageType ?? RetriedWork.Construction;
        if (host.Lost.IsCancellationRequested) Add(host, work, method);
        else WatchUntilRetry(host, work, method);
    }

    /// <summary>Notes that work has ended without ending its node.</summary>
    public void Acquit(Activation activation, GrainCall? call)
    {
        if (!_hasAny) return;
        var work = Work.Of(activation.Kind, activation.Identity, call);
        lock (_records)
        {
            _records.Remove(work);
            _hasAny = _records.Count > 0;
        }
    }

    /// <summary>Returns why a call must not be sent now, or null.</summary>
    /// <param name="request">The call.</param>
    /// <param name="isAlone">Whether the call keeps the other suspects waiting until <see cref="Release"/>.</param>
    public Failure? Admit(CallGrain request, out bool isAlone)
    {
        isAlone = false;
        if (!_hasAny) return null;
        var call = Work.Of(request.Kind, request.Identity, request.Call);
        lock (_records)
        {
            var record = new[] { Find(call), Find(Work.Of(request.Kind, request.Identity, null)) }.MaxBy(found => found?.Losses ?? 0);
            if (record is not { Losses: >= SuspectAt }) return null;
            var name = $"{record.Method} of {request.Kind}/{request.Identity}";
            if (record.Losses >= RejectAt)
            {
                var advice = "look for a stack overflow or exhausted memory";
                return Failures.NotExecuted(ErrorCode.GrainFailed, $"{name} is rejected, because {RejectAt} nodes were lost while it ran; {advice}");
            }

            // The running suspect may wait for the call of its own handler.
            if (request.Call.Chain.Count > 0) return null;
            if (_isSuspectRunning)
                return Failures.NotExecuted(ErrorCode.DeadlineExceeded, $"{name} has lost its node, and waits for other such work");
            _isSuspectRunning = isAlone = true;
            _admittedSuspects++;
            return null;
        }
    }

    public void Release()
    {
        lock (_records) _isSuspectRunning = false;
    }

    /// <summary>Forgets the work that no longer counts.</summary>
    public void Sweep()
    {
        if (!_hasAny) return;
        lock (_records)
        {
            foreach (var work in _records.Keys) Find(work);
            _hasAny = _records.Count > 0;
        }
    }

    /// <summary>A handler continues after its attempt has timed out, and a process needs seconds to report a stack overflow.</summary>
    void WatchUntilRetry(Attachment host, Work work, string method)
    {
        var admitted = Volatile.Read(ref _admittedSuspects);
        var watch = host.Lost.UnsafeRegister(_ => Blame(), null);
        node.After(RetryTime, () => watch.Unregister());

        void Blame()
        {
            // A suspect that has started since then takes the blame alone.
            if (Volatile.Read(ref _admittedSuspects) == admitted) Add(host, work, method);
        }
    }

    void Add(Attachment host, Work work, string method)
    {
        if (!host.HasFailed) return;
        lock (_records)
        {
            var earlier = Find(work);

            // Several attempts of one call may have been in flight.
            if (earlier?.LastHost == host || (earlier is null && _records.Count >= Capacity)) return;
            _records[work] = new Record((earlier?.Losses ?? 0) + 1, method, host, node.NowMs, hosts.Catalog.Builds);
            _hasAny = true;
        }
    }

    List<string> Rejected()
    {
        lock (_records)
        {
            var rejected = _records.Where(known => known.Value.Losses >= RejectAt);
            var names = rejected.Select(known => Printable.Of($"{known.Value.Method} of {known.Key.Kind}/{known.Key.Identity}"));
            return [.. names.Order(StringComparer.Ordinal)];
        }
    }

    /// <summary>Returns the record of some work, and removes it instead if it is old, or if a deployment gives the work a new chance.</summary>
    Record? Find(Work work)
    {
        if (!_records.TryGetValue(work, out var record)) return null;
        var hasNewCode = hosts.Catalog.Applications.Attached.Any(build => build.Find(work.Kind) is not null && !record.Builds.Contains(build));
        if (!hasNewCode && node.NowMs - record.LastMs < RememberedMs) return record;
        _records.Remove(work);
        return null;
    }

    /// <summary>A call of a grain, or its creation, whose hash is 0.</summary>
    readonly record struct Work(string Kind, string Identity, ulong Hash, CallKey? Call)
    {
        /// <summary>The runtime retries a delivery and the calls of its handler as new calls. Other callers retry under one number.</summary>
        public static Work Of(string kind, string identity, GrainCall? call) => call is null
            ? new(kind, identity, 0, null)
            : new(kind, identity, RequestReader.HashOf(kind, identity, call) | 1, call is { Tick: null, Caller: null } ? CallKey.Of(call) : null);
    }

    sealed record Record(int Losses, string Method, Attachment LastHost, long LastMs, IReadOnlyList<Build> Builds);
}
