using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;

namespace ActorCluster.Engine.Tests.InMemory;

/// <summary>Callers reach an in-memory grain on the member that runs it, and its leader only confirms the activation.</summary>
public sealed class DirectCallTests
{
    readonly List<LinkMessage> _requests = [];
    Action<LinkMessage>? _tamper;
    SimNode _host = null!;

    int Direct => _requests.Count(request => request.GrainRequest is { IsDirect: true });

    int Forwarded => _requests.Count(request => request.PlacedGrain?.Call is not null);

    int Confirmations => _requests.Count(request => request.PlacedGrain?.Confirm is not null);

    [Fact]
    public void Concurrent_calls_bypass_the_leader_and_share_its_confirmations() => Run(async (_, tickets) =>
    {
        var taken = await Task.WhenAll(Enumerable.Range(0, 50).Select(i => tickets.Take($"{i}")));

        Assert.Equal(Enumerable.Range(3, 50), taken.Select(ticket => ticket.Number).Order());
        Assert.Equal((50, 0), (Direct, Forwarded));
        Assert.InRange(Confirmations, 1, 5);
    });

    [Fact]
    public void A_grain_that_skips_the_quorum_check_is_confirmed_only_at_intervals() => Run(async (cluster, tickets) =>
    {
        for (var i = 0; i < 5; i++) await tickets.Take($"{i}");
        Assert.Equal((5, 1), (Direct, Confirmations));

        await Task.Delay(TimeSpan.FromSeconds(1), cluster.Time);
        await tickets.Count();
        Assert.Equal((6, 2), (Direct, Confirmations));
    }, skipsQuorumCheck: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void G3_A_replaced_instance_that_only_its_callers_can_reach_runs_no_call(bool skipsQuorumCheck) => Run(async (cluster, tickets) =>
    {
        var run = cluster.Run;
        await tickets.Count();
        run.Network.Partition([_host.Index], run.Nodes.Count);
        run.TransferLeadership("desk", run.Nodes.Single(node => node != _host && node != run.LeaderOf("desk")));
        await Task.Delay(TimeSpan.FromMilliseconds(100), cluster.Time);
        Assert.Equal(1, (await cluster.Client(1).Tickets("desk").Take("c")).Number);
        List<string?> failures = [];
        _tamper = response => failures.Add(response.GrainReply?.Failure?.Message);

        Assert.Equal(2, (await tickets.Take("d")).Number);
        Assert.Contains(failures, failure => failure?.Contains("has not confirmed tickets/desk", StringComparison.Ordinal) == true);
    }, skipsQuorumCheck);

    [Fact]
    public void A_call_that_the_leader_does_not_confirm_is_retried_there() => Run(async (_, tickets) =>
    {
        _tamper = response =>
        {
            if (response.PlacedReply is { AreCurrent.Count: 1 } reply) reply.AreCurrent[0] = false;
        };

        Assert.Equal(3, (await tickets.Take("c")).Number);
        Assert.Equal((1, 1), (Direct, Forwarded));
    });

    [Fact]
    public void G4_A_direct_call_whose_reply_is_lost_runs_once() => Run(async (_, tickets) =>
    {
        _tamper = response =>
        {
            if (_requests[^1].GrainRequest is { IsDirect: true }) response.Failure = Failures.Unknown(ErrorCode.NotLeader, "the reply was lost");
        };

        Assert.Equal(3, (await tickets.Take("c")).Number);
        Assert.Equal((1, 1), (Direct, Forwarded));
    });

    [Fact]
    public void A_direct_call_commits_its_messages() => Run(async (cluster, tickets) =>
    {
        await tickets.TakeAndReport("c");
        await tickets.TakeAndReport("d");
        await cluster.HealAsync();

        Assert.Equal((2, 2), (Direct, cluster.State<CounterState>("counter", "taken").Value));
    });

    [Fact]
    public void A_caller_forgets_the_route_to_an_activation_that_has_ended() => Run(async (cluster, tickets) =>
    {
        await cluster.Repair().DeactivateAsync("tickets", "desk");

        Assert.Equal(1, (await tickets.Take("c")).Number);
        Assert.Equal(2, (await tickets.Take("d")).Number);
        Assert.Equal(1, Direct);
    });

    [Fact]
    public void A_caller_avoids_a_member_that_gets_no_confirmations() => Run(async (cluster, tickets) =>
    {
        _tamper = response =>
        {
            if (response.PlacedReply is { AreCurrent.Count: > 0 }) response.Failure = Failures.Unknown(ErrorCode.NotLeader, "the reply was lost");
        };
        for (var number = 3; number < 8; number++) Assert.Equal(number, (await tickets.Take($"{number}")).Number);
        Assert.Equal((1, 5), (Direct, Forwarded));

        _tamper = null;
        await Task.Delay(TimeSpan.FromSeconds(31), cluster.Time);
        await tickets.Count();
        Assert.Equal(7, await tickets.Count());
        Assert.Equal(2, Direct);
    });

    /// <summary>The member would count its direct calls, and the leader their retries, so twice as many would run.</summary>
    [Fact]
    public void A_kind_with_a_limit_of_calls_is_called_only_through_its_leader() => Run(async (_, tickets) =>
    {
        await tickets.Take("c");

        Assert.Equal((0, 1), (Direct, Forwarded));
    }, maxCalls: 3);

    /// <summary>Runs a scenario after the grain has issued two tickets, and its partition's leadership has moved to another node.</summary>
    void Run(Func<GrainCluster, ITickets, Task> scenario, bool skipsQuorumCheck = false, int? maxCalls = null)
    {
        var kinds = new GrainKinds().Add(
            "tickets", () => skipsQuorumCheck ? new UncheckedTicketsGrain() : new TicketsGrain(), new GrainKindOptions { MaxCalls = maxCalls });
        var options = new GrainSimulationOptions { Nodes = 3, Partitions = 1, Faults = [], IsNetworkReliable = true, Tamper = Observe };
        GrainSimulation.Run(1, _ => kinds, async cluster =>
        {
            var tickets = cluster.Client().Tickets("desk");
            await tickets.Take("a");
            _host = cluster.Run.LeaderOf("desk")!;
            cluster.Run.TransferLeadership("desk", cluster.Run.Nodes.First(node => node != _host));
            await Task.Delay(TimeSpan.FromSeconds(1), cluster.Time);
            await tickets.Take("b");
            await tickets.Count();
            _requests.Clear();
            await scenario(cluster, tickets);
        }, options);
    }

    void Observe(LinkMessage request, LinkMessage response)
    {
        _requests.Add(request);
        _tamper?.Invoke(response);
    }
}
