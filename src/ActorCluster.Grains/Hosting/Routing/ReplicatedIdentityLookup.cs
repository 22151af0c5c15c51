using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Proto;
using Proto.Cluster;
using Proto.Cluster.Identity;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// The exception that is thrown when a virtual actor cannot be activated and a retry would not help: the kind is unknown, the identity is malformed,
/// or the actor's own code failed. It derives from the only exception that a cluster request propagates immediately.
/// </summary>
public sealed class GrainActivationException(ClusterIdentity identity, Failure failure) : IdentityIsBlockedException(identity)
{
    /// <summary>Gets the failure. Its outcome is <c>NotExecuted</c>.</summary>
    public Failure Failure { get; } = failure;

    /// <inheritdoc/>
    public override string Message => Failure.Message;
}

/// <summary>
/// Locates virtual actors through the partition map. An identity is hosted by the leader of its partition, whose <c>grains</c> actor activates it.
/// Results are cached in the <see cref="IdentityTable"/>, and are invalidated when their member leaves or becomes Unreachable. This class is
/// thread-safe.
/// </summary>
sealed class ReplicatedIdentityLookup : IIdentityLookup
{
    static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    readonly Lock _gate = new();
    readonly KeyspaceState _state;
    readonly TimeProvider _time;
    readonly DeadlineTokens _deadlines;
    readonly GrainOptions _options;
    readonly IdentityTable _table;
    readonly Dictionary<(string Kind, string Identity), Epoch> _refused = [];
    readonly long _start;
    ActorSystem? _system;

    public ReplicatedIdentityLookup(KeyspaceState state, GrainOptions options, TimeProvider time, int capacity = 100_000)
    {
        _state = state;
        _options = options;
        _time = time;
        _deadlines = new DeadlineTokens(time);
        _table = new IdentityTable(capacity);
        _start = time.GetTimestamp();
    }

    public Task SetupAsync(Cluster cluster, string[] kinds, bool isClient)
    {
        Use(cluster.System);
        return Task.CompletedTask;
    }

    /// <summary>Sets the actor system whose actors the lookup queries.</summary>
    internal void Use(ActorSystem system) => _system = system;

    public Task ShutdownAsync() => Task.CompletedTask;

    /// <summary>Applies a membership snapshot, and evicts the entries of members that left, restarted or became Unreachable.</summary>
    public void Update(MembershipSnapshot members)
    {
        Change(() =>
            _table.Update(members.View, members.Members.Values.Select(m => new IdentityMember(m.Uid, m.Incarnation, m.Address, m.State)), NowMs));
    }

    /// <summary>Quarantines an address. No identity resolves to the address during the quarantine.</summary>
    public void Quarantine(string address, string reason, TimeSpan duration) =>
        Change(() => _table.Quarantine(address, NowMs + (long)duration.TotalMilliseconds, reason, NowMs));

    /// <summary>Ends the quarantine of an address.</summary>
    public void EndQuarantine(string address, string why) => Change(() => _table.Lift(address, why, NowMs));

    void Change(Action change)
    {
        IReadOnlyList<IdentityEvent> events;
        lock (_gate)
        {
            change();
            events = _table.TakeEvents();
        }

        foreach (var e in events) _system?.EventStream.Publish(e);
    }

    /// <summary>Resolves a PID in text form, and reports whether messages may be sent to it.</summary>
    public ResolveResult ResolvePid(string text)
    {
        lock (_gate) return _table.ResolvePid(text, NowMs);
    }

    /// <summary>
    /// Asks the leader, because a cached actor may have stopped, and a one-way message to it would be lost. It waits for a partition without a
    /// leader, for up to the request timeout.
    /// </summary>
    /// <exception cref="GrainActivationException">The virtual actor cannot be activated, and a retry would not help.</exception>
    public async Task<PID?> GetAsync(ClusterIdentity clusterIdentity, CancellationToken ct)
    {
        var deadline = _deadlines.After(_options.RequestTimeout);
        while (true)
        {
            var (pid, failure) = await LocateAsync(clusterIdentity, _system?.Address ?? "", caches: true, ct);
            var isLate = deadline.IsCancellationRequested || ct.IsCancellationRequested || _system!.Shutdown.IsCancellationRequested;

            // The leader can learn of a node that brings a kind later than that node's first callers.
            var mayLearn = failure?.Code == ErrorCode.UnknownKind && !isLate && IsListed(clusterIdentity.Kind);
            if (failure is not null && IsFinal(failure.Code) && !mayLearn) throw new GrainActivationException(clusterIdentity, failure);
            if (pid is not null || isLate) return pid;
            await Task.Delay(RetryPause, _time, CancellationToken.None);
        }
    }

