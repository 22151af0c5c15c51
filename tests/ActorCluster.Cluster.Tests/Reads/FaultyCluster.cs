using System.Collections.Concurrent;
using System.Net;
using ActorCluster.Client;
using ActorCluster.Cluster.Tests.Applications;
using ActorCluster.Testing.Odometers;

namespace ActorCluster.Cluster.Tests.Reads;

/// <summary>Members whose clocks can freeze and whose links to each other can fail. Clients and application nodes always reach all of them.</summary>
sealed class FaultyCluster : IAsyncDisposable
{
    readonly FreezableTime[] _clocks;

    /// <summary>The relays by the number of the calling member and the address that it calls.</summary>
    readonly ConcurrentDictionary<(int From, string To), Lazy<TcpRelay>> _relays = new();

    SplitCluster _cluster = null!;

    FaultyCluster(int members) => _clocks = [.. Enumerable.Range(0, members).Select(_ => new FreezableTime())];

    public IReadOnlyList<ClusterNode> Members => _cluster.Storage.Nodes;

    public static async Task<FaultyCluster> StartAsync(int members, int replicas)
    {
        var cluster = new FaultyCluster(members);
        cluster._cluster = new SplitCluster(await InProcessCluster.StartAsync(
            members,
            kinds => kinds.Add<OdometerGrain>("odometer"),
            options => (options.Partitions, options.ReplicationFactor, options.RequestTimeout) = (members, replicas, WaitTimeout),
            setup: (number, setup) => setup with
            {
                Time = cluster._clocks[number],
                ConfigureLinks = links => links with { Via = address => cluster.RelayOf(number, address).Address },
            }));
        return cluster;
    }

    public Task<ActorClusterClient> ConnectAsync() => _cluster.ConnectAsync();

    /// <summary>Starts an application node that only calls grains.</summary>
    public Task<ClusterNode> AddApplicationNodeAsync() => _cluster.AddAsync(options => options.RequestTimeout = WaitTimeout, kinds: _ => { });

    /// <summary>Waits until exactly one member leads the partition of an identity, and returns it.</summary>
    public async Task<ClusterNode> FindLeaderAsync(string identity) =>
        (await UntilAsync(() => Task.FromResult(Members.Where(member => Leads(member, identity)).ToList()), leaders => leaders.Count == 1))[0];

    public static bool Leads(ClusterNode member, string identity) =>
        member.Keyspace.Led.Any(led => led.Partition.Id == member.Keyspace.Map?.Find(identity).Id);

    public void Freeze(IEnumerable<ClusterNode> members)
    {
        foreach (var member in members) _clocks[NumberOf(member)].Freeze();
    }

    /// <summary>Cuts the links between some members and the others, in both directions.</summary>
    public void Separate(IReadOnlyList<ClusterNode> minority)
    {
        foreach (var inside in minority)
        {
            foreach (var outside in Members.Except(minority))
            {
                RelayOf(NumberOf(inside), outside.System.Address).Cut();
                RelayOf(NumberOf(outside), inside.System.Address).Cut();
            }
        }
    }

    /// <summary>Thaws all clocks, and repairs the links that <see cref="Separate"/> has cut.</summary>
    public void Heal(IReadOnlyList<ClusterNode> minority)
    {
        foreach (var clock in _clocks) clock.Thaw();
        foreach (var inside in minority)
        {
            foreach (var outside in Members.Except(minority))
            {
                RelayOf(NumberOf(inside), outside.System.Address).Repair();
                RelayOf(NumberOf(outside), inside.System.Address).Repair();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in Members) Heal([member]);
        await _cluster.DisposeAsync();
        foreach (var relay in _relays.Values) relay.Value.Dispose();
    }

    int NumberOf(ClusterNode member) => _cluster.Storage.Nodes.IndexOf(member);

    TcpRelay RelayOf(int from, string to) => _relays.GetOrAdd((from, to), static link => new(() => new TcpRelay(IPEndPoint.Parse(link.To)))).Value;
}
