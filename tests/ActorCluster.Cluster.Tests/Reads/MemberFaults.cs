using System.Collections.Concurrent;
using System.Net;
using ActorCluster.Testing.Odometers;

namespace ActorCluster.Cluster.Tests.Reads;

/// <summary>Members whose clocks can freeze and whose links to each other can fail. Clients and application nodes always reach all of them.</summary>
sealed class MemberFaults : InProcessCluster
{
    readonly FreezableTime[] _clocks;

    /// <summary>The relays by the number of the calling member and the address that it calls.</summary>
    readonly ConcurrentDictionary<(int From, string To), Lazy<TcpRelay>> _relays = new();

    MemberFaults(ClusterBuilder builder)
        : base(builder)
    {
        _clocks = [.. Enumerable.Range(0, builder.NodeCount).Select(_ => new FreezableTime())];
        Builder = builder.EachNode((number, node) => node.Clock(_clocks[number])
            .Setup(setup => setup with { ConfigureLinks = links => links with { Via = address => RelayOf(number, address).Address } }));
    }

    public static Task<MemberFaults> StartAsync(int members, int replicas) => StartAsync(new MemberFaults(
        new ClusterBuilder(members).Partitions(members).RequestTimeout(WaitTimeout).Kinds(kinds => kinds.Add<OdometerGrain>("odometer"))
            .Options(options => options.ReplicationFactor = replicas)));

    /// <summary>Waits until exactly one member leads the partition of an identity, and returns it.</summary>
    public async Task<ClusterNode> FindLeaderAsync(string identity) =>
        (await UntilAsync(() => Task.FromResult(Nodes.Where(member => Leads(member, identity)).ToList()), leaders => leaders.Count == 1))[0];

    public static bool Leads(ClusterNode member, string identity) =>
        member.Keyspace.Led.Any(led => led.Partition.Id == member.Keyspace.Map?.Find(identity).Id);

    public void Freeze(IEnumerable<ClusterNode> members)
    {
        foreach (var member in members) _clocks[Nodes.IndexOf(member)].Freeze();
    }

    /// <summary>Cuts the links between some members and the others, in both directions.</summary>
    public void Separate(IReadOnlyList<ClusterNode> minority)
    {
        foreach (var inside in minority)
        {
            foreach (var outside in Nodes.Except(minority))
            {
                RelayOf(Nodes.IndexOf(inside), outside.System.Address).Cut();
                RelayOf(Nodes.IndexOf(outside), inside.System.Address).Cut();
            }
        }
    }

    /// <summary>Thaws all clocks, and repairs the links that <see cref="Separate"/> has cut.</summary>
    public void Heal(IReadOnlyList<ClusterNode> minority)
    {
        foreach (var clock in _clocks) clock.Thaw();
        foreach (var inside in minority)
        {
            foreach (var outside in Nodes.Except(minority))
            {
                RelayOf(Nodes.IndexOf(inside), outside.System.Address).Repair();
                RelayOf(Nodes.IndexOf(outside), inside.System.Address).Repair();
            }
        }
    }

    public override async ValueTask DisposeAsync()
    {
        foreach (var member in Nodes) Heal([member]);
        await base.DisposeAsync();
        foreach (var relay in _relays.Values) relay.Value.Dispose();
    }

    TcpRelay RelayOf(int from, string to) => _relays.GetOrAdd((from, to), static link => new(() => new TcpRelay(IPEndPoint.Parse(link.To)))).Value;
}
