using ActorCluster.Protocol;
using ActorCluster.Web.Keys;
using ActorCluster.Web.Legacy;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Node.Tests.Older;

/// <summary>A three-node group with a fixed state, and the legacy APIs on dedicated ports.</summary>
sealed class KnownGroup : IStoreGroup, IAsyncDisposable
{
    static readonly HostPort Anywhere = new("127.0.0.1", 0);
    static readonly StoreNode N1 = new("n1", "10.0.0.1:8080");

    readonly JumpingTime _time = new();
    readonly List<LegacyServer> _servers = [];

    public StoreGroup Group { get; set; } = new(
        N1, [new StoreNode("n2", "10.0.0.2:8080") { Log = (8, 7) }, new StoreNode("n3", "10.0.0.3:8080")], N1, "leader", 4)
    {
        CommitIndex = 7,
        AppliedIndex = 7,
        LastIndex = 9,
        LastTerm = 4,
        BaseIndex = 2,
        BaseTerm = 3,
        LeaderSilentMs = 0,
    };

    /// <summary>When set, reading the group's state fails.</summary>
    public bool IsBroken { get; set; }

    public void FollowN2() => Group = Group with { Leader = Group.Peers[0], Role = "follower", LeaderSilentMs = 120 };

    /// <summary>Advances the clock past the deadlines of all pending requests.</summary>
    public void ExpireRequests() => _time.Jump(WaitTimeout + TimeSpan.FromSeconds(1));

    public ValueTask<StoreGroup> LookAsync(CancellationToken ct) => IsBroken
        ? throw new InvalidOperationException("broken")
        : ValueTask.FromResult(Group);

    /// <summary>Ports of nodes: HTTP 8080, keys 8081, Raft 9081, tables 8100.</summary>
    public async Task<HttpClient> ServeAsync(string what, IKvOperations kv, MemoryBudget? memory = null)
    {
        memory ??= MemoryBudget.OfProcess();
        var apis = new LegacyApis(kv, this, memory, _time);
        var api = what switch
        {
            "keys" => apis.Keys(PlacesAt(8081), PlacesAt(9081), WaitTimeout),
            "raft" => apis.Raft(PlacesAt(9081)),
            _ => apis.Tables(PlacesAt(8100)),
        };
        var server = new LegacyServer(api, Anywhere, null, memory, TimeProvider.System, NullLoggerFactory.Instance);
        _servers.Add(server);
        await server.StartAsync(CancellationToken.None);
        return new HttpClient { BaseAddress = server.Addresses[0] };
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers) await server.DisposeAsync();
    }

    static LegacyAddresses PlacesAt(int port) => new(new HostPort("127.0.0.1", port), new HostPort("127.0.0.1", 8080), isTls: false);
}
