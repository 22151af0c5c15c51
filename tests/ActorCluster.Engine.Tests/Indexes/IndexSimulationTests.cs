using ActorCluster.Grains;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Indexes;

/// <summary>Runs indexed grains through faults and deployments. Every run ends with the index oracle's check of all replicas.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class IndexSimulationTests
{
    const int Tickets = 24;

    static readonly int Seeds = Sweep.Seeds(usual: 2, large: 100);
    static readonly GrainSimulationOptions Calm = new() { Nodes = 3, Partitions = 1, Faults = [] };
    static readonly GrainSimulationOptions Rough = new() { Partitions = 1, Splits = 3, Merges = 2, RecordsCrashes = true };

    static GrainKinds Plain => new GrainKinds().Add<TicketGrain>("ticket");

    static GrainKinds Indexed => new GrainKinds().Add<IndexedTicketGrain>("ticket");

    [Fact]
    public void Indexes_agree_with_state_through_kills_splits_merges_and_restores()
    {
        PartitionSnapshot[] backups = [Backup(Plain, Tickets * 2), Backup(Indexed, Tickets / 2)];
        var coverage = GrainSimulation.Check(Indexed, async cluster =>
        {
            var load = LoadAsync(cluster);
            foreach (var backup in backups)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(1500)), cluster.Time);
                await RestoreAsync(cluster, backup);
            }

            await load;
            await cluster.HealAsync();
            await AssertQueryMatchesStatesAsync(cluster);
        }, Seeds, Rough);
        AssertCovers(coverage, "partition split", "partitions merged", "batch committed", "turn with an index value", "index entry checked");
    }

    [Fact]
    public void An_index_is_added_changed_and_removed_by_rolling_deployments()
    {
        var coverage = GrainSimulation.Check(Plain, async cluster =>
        {
            foreach (var version in new[] { Indexed, Plain, Indexed, new GrainKinds().Add<RevisedTicketGrain>("ticket") })
            {
                var load = LoadAsync(cluster, calls: 8);
                for (var node = 0; node < cluster.NodeCount; node++)
                {
                    await cluster.DeployAsync(node, version);
                    await Task.Delay(TimeSpan.FromMilliseconds(600), cluster.Time);
                }

                await load;
            }
        }, Seeds, Rough with { Nodes = 3 });
        AssertCovers(coverage, "turn without an index value", "index entry checked");
    }

    [Fact]
    public void Event_sourced_and_placed_grains_carry_their_values()
    {
        var placed = new GrainKindOptions { Placement = GrainPlacement.LeastLoaded };
        var coverage = GrainSimulation.Check(new GrainKinds().Add<ScoreGrain>("score", placed), async cluster =>
        {
            for (var call = 0; call < 30; call++) await cluster.Client().CallAsync<Empty>("score", $"{call % 6}", new Int32Value { Value = call });
        }, seeds: 1, Calm with { IsNetworkReliable = true });
        AssertCovers(coverage, "turn with an index value");
        Assert.DoesNotContain("turn without an index value", coverage.Counts.Keys);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_without_the_index_builds_it_with_the_code_of_a_canary(bool leaderHasKind)
    {
        const int grains = 1500;
        var backup = Backup(Plain, grains);
        GrainSimulation.Check(leaderHasKind ? Plain : new GrainKinds(), async cluster =>
        {
            await RestoreAsync(cluster, backup);
            var leader = cluster.Run.LeaderOf("0")!.Index;
            await cluster.DeployAsync((leader + 1) % 3, Indexed);
            var tickets = cluster.Client().ListGrains("ticket");
            var early = await Assert.ThrowsAnyAsync<RequestFailedException>(() => tickets.Where("rank >= 0").CountAsync());
            Assert.Contains("is still being built", early.Message, StringComparison.Ordinal);
            while ((await tickets.GetIndexesAsync()).Any(index => index.Phase != GrainIndexPhase.Ready))
                await Task.Delay(TimeSpan.FromMilliseconds(100), cluster.Time);
            Assert.Equal(grains, await tickets.Where("rank >= 0").CountAsync());

            // The old version's writes carry no values, and a query sees them nevertheless.
            for (var ticket = 1; leaderHasKind && ticket <= 5; ticket++)
            {
                await cluster.Client().Ticket($"{ticket}").Rank(5000);
                Assert.Equal(ticket, await tickets.Where("rank = 5000").CountAsync());
            }

            Assert.Equal(leader, cluster.Run.LeaderOf("0")!.Index);
        }, seeds: 1, Calm);
    }

    [Fact]
    public void A_grain_that_cannot_be_indexed_fails_queries_by_name_until_it_is_replaced()
    {
        var damaged = new GrainStates { Grains = { new GrainState { Kind = "ticket", Identity = "1", State = ByteString.CopyFromUtf8("{") } } };
        var intact = Backup(Plain, 3);
        GrainSimulation.Check(Indexed, async cluster =>
        {
            await RestoreAsync(cluster, PieceOf([damaged.ToByteString()]));
            await Task.Delay(TimeSpan.FromSeconds(3), cluster.Time);
            var query = cluster.Client().ListGrains("ticket").Where("rank >= 0");
            var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => query.CountAsync());
            Assert.Contains("lacks grain '1'", failure.Message, StringComparison.Ordinal);
            Assert.Contains("of kind 'ticket' lacks a grain", Warning(), StringComparison.Ordinal);
            Assert.DoesNotContain("'1'", Warning(), StringComparison.Ordinal);

            await RestoreAsync(cluster, intact);
            Assert.Equal(3, await query.CountAsync());
            await Task.Delay(TimeSpan.FromSeconds(10), cluster.Time);
            Assert.Null(Warning());

            string? Warning() => cluster.Run.Running(cluster.Run.LeaderOf("1")!)!.IndexWarning;
        }, seeds: 1, Calm);
    }

    [Fact]
    public void A_planted_stale_value_in_a_turn_is_found()
    {
        ByteString? first = null;
        AssertFindsStaleIndex(Indexed, cluster => LoadAsync(cluster, calls: 4), command =>
        {
            if (!command.IndexValues.IsEmpty) command.IndexValues = first ??= command.IndexValues;
        });
    }

    [Fact]
    public void A_planted_stale_value_in_a_build_is_found()
    {
        var backup = Backup(Plain, Tickets);
        AssertFindsStaleIndex(Indexed, cluster => RestoreAsync(cluster, backup), command =>
        {
            if (command.Index?.Values is [var one, var other, ..]) one.Value = other.Value;
        });
    }

    static void AssertFindsStaleIndex(GrainKinds kinds, Func<GrainCluster, Task> scenario, Action<GrainCommand> plant)
    {
        var found = Assert.Throws<GrainSimulationException>(() => GrainSimulation.Run(1, _ => kinds, scenario, Calm with { TamperCommand = Tamper }));
        Assert.Contains("of kind 'ticket' is stale", found.Message, StringComparison.Ordinal);

        ByteString Tamper(ByteString bytes)
        {
            var command = PartitionCommand.Parser.ParseFrom(bytes);
            if (command.Part?.Part != GrainStatePart.PartName) return bytes;
            var payload = GrainCommand.Parser.ParseFrom(command.Part.Payload);
            plant(payload);
            command.Part.Payload = payload.ToByteString();
            return command.ToByteString();
        }
    }

    static void AssertCovers(Coverage coverage, params string[] events) =>
        Assert.All(events, what => Assert.True(coverage.Counts.GetValueOrDefault(what) > 0, what));

    static async Task AssertQueryMatchesStatesAsync(GrainCluster cluster)
    {
        var expected = Enumerable.Range(0, Tickets * 2)
            .Select(ticket => (Identity: $"{ticket}", State: cluster.State<TicketState>("ticket", $"{ticket}")))
            .Where(ticket => ticket.State is { IsEven: true, Rank: > 10 })
            .OrderBy(ticket => ticket.State.Rank).ThenBy(ticket => ticket.Identity, StringComparer.Ordinal);
        var found = await cluster.Client().Query<TicketState>("ticket").Where(t => t.IsEven && t.Rank > 10).OrderBy(t => t.Rank).ToListAsync();
        Assert.Equal(expected.Select(ticket => ticket.Identity), found.Select(ticket => ticket.Identity));
    }

    /// <summary>Changes and deletes tickets. Half of the calls go to one ticket, so that they run in batches.</summary>
    static Task LoadAsync(GrainCluster cluster, int calls = 20) => Task.WhenAll(Enumerable.Range(0, 8).Select(async client =>
    {
        for (var call = 0; call < calls; call++)
        {
            var ticket = cluster.Client(client).Ticket($"{call % 2 * cluster.Random.Next(Tickets)}");
            // Some calls fail on purpose and others through faults. The indexes must agree with whatever was stored.
            await Task.WhenAny(cluster.Random.Chance(0.1) ? ticket.Remove() : ticket.Rank(cluster.Random.Next(100) - 10));
            await Task.Delay(TimeSpan.FromMilliseconds(call % 4 * 100), cluster.Time);
        }
    }));

    /// <summary>Returns the grains of another cluster, as a backup holds them.</summary>
    static PartitionSnapshot Backup(GrainKinds kinds, int tickets)
    {
        PartitionSnapshot backup = null!;
        GrainSimulation.Run(1, _ => kinds, async cluster =>
        {
            foreach (var some in Enumerable.Range(0, tickets).Chunk(100))
                await Task.WhenAll(some.Select(i => cluster.Client().Ticket($"{i}").Rank(i + 1)));
            backup = PieceOf(GrainRun.StateOf(cluster.Run.Nodes[0].Replicas.Single()).Part<GrainStatePart>().Capture());
        }, Calm with { Nodes = 1 });
        return backup;
    }

    static PartitionSnapshot PieceOf(IEnumerable<ByteString> chunks) =>
        new() { Parts = { chunks.Select(chunk => new PartState { Part = GrainStatePart.PartName, State = chunk }) } };

    /// <summary>Proposes the import entries of a restore to the leader of each hash range in turn, while partitions split and merge.</summary>
    static async Task RestoreAsync(GrainCluster cluster, PartitionSnapshot backup)
    {
        for (ulong? next = 0; next is { } hash;)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), cluster.Time);
            var (node, replica, place) = cluster.Run.Nodes.SelectMany(n => n.Replicas, (n, r) => (Node: n, Replica: r, GrainRun.StateOf(r).Place))
                .FirstOrDefault(one => one.Replica.LeaderReady && !one.Place.HasEnded && one.Place.Range.Contains(hash));
            if (node is null) continue;
            var (range, isImported) = (place.Range with { First = hash }, false);
            node.After(0, () => _ = ImportAsync());
            for (var waits = 0; waits < 40 && !isImported; waits++) await Task.Delay(TimeSpan.FromMilliseconds(50), cluster.Time);
            if (isImported) next = range.Last == ulong.MaxValue ? null : range.Last + 1;

            async Task ImportAsync()
            {
                if (cluster.Run.Running(node)?.Replica(replica.Group) is not { } leader) return;
                isImported = (await leader.ProposeWithIndexAsync(Commands.Import(backup, range, null, 0, 0, 0), default)).Reply is { Failure: null };
            }
        }
    }
}
