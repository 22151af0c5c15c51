using System.Runtime.CompilerServices;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Applies the <see cref="CrashPolicy"/> to application nodes. Such a node has no disk on which to note what it ran, so the leader counts each
/// sudden loss against the work in flight. Work that completes is acquitted. This class is thread-safe.
/// </summary>
sealed class HostLosses(NodeContext node, KindHosts hosts)
{
    const int Capacity = 16 * 1024;

    /// <summary>A grain that resumes its background work has a frequent reminder, so one without a call for this long has no such work.</summary>
    const long InUseMs = 10_000;

    /// <summary>The time within which a caller sends the next attempt of a call that has timed out.</summary>
    static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(1);

    readonly CrashPolicy _policy = new(node, $"{CrashPolicy.RejectAt} nodes were lost");
    readonly Dictionary<Work, Record> _records = [];

    /// <summary>How many deliveries of each crowd the loss of a node has interrupted.</summary>
    readonly ConditionalWeakTable<Attachment, Dictionary<uint, int>> _crowdSizes = [];
    volatile bool _hasAny;
    int _admittedAlone;

    /// <summary>The last node whose loss has made the leader reject work, and so counts against no crowd.</summary>
    Attachment? _explained;

    /// <summary>How much work has become suspected since there was last no record.</summary>
    int _suspects;

    /// <summary>Gets whether losses count. The faults of a simulation kill far more often than real nodes crash.</summary>
    public bool IsEnabled { get; init; } = true;

    public bool HasRecords => _hasAny;

    public NodeCondition Condition => new("application_crashes", _ => _policy.WarningAbout(Rejected()));

    /// <summary>Counts a loss against work that has got no response, if its node has failed or fails before the retry.</summary>
    /// <param name="host">The node.</param>
    /// <param name="activation">The grain.</param>
    /// <param name="call">The call, or null for the creation of the grain.</param>
    public void Count(Attachment host, Activation activation, GrainCall? call)
    {
        // A long poll is always in progress, and a probe runs no code, so they say nothing about a crash.
        if (KindStatistics.IsLongPoll(call) || call is { IsProbe: true }) return;
        var work = Work.Of(activation.Kind, activation.Identity, call);
        Count(host, work, work.Describe(call));
    }

    /// <summary>Counts a loss against the background work of a grain in use. That is not a call, so only the grain knows if it ran.</summary>
    public void CountBackground(Attachment host, Activation activation)
    {
        if (node.NowMs - activation.LastUsedMs <= InUseMs)
            Count(host, Work.OfBackground(activation), RetriedWork.OfActivation(activation, RetriedWork.Background));
    }

    /// <summary>Returns how many losses count against the background work of a grain.</summary>
    public uint OfBackground(Activation activation)
    {
        if (!_hasAny) return 0;
        lock (_records) return (uint)(Find(Work.OfBackground(activation))?.Losses ?? 0);
    }

    /// <summary>Has a suspect carry its count, because its node also runs background work and the suspects of other leaders.</summary>
    public void Describe(Attachment host, Activation activation, GrainCall call)
    {
        if (!_hasAny || call is not { IsFromCluster: true, Chain.Count: 0 }) return;
        var work = Work.Of(activation.Kind, activation.Identity, call);
        lock (_records)
        {
            if (Find(work) is { Losses: >= CrashPolicy.SuspectAt } record)
                (call.Crashes, call.IsProbe) = ((uint)record.Losses, record.WaitsAt == host);
        }
    }

    /// <summary>Notes whether a node keeps a suspect waiting. Its attempts are then probes, so that it is not blamed for the running one.</summary>
    public void NoteRejection(Attachment host, Activation activation, GrainCall call, Failure rejection)
    {
        if (call.Crashes == 0) return;
        var work = Work.Of(activation.Kind, activation.Identity, call);
        lock (_records) Find(work)?.WaitsAt = rejection.WaitsForSuspects ? host : null;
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
        return _hasAny || _policy.HasCrowds ? AdmitAfterLosses(request, ref claim) : null;
    }

    Failure? AdmitAfterLosses(CallGrain request, ref CrashPolicy.Claim? claim)
    {
        var call = Work.Of(request.Kind, request.Identity, request.Call);
        lock (_records)
        {
            var record = new[] { Find(call), Find(Work.Of(request.Kind, request.Identity, null)) }.MaxBy(found => found?.Losses ?? 0);
            if (record is { Losses: >= CrashPolicy.RejectAt }) return _policy.Reject(record.Work, ErrorCode.GrainFailed);
            var (work, losses) = (call.Describe(request.Call), record?.Losses ?? 0);
            var isLimited = losses >= CrashPolicy.SuspectAt || (work.IsDelivery && _policy.HasCrowds);

            // The handler that waits for this call may be the running suspect of another leader.
            if (!isLimited || request.Call.Chain.Count > 0) return null;
            var nodes = hosts.Catalog.HostsOf(build => build.Find(request.Kind) is not null).Count;
            if (_policy.Admit(work, losses, _suspects, call: null, nodes) is { } waits) return waits;
            claim = _policy.Begin(work, losses);
            if (losses >= CrashPolicy.AloneAt) _admittedAlone++;
            return null;
        }
    }

