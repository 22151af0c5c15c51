using System.Collections.Concurrent;
using ActorCluster.Keyspace.Statistics;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Figures;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Diagnostics;

/// <summary>Records the calls of one kind on one node, by method. This class is thread-safe.</summary>
/// <param name="kind">The grain kind.</param>
/// <param name="declared">The keys of the methods that this node's code has.</param>
/// <param name="time">The node's clock.</param>
sealed class KindStatistics(string kind, IReadOnlyCollection<string> declared, TimeProvider time)
{
    /// <summary>The name under which calls of unknown methods count, so that callers cannot fill the memory with names.</summary>
    public const string OtherMethods = "(other)";

    public const int MaxUndeclaredMethods = 64;

    const int MaxMethodLength = 512;

    const int MaxOtherVersions = 4;

    static readonly string LongPoll = TopicWait.Descriptor.FullName;

    readonly GrainMetrics.Counts _metrics = GrainMetrics.Of(kind);
    readonly ConcurrentDictionary<(string Method, string? Version), RequestHistory> _methods = new();

    /// <summary>The entries of <see cref="_methods"/> for this node's version. A string is cheaper to hash alone.</summary>
    readonly ConcurrentDictionary<string, RequestHistory> _ownMethods = new(StringComparer.Ordinal);

    readonly SlowCalls _slow = new(time);
    readonly Queue<string> _versions = new();
    int _loaded;

    public HotGrains Hottest { get; } = new(time);

    public UnbatchedGrains Unbatched { get; } = new(time);

    /// <summary>Returns whether a call waits for an event by design, so that its duration says nothing about the grain.</summary>
    public static bool IsLongPoll(GrainCall? call) => call is not null && (call.MessageType == LongPoll || StreamCall.IsWait(call.Message));

    public void Activated()
    {
        Interlocked.Increment(ref _loaded);
        _metrics.Activated();
    }

    public void Deactivated()
    {
        Interlocked.Decrement(ref _loaded);
        _metrics.Deactivated();
    }

    /// <summary>Records one attempt of a call, between two timestamps. The version is null if this node's code has run it.</summary>
    public void Record(CallGrain request, long began, long now, Failure? failure, string? version = null)
    {
        if (RequestHistory.IsPaused || request.Call is not { } call) return;
        if (IsLongPoll(call))
        {
            if (failure is not null && !Failures.IsTransient(failure.Code)) RecordUntimed(call.MessageType, failure);
            return;
        }

        if (failure?.Code == ErrorCode.DeadlineExceeded && TryPostpone(request, began, now, failure, version)) return;
        began = _slow.End(request) ?? began;
        if (IsRedirect(failure)) return;
        HistoryOf(call.MessageType, failure, version).Record(now, time.GetElapsedTime(began, now), failure is not null);
        if (request.Identity.Length <= Limits.MaxKeyBytes) Hottest.Record(request.Identity, now);
    }

    /// <summary>Records a call whose latency is not measured: a timer's tick, a plain message, or a call that was not admitted.</summary>
    public void RecordUntimed(string method, Failure? failure)
    {
        if (!IsRedirect(failure)) HistoryOf(method, failure).Record(time.GetTimestamp(), took: null, failure is not null);
    }

    /// <summary>Adds the calls of all methods to sums by slot.</summary>
    public void AddTo(IDictionary<ulong, RequestCounts> slots, ulong fromSlot)
    {
        foreach (var (_, history) in _methods) history.AddTo(fromSlot, slots.At);
    }

    public KindReport Report(GetStatistics request, string ownVersion = "")
    {
        var report = new KindReport { Kind = kind, Loaded = (ulong)Math.Max(0, Volatile.Read(ref _loaded)) };
        foreach (var ((method, version), history) in _methods)
        {
            RequestCounts all = new(), recent = new();
            history.AddTo(request.FromSlot, _ => all);
            history.AddTo(request.RecentSlot, _ => recent);
            if (all.Requests == 0) continue;
            report.Methods.Add(new MethodReport { Method = method, Version = version ?? ownVersion, Counts = all, RecentRequests = recent.Requests });
        }

        return report;
    }

    /// <summary>The caller sends such an attempt again automatically, and it counts where it runs.</summary>
    public static bool IsRedirect(Failure? failure) =>
        failure?.Code is ErrorCode.NotLeader or ErrorCode.WrongPartition or ErrorCode.StaleEpoch or ErrorCode.NodeStopping or ErrorCode.NotAMember;

    bool TryPostpone(CallGrain request, long began, long now, Failure failure, string? version)
    {
        var history = HistoryOf(request.Call.MessageType, failure, version);
        return _slow.TryPostpone(request, began, now, took => history.Record(time.GetTimestamp(), took, hasFailed: true));
    }

    RequestHistory HistoryOf(string method, Failure? failure, string? version = null)
    {
        if (version is null && _ownMethods.TryGetValue(method, out var own)) return own;
        if (_methods.TryGetValue((method, version), out var history)) return version is null ? _ownMethods[method] = history : history;
        if (version is not null) KeepOnlyRecent(version);
        // A method that ran although this node does not declare it is an alias, or belongs to another node's version.
        var hasRun = failure is null or { Code: ErrorCode.GrainFailed };
        var isListed = declared.Contains(method)
            || (hasRun && method.Length <= MaxMethodLength && _methods.Count < declared.Count + MaxUndeclaredMethods);
        return _methods.GetOrAdd((isListed ? method : OtherMethods, version), static (_, time) => new RequestHistory(time), time);
    }

    /// <summary>A leader can outlive many deployments of the nodes that host its grains.</summary>
    void KeepOnlyRecent(string version)
    {
        lock (_versions)
        {
            if (!_versions.Contains(version)) _versions.Enqueue(version);
            if (_versions.Count <= MaxOtherVersions) return;
            var oldest = _versions.Dequeue();
            foreach (var key in _methods.Keys.Where(key => key.Version == oldest)) _methods.TryRemove(key, out _);
        }
    }
}
