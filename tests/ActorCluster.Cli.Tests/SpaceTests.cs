using ActorCluster.Cli.Tests.Inputs;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Space;
using ActorCluster.Testing.Invoices;
using ActorCluster.Workflows;
using Google.Protobuf;

namespace ActorCluster.Cli.Tests;

public interface IHoard : IGrain
{
    Task Put(byte[] bytes);

    Task<byte[]> Read();

    Task Collect(string name, byte[] bytes);

    Task Remember();
}

public sealed class Hoard
{
    public byte[] Bytes { get; set; } = [];
}

public sealed class HoardGrain : Grain<Hoard>, IHoard
{
    public Task Put(byte[] bytes) => Task.FromResult(State.Bytes = bytes);

    public Task<byte[]> Read() => Task.FromResult(State.Bytes);

    public Task Collect(string name, byte[] bytes) => Task.FromResult(GetDictionary<string, byte[]>("items")[name] = bytes);

    public Task Remember()
    {
        Remind("later", TimeSpan.FromDays(1), grains => grains.Hoard(Identity).Remember());
        return Task.CompletedTask;
    }
}

/// <summary>Real nodes with little memory, whose data grows.</summary>
public sealed class SpaceTests
{
    const long MiB = 1024 * 1024;

    /// <summary>A node with this much memory stores 4 MiB of state in it, and loads at most 9 MiB.</summary>
    const long Small = 40 * MiB;

