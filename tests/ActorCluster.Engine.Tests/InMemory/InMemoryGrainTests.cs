using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.InMemory;

public sealed class InMemoryGrainTests
{
    static readonly GrainSimulationOptions Calm = new() { Nodes = 3, Partitions = 1, Faults = [], IsNetworkReliable = true };

    static readonly GrainSimulationOptions LeadersLost = new()
    {
        Nodes = 3,
        Partitions = 1,
        RecordsCrashes = true,
        Faults = [NemesisMove.IsolateLeader, NemesisMove.Pause, NemesisMove.Kill, NemesisMove.TransferLeadership],
    };

    [Fact]
    public async Task Fields_last_until_the_activation_ends_and_a_failure_does_not_restore_them()
    {
        using var test = GrainTest.Of<TicketsGrain>();
        var tickets = test.Tickets(test.Identity);
        await tickets.Take("a");
        var failed = await Assert.ThrowsAsync<GrainCallException>(() => tickets.TakeAndFail("b"));
        Assert.Equal((OutcomeKind.Unknown, 2), (failed.Failure.Outcome, await tickets.Count()));
        test.Restart();
        Assert.Equal(0, await tickets.Count());
    }

    [Fact]
    public async Task A_transaction_cannot_call_an_in_memory_grain()
    {
        using var test = GrainTest.Of<TicketsGrain>();
        var tickets = test.Tickets(test.Identity);
        var rejected = await Assert.ThrowsAsync<GrainCallException>(() => test.RunTransactionAsync(() => tickets.Take("a")));
        Assert.Contains("in-memory grain", rejected.Message, StringComparison.Ordinal);
        Assert.Equal(0, await tickets.Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_call_whose_reply_is_lost_runs_once_and_writes_no_entry(bool skipsQuorumCheck)
    {
        var (entries, lost) = (0, 0);
        GrainSimulation.Check(Kinds(skipsQuorumCheck), async cluster =>
        {
            var tickets = cluster.Client().Tickets("desk");
            var taken = await Task.WhenAll(Enumerable.Range(0, 50).Select(i => tickets.Take($"{i}")));
            Assert.Equal(Enumerable.Range(1, 50), taken.Select(ticket => ticket.Number).Order());
        }, seeds: 1, Calm with { Tamper = LoseFirstReply, TamperCommand = Count });
        Assert.Equal((0, 50), (entries, lost));

        void LoseFirstReply(LinkMessage request, LinkMessage response)
        {
            if (request.GrainRequest?.Call is not { Repeated: false } || response.GrainReply is not { Failure: null }) return;
            response.Failure = Failures.Unknown(ErrorCode.NotLeader, "the reply was lost");
            lost++;
        }

        ByteString Count(ByteString command)
        {
            if (PartitionCommand.Parser.ParseFrom(command).Part is not null) entries++;
            return command;
        }
    }

    /// <summary>Calls without a log entry do not keep their session alive, so the partition may have forgotten it.</summary>
    [Fact]
    public void A_call_that_sends_a_message_runs_once_although_its_session_has_expired()
    {
        var expired = 0;
        GrainSimulation.Check(Kinds(skipsQuorumCheck: false), async cluster =>
        {
            var tickets = cluster.Client().Tickets("desk");
            await tickets.TakeAndReport("a");
            Assert.Equal(1, await tickets.Count());
            await cluster.HealAsync();
            Assert.Equal(1, cluster.State<CounterState>("counter", "taken").Value);
        }, seeds: 1, Calm with { TamperCommand = ExpireFirstSession });
        Assert.NotEqual(0, expired);

        ByteString ExpireFirstSession(ByteString bytes)
        {
            if (PartitionCommand.Parser.ParseFrom(bytes) is not { Part: not null, Session: { } session } command || expired++ > 0) return bytes;
            session.SessionId += 1000;
            return command.ToByteString();
        }
    }

    [Fact]
    [Trait(Suite.Name, Suite.Full)]
    public void No_activation_runs_a_call_twice_when_leaders_are_lost() =>
        GrainSimulation.Check(Kinds(skipsQuorumCheck: false), TakeTicketsAsync, seeds: 10, LeadersLost);

    static GrainKinds Kinds(bool skipsQuorumCheck) =>
        new GrainKinds().Add("tickets", () => skipsQuorumCheck ? new UncheckedTicketsGrain() : new TicketsGrain());

    static Task TakeTicketsAsync(GrainCluster cluster)
    {
        var newestTerm = 0ul;
        return Task.WhenAll(Enumerable.Range(0, 8).Select(async client =>
        {
            for (var i = 0; i < 150; i++)
            {
                var seen = newestTerm;
                var call = cluster.Client(client).Tickets("desk").Take($"{client}/{i}");
                await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                if (call.Exception?.InnerException is GrainCallException { Failure.Code: not ErrorCode.GrainFailed }) continue;
                var ticket = await call;
                Assert.False(ticket.IsDuplicate);
                Assert.True(ticket.Term >= seen, "A replaced activation replied.");
                newestTerm = Math.Max(newestTerm, ticket.Term);
                await Task.Delay(TimeSpan.FromMilliseconds(20), cluster.Time);
            }
        }));
    }
}
