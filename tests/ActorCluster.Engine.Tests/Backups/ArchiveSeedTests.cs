using System.Text.Json;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Grains.Turns;
using ActorCluster.Membership;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Links;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Testing.Backups;
using Xunit.Abstractions;

namespace ActorCluster.Engine.Tests.Backups;

/// <summary>Writes a continuous backup while nodes and the location fail, writers change, and partitions split, merge and move.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class ArchiveSeedTests(ITestOutputHelper output)
{
    const int Callers = 4;

    static readonly int Seeds = Sweep.Seeds(usual: 3, large: 300, quick: 1);

    static readonly GrainSimulationOptions Options = new()
    {
        RecordsCrashes = true,
        Nodes = 3,
        Splits = 2,
        Merges = 2,
        Moves = 1,
        IsNetworkReliable = true,

        // Whole transactions would fit between the captures of two partitions, and some captures come too late.
        MaxDelayMs = message => message.CutRequest?.Step == CutStep.Capture ? 55 : 0,
    };

    int _points;
    int _pointsWithLocks;

    [Theory]
    [InlineData(1 << 20)]
    [InlineData(2_000)]
    public void Every_point_is_the_state_at_its_time(int journalBytes)
    {
        GrainSimulation.Check(new GrainKinds().Add<TellerGrain>("teller"), ScenarioAsync, Seeds, Options with { JournalBytes = journalBytes });

        output.WriteLine($"{_points} points, {_pointsWithLocks} with unresolved transactions");
        Assert.InRange(_pointsWithLocks, 1, _points);
    }

    [Theory]
    [InlineData(CutStep.Probe, 25)]
    [InlineData(CutStep.Hold, 75)]
    [InlineData(CutStep.Capture, 25)]
    internal void A_partition_that_stops_responding_does_not_stall_the_others(CutStep from, int longestMs)
    {
        var isSilent = false;
        var options = new GrainSimulationOptions
        {
            Nodes = 1,
            Faults = [],
            IsNetworkReliable = true,
            JournalBytes = 1 << 20,
            LosesResponse = message => message.CutRequest is { Partition: 0 } request && (isSilent |= request.Step == from),
        };
        GrainSimulation.Check(new GrainKinds(), async cluster =>
        {
            await cluster.Keys().AddAsync("key");
            var usual = await LongestWriteAsync(cluster, Task.Delay(TimeSpan.FromSeconds(1), cluster.Time));
            var round = TryWriteAsync(NewWriter(cluster, new MemoryPlace()));
            Assert.InRange(await LongestWriteAsync(cluster, round), 0, usual + longestMs);
            Assert.False(await round);
        }, 1, options);
    }

    [Theory]
    [InlineData(300, true)]
    [InlineData(700, false)]
    public void A_capture_succeeds_only_while_writes_are_paused(int afterMs, bool isPaused) => GrainSimulation.Check(
        new GrainKinds(),
        async cluster =>
        {
            await cluster.Keys().AddAsync("key");
            Assert.Null((await SendAsync(cluster, CutStep.Hold)).Failure);
            var write = cluster.Keys().AddAsync("key");
            await Task.Delay(TimeSpan.FromMilliseconds(afterMs), cluster.Time);

            Assert.Equal(isPaused, !write.IsCompleted);
            Assert.Equal(isPaused, (await SendAsync(cluster, CutStep.Capture)).Failure is null);
            Assert.Equal(2, await write);
        },
        1,
        new() { Nodes = 1, Partitions = 1, Faults = [], IsNetworkReliable = true, JournalBytes = 1 << 20 });

    static async Task<CutReply> SendAsync(GrainCluster cluster, CutStep step)
    {
        var request = new CutRequest { Id = 1, Step = step, LastHash = ulong.MaxValue, HoldMs = 500 };
        return (await cluster.Run.Running(cluster.Run.Nodes[0])!.AnswerAsync("", new LinkMessage { CutRequest = request })).CutReply;
    }

    static async Task<double> LongestWriteAsync(GrainCluster cluster, Task during)
    {
        var longest = 0.0;
        while (!during.IsCompleted)
        {
            var began = cluster.Time.GetTimestamp();
            await cluster.Keys().AddAsync("key");
            longest = Math.Max(longest, cluster.Time.GetElapsedTime(began).TotalMilliseconds);
            await PauseAsync(cluster, 20);
        }

        return longest;
    }

    async Task ScenarioAsync(GrainCluster cluster)
    {
        var place = new MemoryPlace { Fails = () => cluster.Random.Next(40) == 0 };
        var load = new TellerLoad(accounts: 5, cluster.Time, cluster.Random.Next);
        var callers = Task.WhenAll(Enumerable.Range(0, Callers).Select(async caller =>
        {
            for (var step = 0; step < 60 && !place.Files.ContainsKey(Archive.NameOf(Archive.PointPrefix, 20)); step++)
            {
                await PauseAsync(cluster, 30);
                await load.StepAsync(cluster.Client(caller));
                if (caller == 0) await TellerLoad.TryAsync(cluster.Client().Teller("notes").Churn(cluster.Random.Next(7), $"{step % 2}", $"{step}"));
            }
        }));

        // The second writer is one that does not know that it was replaced.
        await Task.WhenAll(callers, BackUpAsync(cluster, place, callers, pauseMs: 20), BackUpAsync(cluster, place, callers, pauseMs: 800));
        await cluster.HealAsync();
        await Task.Delay(TimeSpan.FromSeconds(5), cluster.Time);
        var onlyBases = new MemoryPlace();
        foreach (var writer in new[] { NewWriter(cluster, place), NewWriter(cluster, onlyBases) })
            while (!await TryWriteAsync(writer)) await PauseAsync(cluster, 100);

        Assert.Equal(await BackupContents.OfAsync(onlyBases), await BackupContents.OfAsync(place));
        foreach (var timeMs in await BackupContents.TimesAsync(place)) await CheckAsync(place, timeMs, load);
    }

    static async Task BackUpAsync(GrainCluster cluster, MemoryPlace place, Task until, int pauseMs)
    {
        var writer = NewWriter(cluster, place);
        while (!until.IsCompleted)
        {
            await PauseAsync(cluster, pauseMs);
            if (cluster.Random.Next(20) == 0) writer = NewWriter(cluster, place);
            await TryWriteAsync(writer);
            foreach (var node in cluster.Run.Nodes.Select(cluster.Run.Running).OfType<GrainNode>())
                await node.AnswerAsync("", new LinkMessage { CutRequest = new() { Step = CutStep.Archived, Archived = { writer.Marks } } });
        }
    }

    async Task CheckAsync(MemoryPlace place, ulong timeMs, TellerLoad load)
    {
        var (total, ids) = (0L, new List<long>());
        await foreach (var grain in (await BackupContents.OpenAsync(place, timeMs)).ReadGrainsAsync("teller", load.Accounts, default))
        {
            total += JsonSerializer.Deserialize<TellerState>(grain.State.State.Span, JsonSerializerOptions.Web)!.Balance;
            var items = grain.ReadRowsAsync(default).Where(row => row.Key[0] == 2);
            ids.AddRange(await items.Select(row => JsonSerializer.Deserialize<long>(row.Value.Span)).ToListAsync());
        }

        Assert.Equal(0, total);
        Assert.All(ids.CountBy(id => id), bothSides => Assert.Equal(2, bothSides.Value));
        load.CheckTransfers(timeMs, [.. ids]);
        _points++;
        if ((await BackupContents.OfAsync(place, timeMs)).Exists(line => line.StartsWith("lock", StringComparison.Ordinal))) _pointsWithLocks++;
    }

    static async Task<bool> TryWriteAsync(ArchiveWriter writer)
    {
        try
        {
            await writer.CompactAsync(TimeSpan.Zero, default);
            await writer.WritePointAsync(Capabilities.Current, default);
            return true;
        }
        catch (BackupException e) when (e.InnerException is null)
        {
            return false;
        }
    }

    static ArchiveWriter NewWriter(GrainCluster cluster, MemoryPlace place) =>
        new(new Archive(place), cluster.Run.Client(Callers).Caller, "simulated", TimeSpan.FromDays(1))
        {
            BaseTime = TimeSpan.FromSeconds(cluster.Random.Next(3)),
        };

    static Task PauseAsync(GrainCluster cluster, int longestMs) =>
        Task.Delay(TimeSpan.FromMilliseconds(1 + cluster.Random.Next(longestMs)), cluster.Time);
}
