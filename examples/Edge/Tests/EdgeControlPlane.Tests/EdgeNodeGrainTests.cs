using ActorCluster.Grains.Actors;
using ActorCluster.Simulation.Grains;

namespace EdgeControlPlane.Tests;

/// <summary>Tests one node's grain on virtual time, together with the fleet, a function and their tables.</summary>
public sealed class EdgeNodeGrainTests : IDisposable
{
    readonly GrainTest _test = new GrainTest(test => Grains.Node(test.Tables), "edgenode", "n")
        .Add("fleet", test => Grains.Fleet(test.Tables))
        .Add("function", _ => Grains.Function());

    IEdgeNode Node => _test.EdgeNode("n");

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task A_silent_node_is_offline_after_two_minutes_and_comes_back_with_a_heartbeat()
    {
        await Node.Register(new RegisterNode("edge", "tokyo"), "hash");
        _test.Advance(TimeSpan.FromMinutes(1.5));
        await BeatAsync();
        _test.Advance(TimeSpan.FromMinutes(1.9));
        Assert.Equal(NodeStatus.Online, (await Node.Show())!.Status);
        _test.Advance(TimeSpan.FromMinutes(0.2));
        Assert.Equal(NodeStatus.Offline, (await Node.Show())!.Status);
        Assert.Empty(_test.Reminders);
        await BeatAsync();
        Assert.Equal(NodeStatus.Online, (await Node.Show())!.Status);
        _test.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(NodeStatus.Offline, (await Node.Show())!.Status);
    }

    [Fact]
    public async Task The_reminder_of_a_node_that_sends_heartbeats_never_fires()
    {
        var period = TimeSpan.FromSeconds(30);
        await Node.Register(new RegisterNode("edge", "tokyo"), "hash");
        for (var beats = 0; beats < 10; beats++)
        {
            _test.Advance(period);
            await BeatAsync();
            Assert.True(Assert.Single(_test.Reminders).Due > _test.Time.GetUtcNow() + period, $"it is due before heartbeat {beats + 2}");
        }
    }

    [Fact]
    public async Task A_node_that_does_not_sync_for_five_minutes_has_a_warning()
    {
        await Node.Register(new RegisterNode("edge", "tokyo"), "hash");
        await _test.TheFleet().AddSchema(new Schema(1, "up", "down"));
        for (var beats = 0; beats <= 10; beats++)
        {
            await BeatAsync();
            Assert.Null((await Node.Show())!.Warning);
            _test.Advance(TimeSpan.FromSeconds(29));
        }

        _test.Advance(TimeSpan.FromSeconds(20));
        await BeatAsync();
        Assert.Contains("out of sync since", (await Node.Show())!.Warning, StringComparison.Ordinal);
        await Node.Acknowledge(new SyncAck((await Node.Plan(null)).SyncId, new SyncResult(true)));
        await BeatAsync();
        Assert.Null((await Node.Show())!.Warning);
    }

    [Fact]
    public async Task Only_the_issued_plan_can_be_acknowledged_and_only_once()
    {
        await Node.Register(new RegisterNode("edge", "tokyo"), "hash");
        await _test.TheFleet().AddSchema(new Schema(4, "up", "down"));
        var plan = await Node.Plan(null);
        Assert.Equal(plan.SyncId, (await Node.Plan(null)).SyncId);
        var foreign = await Assert.ThrowsAsync<GrainCallException>(() => Node.Acknowledge(new SyncAck("other", new SyncResult(true))));
        Assert.Contains("was not issued to this node", foreign.Message, StringComparison.Ordinal);
        await Node.Acknowledge(new SyncAck(plan.SyncId, new SyncResult(false, "no disk")));
        Assert.Equal((0, 0, 1), await Figures());
        _test.Advance(TimeSpan.FromSeconds(1));
        plan = await Node.Plan(null);
        await Node.Acknowledge(new SyncAck(plan.SyncId, new SyncResult(true)));
        await Node.Acknowledge(new SyncAck(plan.SyncId, new SyncResult(true)));
        Assert.Equal((4, 1, 1), await Figures());
        _test.Deliver();
        var syncs = _test.Run(() => _test.Tables.Of<SyncRow>("syncs").QueryAsync("n").ToListAsync().AsTask());
        Assert.Equal([(false, "no disk", 1), (true, null, 1)], syncs.Select(s => (s.Success, s.ErrorMessage, s.Counts.SchemasApplied)));

        async Task<(int Schema, int Syncs, int Failed)> Figures() =>
            await Node.Show() is { } node ? (node.SchemaVersion, node.Syncs, node.FailedSyncs) : default;
    }

