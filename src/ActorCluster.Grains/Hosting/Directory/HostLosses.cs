using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft.Actors;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Applies the <see cref="CrashPolicy"/> to application nodes. Such a node has no disk on which to note what it ran, so the leader counts each
/// sudden loss against the work in flight. Work that completes is acquitted. This class is thread-safe.
/// </summary>
sealed class HostLosses(NodeContext node, KindHosts hosts)
{
    const int Capacity = 16 * 1024;

    /// <summary>The time within which a caller sends the next attempt of a call that has timed out.</summary>
    static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(1);

    readonly CrashPolicy _policy = new(node, $"{CrashPolicy.RejectAt} nodes were lost");
    readonly Dictionary<Work, Record> _records = [];
    volatile bool _hasAny;
    int _admittedAlone;

    /// <summary>How much work has become suspected since there was last no record.</summary>
    int _suspects;

    /// <summary>Gets whether losses count. The faults of a simulation kill far more often than real nodes crash.</summary>
    public bool IsEnabled { get; init; } = true;

    public bool HasRecords => _hasAny;

    public NodeCondition Condition => new("application_crashes", _ => _hasAny ? _policy.WarningAbout(Rejected()) : null);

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

    /// <summary>Returns whether a loss counts against the creation of a grain.</summary>
    public bool HasInterruptedCreation(Activation activation)
    {
        if (!_hasAny) return false;
        lock (_records) return _records.ContainsKey(Work.Of(activation.Kind, activation.Identity, call: null));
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
    /// <param name="claim">The call's turn among the suspects, which lasts until <see cref="Release"/>, or null.</param>
    public Failure? Admit(CallGrain request, out CrashPolicy.Claim? claim)
    {
        claim = null;
        if (!_hasAny) return null;
        var call = Work.Of(request.Kind, request.Identity, request.Call);
        lock (_records)
        {
            var record = new[] { Find(call), Find(Work.Of(request.Kind, request.Identity, null)) }.MaxBy(found => found?.Losses ?? 0);
            if (record is not { Losses: >= CrashPolicy.SuspectAt }) return null;
            if (record.Losses >= CrashPolicy.RejectAt) return _policy.Reject(record.Work, ErrorCode.GrainFailed);

            // The handler that waits for this call may be the running suspect of another leader.
            if (request.Call.Chain.Count > 0) return null;
            if (_policy.Admit(record.Work, record.Losses, _suspects, chain: []) is { } waits) return waits;
            claim = _policy.Begin(record.Work);
            if (record.Losses >= CrashPolicy.AloneAt) _admittedAlone++;
            return null;
        }
    }

    public void Release(CrashPolicy.Claim claim) => _policy.End(claim);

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
        var admitted = Volatile.Read(ref _admittedAlone);
        var watch = host.Lost.UnsafeRegister(_ => Blame(), null);
        node.After(RetryTime, () => watch.Unregister());

        void Blame()
        {
            // A suspect that has started since then takes the blame alone.
            if (Volatile.Read(ref _admittedAlone) == admitted) Add(host, work, method);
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
            var losses = (earlier?.Losses ?? 0) + 1;
            if (_records.Count == 0) _suspects = 0;
            if (losses == CrashPolicy.SuspectAt) _suspects++;
            _records[work] = new Record(losses, new RetriedWork(work.Hash, work.Kind, work.Identity, method), host, node.NowMs, hosts.Catalog.Builds);
            _hasAny = true;
        }
    }

    List<RetriedWork> Rejected()
    {
        lock (_records) return [.. _records.Values.Where(record => record.Losses >= CrashPolicy.RejectAt).Select(record => record.Work)];
    }

    /// <summary>Returns the record of some work, and removes it instead if it is old, or if a deployment gives the work a new chance.</summary>
    Record? Find(Work work)
    {
        if (!_records.TryGetValue(work, out var record)) return null;
        var hasNewCode = hosts.Catalog.Applications.Attached.Any(build => build.Find(work.Kind) is not null && !record.Builds.Contains(build));
        if (!hasNewCode && node.NowMs - record.LastMs < _policy.RememberedMs) return record;
        _records.Remove(work);
        return null;
    }

    /// <summary>A call of a grain, or its creation, whose hash is 0.</summary>
    readonly record struct Work(string Kind, string Identity, ulong Hash, CallKey? Call)
    {
        /// <summary>The runtime retries a delivery and the calls of its handler as new calls. Other callers retry under one number.</summary>
        public static Work Of(string kind, string identity, GrainCall? call) => call is null
            ? new(kind, identity, 0, null)
            : new(kind, identity, RequestReader.HashOf(kind, identity, call) | 1, call.IsFromCluster ? null : CallKey.Of(call));
    }

    sealed record Record(int Losses, RetriedWork Work, Attachment LastHost, long LastMs, IReadOnlyList<Build> Builds);
}