    /// <summary>Finds an activation, or has the leader create one.</summary>
    /// <param name="clusterIdentity">The kind and identity of the virtual actor.</param>
    /// <param name="caller">The address of the calling node, or empty for a client's call or if there is no caller.</param>
    /// <param name="caches">Whether the result is cached. <see cref="DirectoryIndex"/> knows this node's replicated grains already.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <returns>The activation's PID, or the failure if it is known.</returns>
    internal async Task<(PID? Pid, Failure? Failure)> FindAsync(ClusterIdentity clusterIdentity, string caller, bool caches, CancellationToken ct)
    {
        ResolveResult known;
        lock (_gate) known = _table.Resolve(clusterIdentity.Kind, clusterIdentity.Identity, NowMs);
        return known.IsReady ? (PID.FromAddress(known.Path!.Authority, known.Path.Id), null) : await LocateAsync(clusterIdentity, caller, caches, ct);
    }

    async Task<(PID? Pid, Failure? Failure)> LocateAsync(ClusterIdentity clusterIdentity, string caller, bool caches, CancellationToken ct)
    {
        var system = _system ?? throw new InvalidOperationException("the cluster has not been started");
        var (kind, identity) = (clusterIdentity.Kind, clusterIdentity.Identity);
        if (kind == WellKnownNames.KvKind && KvGrain(system, identity) is { } kv) return (kv, null);

        var locate = new Locate { Kind = kind, Identity = identity, Caller = caller };
        lock (_gate)
        {
            if (_refused.Remove((kind, identity), out var refused)) locate.Refused = refused.ToMessage();
        }

        var located = await AskAsync(system, locate, ct);
        if (located is null) return default;
        if (located.Failure is { } failure) return (null, failure);
        if (!caches) return (PID.FromAddress(located.Address, located.Id), null);

        IReadOnlyList<IdentityEvent> events;
        lock (_gate)
        {
            _table.Learn(kind, identity, new ActorPath(located.Address, located.Id), Epoch.From(located.Epoch), NowMs);
            events = _table.TakeEvents();
        }

        foreach (var e in events) system.EventStream.Publish(e);
        return (PID.FromAddress(located.Address, located.Id), null);
    }

    public Task RemovePidAsync(ClusterIdentity clusterIdentity, PID pid, CancellationToken ct)
    {
        if (!GrainAddress.TryParse(pid.Id, out var address, out _)) return Task.CompletedTask;
        var key = (clusterIdentity.Kind, clusterIdentity.Identity);
        lock (_gate)
        {
            _table.Refuse(key.Kind, key.Identity, address.Epoch, NowMs);
            // Keep the map bounded. A lost hint costs only one more attempt.
            if (_refused.Count >= IdentityTable.MaxQuarantined) _refused.Clear();
            if (!_refused.TryGetValue(key, out var refused) || refused < address.Epoch) _refused[key] = address.Epoch;
        }

        return Task.CompletedTask;
    }

    long NowMs => (long)_time.GetElapsedTime(_start).TotalMilliseconds;

    bool IsListed(string kind) =>
        _state.Members.Members.Values.Any(member => member.State != Protocol.Membership.MemberState.Removed && member.Process.Kinds.Contains(kind));

    PID? KvGrain(ActorSystem system, string key)
    {
        if (_state.Map is not { } map) return null;
        var partition = map.Find(key);
        var route = _state.Route(partition);
        return route.Term == 0 ? null : PID.FromAddress(route.Address ?? system.Address, KeyspaceState.KvGrainId(partition, route.Term));
    }

    /// <summary>Queries this node's grain host, which forwards the lookup to the leader's host.</summary>
    async Task<Located?> AskAsync(ActorSystem system, Locate locate, CancellationToken ct)
    {
        try
        {
            var token = _deadlines.After(_options.ActivationTimeout);
            return await system.Root.RequestAsync<Located>(PID.FromAddress(system.Address, WellKnownNames.HostActor), locate, token).WaitAsync(ct);
        }
        catch (Exception e) when (e is DeadLetterException or TimeoutException or OperationCanceledException)
        {
            // The node is stopping or does not respond. The caller retries the lookup until its own deadline.
            return null;
        }
    }

    static bool IsFinal(ErrorCode code) =>
        code is ErrorCode.UnknownKind or ErrorCode.ActivationFailed or ErrorCode.InvalidArgument or ErrorCode.KeyTooLong or ErrorCode.Overloaded;
}