    [Fact]
    public async Task I05_A_corrected_schema_is_synced_and_recorded_although_its_acknowledgement_is_lost()
    {
        await Node.Register(new RegisterNode("edge", "tokyo"), "hash");
        await _test.TheFleet().AddSchema(new Schema(1, "CRATE", "down"));
        var broken = await Node.Plan(null);
        Assert.True(await _test.TheFleet().CorrectSchema(new Schema(1, "CREATE", "down")));
        var plan = await Node.Plan(new PresentState(0, []));
        Assert.Equal((broken.Revision + 1, "CREATE"), (plan.Revision, Assert.Single(plan.Actions).Payload.Schema!.UpSql));

        _test.Advance(TimeSpan.FromSeconds(5));
        Assert.Empty((await Node.Plan(new PresentState(1, []))).Actions);

        _test.Deliver();
        var sync = Assert.Single(_test.Run(() => _test.Tables.Of<SyncRow>("syncs").QueryAsync("n").ToListAsync().AsTask()));
        Assert.Equal((true, true, 5, new SyncCounts(0, 0, 1)), (sync.Success, sync.IsFull, (sync.CompletedAt - sync.StartedAt).Seconds, sync.Counts));
        var repeated = await Node.Register(new RegisterNode("edge", "tokyo"), "another hash");
        Assert.Equal((1, 1, sync.CompletedAt), (repeated.Syncs, repeated.SchemaVersion, repeated.LastSyncAt));
    }

    /// <summary>Whatever is deployed and fails, a node is recorded with all of a plan or with nothing of it.</summary>
    [Fact]
    public async Task G05_G13_Each_change_reaches_the_next_plan_which_applies_atomically()
    {
        var (draws, fleet) = (new Draws(5), _test.TheFleet());
        var (wanted, schema, has) = (new SortedDictionary<string, int>(StringComparer.Ordinal), 0, "0:");
        await Node.Register(new RegisterNode("edge", "tokyo"), "hash");
        for (var round = 1; round <= 100; round++)
        {
            if (draws.Chance(0.3)) await fleet.AddSchema(new Schema(++schema, "up", "down"));
            var function = draws.Of("a", "b", "c");
            await fleet.Run(function, [new Assignment($"{function}.{round}", Draws.Version(function, wanted[function] = round), null)]);
            var succeeds = draws.Chance(0.6);

            await Node.Acknowledge(new SyncAck((await Node.Plan(null)).SyncId, new SyncResult(succeeds)));

            if (succeeds) has = $"{schema}:{string.Concat(wanted.Select(f => $"{f.Key}{f.Value}"))}";
            var node = (await Node.Show())!;
            Assert.Equal(has, $"{node.SchemaVersion}:{string.Concat(node.Functions.Select(f => $"{f.FunctionId}{f.Version}").Order())}");
            Assert.Equal(round, node.Syncs + node.FailedSyncs);
        }
    }

    [Fact]
    public async Task G13_A_node_reflects_its_last_heartbeat_and_is_offline_after_two_silent_minutes()
    {
        var draws = new Draws(13);
        await Node.Register(new RegisterNode("edge", "tokyo"), "hash");
        for (var round = 0; round < 100; round++)
        {
            var (memory, isSilent) = (draws.Number(1 << 30), draws.Chance(0.2));
            await Node.Heartbeat("hash", new Heartbeat { MemBytes = memory }, 0);
            _test.Advance(TimeSpan.FromSeconds(isSilent ? 121 + draws.Number(10) : draws.Number(120)));

            var node = (await Node.Show())!;
            Assert.Equal((memory, isSilent, isSilent), (node.MemBytes, node.Status == NodeStatus.Offline, node.Warning is not null));
        }
    }

    async Task BeatAsync() => Assert.NotNull(await Node.Heartbeat("hash", new Heartbeat(), await _test.TheFleet().Revision()));
}
