using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls;

/// <summary>
/// Remembers the members that run in-memory grains away from their leaders, so that first attempts go there. A wrong route costs only a retry
/// at the leader, so a hash stands for each grain. This class is thread-safe.
/// </summary>
sealed class DirectRoutes(TimeProvider time)
{
    /// <summary>Each route takes less than 100 bytes.</summary>
    public const int Capacity = 32 * 1024;

    /// <summary>How long an unused route lasts, and how long a member gets no direct call after one has failed.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    readonly Lock _gate = new();
    readonly Dictionary<ulong, Route> _routes = [];
    readonly Dictionary<string, Host> _hosts = new(StringComparer.Ordinal);
    volatile bool _hasAny;
    long _swept = time.GetTimestamp();

    /// <summary>Returns the member for the first attempt of a call that has a session, or null if it goes to the leader.</summary>
    public string? Find(CallGrain request)
    {
        if (!_hasAny) return null;
        var (key, session, now) = (KeyOf(request), request.Call.Session, time.GetTimestamp());
        lock (_gate)
        {
            Sweep(now);
            if (!_routes.TryGetValue(key, out var route)) return null;
            route.Used = now;

            // A direct call must not overtake one that is still on its way through the leader.
            var isBehindOthers = route.SessionId == session.SessionId && session.LowestPending <= route.LastIndirect;
            if (!isBehindOthers && !IsAvoided(route.Host, now)) return route.Host.Address;

            route.SessionId = session.SessionId;
            route.LastIndirect = session.Sequence;
            return null;
        }
    }

    /// <summary>Records the member that a leader's reply has named.</summary>
    /// <param name="request">The call.</param>
    /// <param name="address">The member.</param>
    /// <param name="lastSequence">The last sequence number that the call's session has assigned.</param>
    public void Learn(CallGrain request, string address, ulong lastSequence)
    {
        var (key, now) = (KeyOf(request), time.GetTimestamp());
        lock (_gate)
        {
            if (_routes.TryGetValue(key, out var known) ? known.Host.Address == address : _routes.Count == Capacity) return;
            if (!_hosts.TryGetValue(address, out var host)) _hosts[address] = host = new Host(address);
            _routes[key] = new Route(host) { Used = now, SessionId = request.Call.Session.SessionId, LastIndirect = lastSequence };
            _hasAny = true;
        }
    }

    /// <summary>Forgets the route of a grain that its member no longer has.</summary>
    public void Forget(CallGrain request)
    {
        lock (_gate) _routes.Remove(KeyOf(request));
    }

    /// <summary>Suspends all routes to a member, so that its other grains do not each wait for a timeout.</summary>
    public void Avoid(string address)
    {
        lock (_gate) _hosts.GetValueOrDefault(address)?.Failed = time.GetTimestamp();
    }

    static ulong KeyOf(CallGrain request) => (31 * StableHash.Of(request.Kind)) + StableHash.Of(request.Identity);

    bool IsAvoided(Host host, long now) => host.Failed is { } failed && IsRecent(failed, now);

    bool IsRecent(long timestamp, long now) => time.GetElapsedTime(timestamp, now) < Lifetime;

    void Sweep(long now)
    {
        if (IsRecent(_swept, now)) return;
        _swept = now;
        foreach (var (address, host) in _hosts)
            if (!IsAvoided(host, now)) _hosts.Remove(address);
        foreach (var (key, route) in _routes)
        {
            if (IsRecent(route.Used, now)) _hosts[route.Host.Address] = route.Host;
            else _routes.Remove(key);
        }

        _hasAny = _routes.Count > 0;
    }

    sealed class Host(string address)
    {
        public string Address => address;

        public long? Failed { get; set; }
    }

    sealed class Route(Host host)
    {
        public Host Host => host;

        public long Used { get; set; }

        public ulong SessionId { get; set; }

        /// <summary>Gets or sets the last sequence number of that session with which a call may have gone through the leader.</summary>
        public ulong LastIndirect { get; set; }
    }
}
