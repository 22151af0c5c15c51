using System.Net;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Testing.Odometers;
using Xunit.Abstractions;

namespace ActorCluster.Cluster.Tests.Reads;

/// <summary>
/// Checks the reads that need no ping from their leader: those that a calling member's stamp confirms, those that a busy caller confirms itself,
/// and kept replies. A leader whose clock is frozen never notices that it was replaced.
/// </summary>
public sealed class ReplacedLeaderTests(ITestOutputHelper output)
{
    const string LongRun = "NETWORK_ROUNDS";

    /// <summary>The faults strike the leader of this identity.</summary>
    static readonly string Identity = OdometerLoad.Identities[0];

    /// <summary>Gets the numbers of members and of replicas. A member without a replica calls as a client does.</summary>
    public static TheoryData<int, int> Sizes =>
        Environment.GetEnvironmentVariable(LongRun) is null ? new() { { 3, 3 } } : new() { { 3, 3 }, { 5, 3 }, { 5, 5 } };

    [Theory]
    [MemberData(nameof(Sizes))]
    public async Task C10_A_replaced_leader_with_a_frozen_clock_serves_no_stale_read_to_a_busy_caller(int members, int replicas)
    {
        await using var cluster = await MemberFaults.StartAsync(members, replicas);
        using var load = new OdometerLoad();
        var readers = await ConnectReadersAsync(cluster);
        await load.AdvanceAllAsync(cluster.Nodes[0].Grains);
        await Task.WhenAll(readers.Select(reader => load.ReadAsync(reader.Key, reader.Value, OdometerLoad.ReadsToResume)));

        var minority = await FindMinorityAsync(cluster, replicas);
        cluster.Freeze(minority);
        cluster.Separate(minority);
        await load.AdvanceAllAsync(cluster.Nodes.Except(minority).First().Grains);
        output.WriteLine($"{minority[0].Name} still believes that it leads: {MemberFaults.Leads(minority[0], Identity)}");

        // The callers were idle, so they call the old leader first. Those outside the minority then find its successor.
        var reads = readers.ToDictionary(reader => reader.Key, reader => load.ReadAsync(reader.Key, reader.Value, 4 * OdometerLoad.InFlight));
        await Task.WhenAll(reads.ExceptBy(minority.Select(member => member.Name), read => read.Key).Select(read => read.Value));
        cluster.Heal(minority);
        await Task.WhenAll(reads.Values);

        output.WriteLine(load.Summary);
        load.AssertNoWrongRead();
        load.AssertNoFailure();
    }

    /// <summary>A member's routing follows its own replica, so the test sends the calls that could reach the old leader only in a race.</summary>
    [Theory]
    [MemberData(nameof(Sizes))]
    public async Task C10_The_stamp_of_a_member_that_has_entered_a_later_term_confirms_no_read(int members, int replicas)
    {
        await using var cluster = await MemberFaults.StartAsync(members, replicas);
        await AddAsync(cluster.Nodes[0]);
        var minority = await FindMinorityAsync(cluster, replicas);
        var majority = cluster.Nodes.Except(minority).ToList();
        using var toLeader = new TcpRelay(IPEndPoint.Parse(minority[0].System.Address));

        // These reads give the leader its support, unless it has just lost an election on a busy machine.
        for (var round = 0; round < 10; round++) Assert.All(await ReadAsync(WaitTimeout), value => Assert.True(value is null or 1));
        output.WriteLine($"Before the fault: {string.Join(", ", await ReadAsync(WaitTimeout))}");

        cluster.Freeze(minority);
        cluster.Separate(minority);
        await AddAsync(majority[0]);

        // The old leader can confirm nothing, and its deadlines are frozen too, so these calls time out.
        Assert.DoesNotContain(1, await ReadAsync(TimeSpan.FromSeconds(1)));

        static Task AddAsync(ClusterNode member) => member.Grains.CallAsync<CounterValue>("counter", Identity, new CounterAdd { Amount = 1 });

        Task<long?[]> ReadAsync(TimeSpan timeout) => Task.WhenAll(majority.Select(async member =>
        {
            var call = new CallGrain { Kind = "counter", Identity = Identity, Call = new() { MessageType = CounterGet.Descriptor.FullName } };
            var response = await member.Runtime.Caller.Links.AskAsync(toLeader.Address, new LinkMessage { GrainRequest = call }, timeout, default);
            return response.Message?.GrainReply is { Failure: null } reply ? CounterValue.Parser.ParseFrom(reply.Message).Value : (long?)null;
        }));
    }

    [LongFact(LongRun)]
    public async Task C10_Busy_callers_get_no_stale_read_while_clocks_freeze_and_links_fail()
    {
        foreach (var size in Sizes) await RunFaultsUnderLoadAsync(members: (int)size[0], replicas: (int)size[1]);
    }

    async Task RunFaultsUnderLoadAsync(int members, int replicas)
    {
        await using var cluster = await MemberFaults.StartAsync(members, replicas);
        using var load = new OdometerLoad();
        load.StartWriter(await cluster.ConnectAsync());
        foreach (var (name, reader) in await ConnectReadersAsync(cluster)) load.StartReader(name, reader);
        foreach (var (freezes, separates) in new[] { (true, true), (false, true), (true, false) })
        {
            await load.WaitForReadsAsync(OdometerLoad.ReadsToResume);
            var minority = await FindMinorityAsync(cluster, replicas);
            if (freezes) cluster.Freeze(minority);
            if (separates) cluster.Separate(minority);
            await load.WaitForWritesAsync();
            cluster.Heal(minority);
        }

        await load.WaitForReadsAsync(OdometerLoad.ReadsToResume);
        await load.StopAsync();
        output.WriteLine($"{members} members with {replicas} replicas: {load.Summary}");
    }

    static async Task<Dictionary<string, OdometerLoad.Reader>> ConnectReadersAsync(MemberFaults cluster)
    {
        var caller = await cluster.AddApplicationNodeAsync(node => node.RequestTimeout(WaitTimeout).Options(options => options.Application = "shop"));
        var readers = cluster.Nodes.Append(caller).ToDictionary(node => node.Name, node => OdometerLoad.ReaderOf(node.Grains));
        readers.Add("the client", OdometerLoad.ReaderOf(await cluster.ConnectAsync()));
        return readers;
    }

    /// <summary>Returns the leader, followed by as many members as can stay with it. Their stamps remain valid, but are too few.</summary>
    static async Task<List<ClusterNode>> FindMinorityAsync(MemberFaults cluster, int replicas)
    {
        var leader = await cluster.FindLeaderAsync(Identity);
        return [leader, .. cluster.Nodes.Except([leader]).Take((replicas / 2) - 1)];
    }
}
