using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Cli.Tests.Repair;

/// <summary>Expiry and repair across deployments, failovers, splits and restores. Timers are real, but only the test moves the wall clock.</summary>
public sealed class GrainLifetimeTests : IAsyncLifetime
{
    static readonly GrainKindOptions OneSecond = new() { TimeToLive = TimeSpan.FromSeconds(1), Idle = TimeSpan.FromMilliseconds(50) };

    readonly WallClock _clock = new();
    readonly Stack<IAsyncDisposable> _running = new();
    InProcessCluster _cluster = null!;
    ActorClusterClient _client = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        while (_running.TryPop(out var running)) await running.DisposeAsync();
    }

    [Fact]
    public async Task A_read_or_a_reminder_keeps_a_grain_across_a_failover_and_an_idle_one_is_deleted()
    {
        await StartAsync(3, Carts(OneSecond));
        await CallAsync("reminded", CartGrain.Command("remind"));
        foreach (var identity in new[] { "read", "unused" }) await CallAsync(identity, CartGrain.Command("fill"));
        var (read, unused) = (await IdleAsync("read"), await IdleAsync("unused"));
        Assert.Equal(unused.IdleSinceMs + 1_000, (await UntilAsync(() => InspectAsync("unused"), grain => grain.ExpiresMs > 0)).ExpiresMs);

        _clock.Advance(999);
        await CallAsync("read", new CounterValue());
        await _cluster.Nodes.MaxBy(LeadsPartition)!.StopAsync();
        _clock.Advance(1);
        Assert.Empty((await DeletedAsync("unused")).Collections);
        Assert.Equal(read.Version, (await IdleAsync("read")).Version);

        _clock.Advance(1_000);
        await DeletedAsync("read");
        Assert.True(await InspectAsync("reminded") is { Version: > 0, IdleSinceMs: 0 });
    }

    [Theory]
    [InlineData(StatePlace.Memory)]
    [InlineData(StatePlace.Disk)]
    public async Task A_new_setting_covers_old_grains_whose_time_survives_a_split_a_merge_and_a_restart(StatePlace place)
    {
        await StartAsync(1, Carts(new()), options => (options.GrainsOn, options.Raft) = (place, options.Raft with { SnapshotEntries = 20 }));
        string[] identities = [.. Enumerable.Range(0, 12).Select(i => $"cart {i}")];
        await Task.WhenAll(identities.Select(identity => CallAsync(identity, new CounterAdd { Amount = 1 })));
        await DeployAsync(Carts(OneSecond));
        await Task.WhenAll(identities.Select(identity => IdleAsync(identity)));

        _clock.Advance(999);
        foreach (var partitions in new[] { 2, 1 })
        {
            await _client.Admin.ChangePartitionAsync(partitions == 1 ? new ChangePartition { MergeNext = true } : new ChangePartition());
            await _cluster.Nodes[0].KnowsAsync(members =>
                members.Partitions!.Partitions is var all && all.Count == partitions && all.All(p => p.CarriedBy == 0 && p.Holders.Count == 0));
        }

        await DeployAsync(Carts(OneSecond));
        await Task.WhenAll(identities.Select(identity => IdleAsync(identity)));
        _clock.Advance(1);
        await Task.WhenAll(identities.Select(identity => DeletedAsync(identity)));
    }

    [Fact]
    public async Task A_restore_starts_the_time_again()
    {
        await StartAsync(1, Carts(OneSecond));
        await CallAsync("ann", new CounterAdd { Amount = 1 });
        var before = await IdleAsync("ann");
        var backup = new BackupFolder(_cluster.DataDirectory(9));
        await _client.Backups.TakeAsync(backup);

        _clock.Advance(60_000);
        await StartAsync(1, Carts(OneSecond));
        await _client.Backups.RestoreAsync(backup);
        Assert.Equal(before.IdleSinceMs + 60_000, (await IdleAsync("ann")).IdleSinceMs);
        _clock.Advance(1_000);
        await DeletedAsync("ann");
    }

    [Fact]
    public async Task One_new_node_stops_deletion_and_its_own_kind_is_repaired_and_expires_on_a_leader_without_the_code()
    {
        await StartAsync(1, kinds => kinds.Add<CartGrain>("cart", OneSecond).Add<CartGrain>("longer", OneSecond), o => o.ReplicationFactor = 1);
        foreach (var kind in new[] { "cart", "longer" })
        {
            await _client.Repair.ReplaceStateAsync(kind, "ann", "{}", ifVersion: 0);
            await IdleAsync("ann", kind);
        }

        var longer = OneSecond with { TimeToLive = TimeSpan.FromSeconds(3) };
        await _cluster.StartNodeAsync(
            1, node => node.Kinds(kinds => kinds.Add<CartGrain>("cart").Add<CartGrain>("longer", longer).Add<CartGrain>("new", OneSecond)));
        await UntilAsync(() => InspectAsync("ann", "longer"), grain => grain.ExpiresMs == grain.IdleSinceMs + 3_000);
        var invalid = await Assert.ThrowsAnyAsync<RequestFailedException>(() => _client.Repair.ReplaceStateAsync("new", "ann", """{"a":1}""", 0));
        Assert.Contains("no property 'a'", invalid.Message);

        // Each deletion of the new kind shows that the leader has been sweeping.
        foreach (var identity in new[] { "ann", "bob" })
        {
            await _client.Repair.ReplaceStateAsync("new", identity, """{"Total": 2}""", ifVersion: 0);
            Assert.True(await IdleAsync(identity, "new") is { StateJson: """{"Total":2,"Note":""}""" });
            _clock.Advance(1_000);
            await DeletedAsync(identity, "new");
        }

        Assert.NotEqual(0ul, (await InspectAsync("ann", "longer")).Version);
        _clock.Advance(1_000);
        await DeletedAsync("ann", "longer");
        Assert.True(await InspectAsync("ann") is { Version: > 0, ExpiresMs: 0 });
        Assert.False(LeadsPartition(_cluster.Nodes[1]));
    }

    [Fact]
    public async Task States_that_a_deployment_made_unreadable_can_be_inspected_replaced_and_deleted()
    {
        var newer = new GrainKindOptions { StateVersion = 2, Migrate = (_, state) => state };
        await StartAsync(1, kinds => kinds.Add<CounterGrain>("cart").Add<CartGrain>("newer", newer).Add<CartGrain>("removed"));
        await _client.Grains.CallAsync<CounterValue>("cart", "ann", new CounterAdd { Amount = 1 });
        foreach (var kind in new[] { "newer", "removed" }) await CallAsync("ann", new CounterAdd { Amount = 1 }, kind);
        await DeployAsync(kinds => kinds.Add<CartGrain>("cart").Add<CartGrain>("newer"));

        foreach (var (kind, error) in new[] { ("cart", "Cannot deserialize Cart"), ("newer", "has version 2") })
        {
            await Assert.ThrowsAnyAsync<RequestFailedException>(() => CallAsync("ann", new CounterAdd(), kind));
            var grain = await InspectAsync("ann", kind);
            Assert.Contains(error, grain.StateError);
            await _client.Repair.ReplaceStateAsync(kind, "ann", """{"Total": 4}""", grain.Version);
            await CallAsync("ann", new CounterValue { Value = 4 }, kind);
        }

        var orphan = await InspectAsync("ann", "removed");
        Assert.Equal("""{"Total":1,"Note":""}""", orphan.StateJson);
        await _client.Repair.DeleteStateAsync("removed", "ann", orphan.Version);
        Assert.Equal(ErrorCode.UnknownKind, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => InspectAsync("ann", "removed"))).Error);
    }

    static Action<GrainKinds> Carts(GrainKindOptions options) => kinds => kinds.Add<CartGrain>("cart", options);

    static bool LeadsPartition(ClusterNode node) => node.Groups.Any(group => group.Id != GroupId.Coordinator && group.Status.Role == RaftRole.Leader);

    Task CallAsync(string identity, IMessage message, string kind = "cart") => _client.Grains.CallAsync<Empty>(kind, identity, message);

    Task<GrainDetails> InspectAsync(string identity, string kind = "cart") => _client.Repair.InspectAsync(kind, identity);

    Task<GrainDetails> IdleAsync(string identity, string kind = "cart") => UntilAsync(() => InspectAsync(identity, kind), g => g.IdleSinceMs > 0);

    Task<GrainDetails> DeletedAsync(string identity, string kind = "cart") => UntilAsync(() => InspectAsync(identity, kind), g => g.Version == 0);

    async Task StartAsync(int nodes, Action<GrainKinds> kinds, Action<ActorClusterOptions>? configure = null)
    {
        _running.Push(_cluster = await new ClusterBuilder(nodes).Partitions(1).Kinds(kinds).Clock(_clock).Options(configure)
            .Setup(setup => setup with { TrustsClock = true }).StartAsync());
        _client = await _cluster.ConnectAsync();
    }

    async Task DeployAsync(Action<GrainKinds> kinds)
    {
        await _cluster.RestartAsync(0, node => node.Kinds(kinds));

        // A client that notices the restart only during a split reports its outcome as unknown.
        _client = await _cluster.ConnectAsync();
    }

    sealed class WallClock : TimeProvider
    {
        long _nowMs = System.GetUtcNow().ToUnixTimeMilliseconds();

        public void Advance(long ms) => Interlocked.Add(ref _nowMs, ms);

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(Volatile.Read(ref _nowMs));
    }
}