    /// <summary>Frees the places of an attempt, given its reply. A slow handler outlasts several attempts.</summary>
    public void Release(CrashPolicy.Claim claim, GrainReply? reply) => _policy.End(
        claim, hasFinished: reply is { Failure: null }, reply?.Failure is { Code: ErrorCode.DeadlineExceeded, Outcome: OutcomeKind.Unknown });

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

    void Count(Attachment host, Work work, RetriedWork description)
    {
        if (!IsEnabled || !host.IsApplication) return;
        if (host.Lost.IsCancellationRequested) Add(host, work, description);
        else WatchUntilRetry(host, work, description);
    }

    /// <summary>A handler continues after its attempt has timed out, and a process needs seconds to report a stack overflow.</summary>
    void WatchUntilRetry(Attachment host, Work work, RetriedWork description)
    {
        var admitted = Volatile.Read(ref _admittedAlone);
        var watch = host.Lost.UnsafeRegister(_ => Blame(), null);
        node.After(RetryTime, () => watch.Unregister());

        void Blame()
        {
            // A suspect that has started since then takes the blame alone.
            if (Volatile.Read(ref _admittedAlone) == admitted) Add(host, work, description);
        }
    }

    void Add(Attachment host, Work work, RetriedWork description)
    {
        if (!host.HasFailed) return;
        lock (_records)
        {
            if (_records.Count == 0) _suspects = 0;
            var losses = Increment(host, work, description);
            if (losses == 0 || !work.CanBeRejected) return;
            if (losses == CrashPolicy.SuspectAt) _suspects++;
            if (losses == CrashPolicy.RejectAt) AcquitCrowds(host);
            if (description.IsDelivery) AddToCrowd(host, description);
        }
    }

    /// <summary>Returns the new number of losses, or 0 if this one does not count.</summary>
    int Increment(Attachment host, Work work, RetriedWork description)
    {
        var earlier = Find(work);

        // Most grains in use have no background work, so they must leave capacity for the calls.
        var capacity = description.Method == RetriedWork.Background ? Capacity / 2 : Capacity;

        // Several attempts of one call may have been in flight.
        if (earlier?.LastHost == host || (earlier is null && _records.Count >= capacity)) return 0;
        var losses = (earlier?.Losses ?? 0) + 1;
        _records[work] = new Record(losses, description, host, node.NowMs, hosts.Catalog.Builds);
        _hasAny = true;
        return losses;
    }

    void AddToCrowd(Attachment host, RetriedWork delivery)
    {
        var sizes = _crowdSizes.GetOrCreateValue(host);
        var size = sizes[delivery.Crowd] = sizes.GetValueOrDefault(delivery.Crowd) + 1;
        if (size < Crowd.MinSize || host == _explained) return;
        var crowd = Work.OfCrowd(delivery);
        if (size == Crowd.MinSize) Increment(host, crowd, delivery);
        if (Find(crowd) is { Losses: >= CrashPolicy.SuspectAt }) _policy.Limit(delivery.Crowd, size);
    }

    void AcquitCrowds(Attachment explained)
    {
        _explained = explained;
        _policy.AcquitCrowds();
    }

    List<RetriedWork> Rejected()
    {
        lock (_records)
            return [.. _records.Where(one => one.Key.CanBeRejected && one.Value.Losses >= CrashPolicy.RejectAt).Select(one => one.Value.Work)];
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

    /// <summary>A call of a grain, or its creation, whose hash is 0. The losses of background work and crowds are only counted here.</summary>
    readonly record struct Work(string Kind, string Identity, ulong Hash, CallKey? Call, bool CanBeRejected = true)
    {
        public static Work OfBackground(Activation activation) => new(activation.Kind, activation.Identity, 0, null, CanBeRejected: false);

        public static Work OfCrowd(RetriedWork delivery) => new(delivery.Kind, "", delivery.Crowd, null, CanBeRejected: false);

        /// <summary>The runtime retries a delivery and the calls of its handler as new calls. Other callers retry under one number.</summary>
        public static Work Of(string kind, string identity, GrainCall? call) => call is null
            ? new(kind, identity, 0, null)
            : new(kind, identity, RequestReader.HashOf(kind, identity, call) | 1, call.IsFromCluster ? null : CallKey.Of(call));

        public RetriedWork Describe(GrainCall? call) => new(Hash, Kind, Identity, call?.MessageType ?? RetriedWork.Construction)
        {
            IsDelivery = call is not null && CallOrigins.Of(call).IsDelivery(),
        };
    }

    sealed record Record(int Losses, RetriedWork Work, Attachment LastHost, long LastMs, IReadOnlyList<Build> Builds)
    {
        /// <summary>Gets or sets the node that keeps the work waiting for another suspect, or null.</summary>
        public Attachment? WaitsAt { get; set; }
    }
}