    [Fact]
    public async Task Four_nodes_warn_that_three_cannot_hold_their_data_and_keep_accepting_writes_after_a_loss()
    {
        await using var cluster = await new ClusterBuilder(4).Setup(setup => setup with { Memory = new(Small) })
            .Options(options => Configure(options, partitions: 8)).StartAsync();
        var (node, actorctl) = (cluster.Nodes[0], new CommandLine(cluster.Addresses[0]));
        await UntilAsync(() => cluster.Nodes.All(each => each.Groups.Count >= 6));
        foreach (var batch in Enumerable.Range(0, 410).Chunk(10))
            Assert.All(await Task.WhenAll(batch.Select(i => PutAsync(node, $"key{i}", 10_000))), Assert.Null);

        await StatusSaysAsync("cannot absorb the loss of");
        await cluster.Nodes[3].DisposeAsync();
        await UntilAsync(async () => (await actorctl.RunAsync("remove", "n4", "--reason", "lost")).Code == ActorCtl.Done);
        await StatusSaysAsync("stay under-replicated");

        await UntilAsync(() => node.Partitions().Partitions_.All(partition => partition.UnderWay.Length == 0));
        Assert.All(cluster.Nodes[..3], each => Assert.InRange(each.Memory.State.Used, 0, each.Memory.State.Limit * 0.95));
        for (var i = 0; i < 40; i++) Assert.Null(await PutAsync(node, $"new{i}", 10));

        Task StatusSaysAsync(string text) => UntilAsync(
            () => actorctl.RunAsync("status"), status => status.Code == ActorCtl.NotWell && status.Output.Contains(text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_rolling_restart_moves_the_data_to_disk_and_back_without_overfilling_a_node_in_memory()
    {
        const int Grains = 30;
        var (place, memory) = (StatePlace.Memory, Small);
        await using var cluster = await new ClusterBuilder(3).Kinds(AddKinds).Setup(setup => setup with { Memory = new(memory) })
            .Options(options => Configure(options, partitions: 1, place)).StartAsync();
        var nodes = cluster.Nodes;
        for (var i = 0; i < Grains; i++) await nodes[0].Grains.Hoard($"h{i}").Put(Noise(i, 50_000));

        place = StatePlace.Disk;
        await RestartAsync(0);
        await RestartAsync(1);
        await UntilAsync(async () =>
        {
            await new CommandLine(cluster.Addresses[0]).RunAsync("partitions", "lead", "0", "--on", "n1");
            return nodes[0].Partitions().Partitions_[0].LeaderName == "n1";
        });
        var keys = 0;
        await UntilAsync(async () => await PutAsync(nodes[0], $"key{keys++}", 200_000) is not null || nodes[2].Memory.State.Full() is not null);
        var rejected = await UntilAsync(
            () => PutAsync(nodes[0], "small", 1), failure => failure?.Message.Contains("n3 keeps", StringComparison.Ordinal) == true);
        Assert.Equal(ErrorCode.Overloaded, rejected!.Code);
        Assert.Contains("GrainsOn", rejected.Message, StringComparison.Ordinal);
        Assert.Null((await nodes[0].Kv.ExecuteAsync("small", new KvRequest { Delete = new() { Key = "small" } }, default)).Failure);

        await RestartAsync(2);
        for (; keys < 60; keys++) await UntilAsync(async () => await PutAsync(nodes[0], $"key{keys}", 200_000) is null);
        await UntilAsync(() => nodes.All(node => node.Groups.Max(group => group.Status.SnapshotBytes) > 11 * MiB));
        // The leader has activated no grain since its restart, and has none of their rows in memory, so it reads them from its files.
        Assert.All(await StatesAsync(), state => Assert.True(state is { MemoryBytes: 0, DiskBytes: > MiB }, state.ToString()));
        await ReadAllAsync();

        place = StatePlace.Memory;
        await nodes[2].DisposeAsync();
        await cluster.StartNodeAsync(2);
        var error = await Assert.ThrowsAnyAsync<Exception>(() => nodes[2].Failed.WaitAsync(WaitTimeout));
        Assert.Contains("does not fit in its 40 MiB of memory", error.Message, StringComparison.Ordinal);
        Assert.Contains("Set GrainsOn", error.Message, StringComparison.Ordinal);

        memory = 10 * Small;
        for (var i = 2; i >= 0; i--) await RestartAsync(i);
        Assert.All(await StatesAsync(), state => Assert.True(state is { MemoryBytes: > MiB, DiskBytes: 0 }, state.ToString()));
        await ReadAllAsync();

        async Task RestartAsync(int number)
        {
            var node = await cluster.RestartAsync(number);
            await UntilAsync(() => node.Groups.Count == 2 && node.Groups.All(group => group.Status is { Leader.IsNone: false, Behind: 0 }));
        }

        async Task ReadAllAsync()
        {
            for (var i = 0; i < Grains; i++) Assert.Equal(Noise(i, 50_000), await nodes[0].Grains.Hoard($"h{i}").Read());
        }

        async Task<SpaceUse[]> StatesAsync()
        {
            await using var client = await cluster.ConnectAsync();
            var reports = await Task.WhenAll(cluster.Addresses.Select(address =>
                UntilAsync(() => client.Admin.SpaceAsync(address), report => report.Uses.Any(use => use.Purpose == "state"))));
            return [.. reports.Select(report => report.Uses.Single(use => use is { Purpose: "state", Kind: "hoard" }))];
        }
    }

    [Theory]
    [InlineData(StatePlace.Memory)]
    [InlineData(StatePlace.Disk)]
    public async Task The_space_is_shown_by_purpose_and_kind(StatePlace place)
    {
        var isDiskShort = false;
        await using var cluster = await new ClusterBuilder().Kinds(AddKinds)
            .Setup(setup => setup with { Memory = new(Small), FreeDiskBytes = directory => isDiskShort ? 128 * MiB : setup.FreeDiskBytes(directory) })
            .Options(options => Configure(options, 1, place)).StartAsync();
        var (node, actorctl) = (cluster.Nodes[0], new CommandLine(cluster.Addresses[0]));
        await using var client = await cluster.ConnectAsync();
        await client.Invoice("first").Put(Invoice.Of(1));
        await client.Workflow<ShipmentWorkflow>("one").StartAsync(new Shipment("tea"));
        await ShipmentWorkflow.UntilWaitingAsync(client.Workflow("shipment", "one"));
        await client.Once("key").Hoard("h").Remember();
        Assert.Null(await PutAsync(node, "key", 100_000));
        // Identities of different lengths put the collections of one kind in different key ranges.
        for (var i = 0; i < 8; i++) await client.Hoard(new string('h', i + 1)).Collect("item", Noise(i, 50_000));
        for (var i = 0; i < 32; i++) await client.Hoard($"h{i}").Put(Noise(100 + i, 50_000));

        // While a snapshot writes rows to files, they take space in both places.
        (string Purpose, string Kind, long Least, long Most)[] sizes =
            [("state", "hoard", 1_400_000, 2_400_000), ("collections", "hoard", 300_000, 600_000), ("keys", "", 90_000, 120_000)];
        var report = await UntilAsync(() => client.Admin.SpaceAsync(), now => now.Disk.LimitBytes > 0
            && (place == StatePlace.Memory || now.Uses.Any(use => use is { Purpose: "state", DiskBytes: > 0 }))
            && sizes.All(size => BytesIn(now, size.Purpose, size.Kind) is var bytes && bytes >= size.Least && bytes <= size.Most));
        Assert.All(["idempotency records", "sessions", "log"], purpose => Assert.True(BytesOf(purpose, "") > 0, purpose));
        if (place == StatePlace.Memory) // In files, a few small rows share a block with others.
            Assert.All([("state", "invoice"), ("indexes", "invoice"), ("reminders", ""), ("workflows", "workflow-shipment")], use =>
                Assert.InRange(BytesOf(use.Item1, use.Item2), 100, 50_000));
        Assert.Matches(@"n1\W+.* of 4(\.0)? MiB[\s\S]*collections\W+hoard", (await actorctl.RunAsync("space")).Succeeded());
        Assert.Contains("\"collections\"", (await actorctl.RunAsync("space", "--json")).Succeeded(), StringComparison.Ordinal);
        if (place == StatePlace.Memory) return;

        isDiskShort = true;
        await UntilAsync(() => actorctl.RunAsync("status"), status => status.Output.Contains("enlarge its volume", StringComparison.Ordinal));

        long BytesOf(string purpose, string kind) => BytesIn(report, purpose, kind);

        static long BytesIn(SpaceReport report, string purpose, string kind) =>
            report.Uses.Where(use => use.Purpose == purpose && use.Kind == kind).Sum(use => use.MemoryBytes + use.DiskBytes);
    }

    static void AddKinds(GrainKinds kinds)
    {
        kinds.Add<HoardGrain>("hoard");
        kinds.Add<InvoiceGrain>("invoice");
        ShipmentWorkflow.AddTo(kinds);
    }

    static void Configure(ActorClusterOptions options, int partitions, StatePlace place = StatePlace.Memory)
    {
        (options.Partitions, options.GrainsOn, options.KeysOn, options.LeaderBalanceAfter) = (partitions, place, place, TimeSpan.FromSeconds(1));
        options.Keyspace = options.Keyspace with { PlacementInterval = TimeSpan.FromMilliseconds(50) };
    }

    static async Task<Failure?> PutAsync(ClusterNode node, string key, int bytes)
    {
        var put = new KvPut { Key = key, Value = ByteString.CopyFrom(Noise((int)StableHash.Of(key), bytes)) };
        return (await node.Kv.ExecuteAsync(key, new KvRequest { Put = put }, default)).Failure;
    }

    /// <summary>Returns bytes that cannot be compressed.</summary>
    static byte[] Noise(int seed, int length)
    {
        var bytes = new byte[length];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }
}
