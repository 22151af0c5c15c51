using System.Text.Json;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Commands;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests;

/// <summary>Damages the data directory of one node, which the other nodes repair.</summary>
public sealed class DamageTests(ITestOutputHelper log)
{
    /// <summary>Enough keys of <see cref="ValueOf"/> that even a snapshot of two thirds of them has row files.</summary>
    const int Keys = 60;

    /// <summary>A rotten table ends the node when it is read, and the next start repairs it.</summary>
    const int MostStarts = 3;

    /// <summary>
    /// Each seed damages one kind of file in one way, and <see cref="FileDamage"/> says which. The damaged node is the preferred leader, so it serves
    /// every read once it is trusted. <c>FIRST_SEED</c> replays a seed.
    /// </summary>
    [Fact]
    public async Task A_node_with_a_damaged_file_of_any_kind_repairs_itself_or_does_not_start()
    {
        string[] options = ["--keys-on", "disk", "--leader-balance-after", "200ms"];
        using var cluster = await new ProcessClusterBuilder(Partitions: 1, options) { SnapshotEntries = 20 }.StartAsync();
        var uid = (await cluster.Nodes[0].Http.PartitionsAsync())![0].Replicas[0];
        var preferred = (await cluster.MembershipAsync()).Members.Single(member => member.Uid == uid).Name;
        var (victim, other) = (cluster.Nodes.Single(node => node.Name == preferred), cluster.Nodes.First(node => node.Name != preferred));
        var (directory, version) = (victim.Settings.DataDirectory, 0);
        await WriteAllAndStopAsync();
        var older = FileDamage.ReadKinds(directory);
        await cluster.RestartAsync(victim);
        foreach (var seed in Enumerable.Range(Sweep.Setting("FIRST_SEED", 0), Sweep.Seeds(usual: 2, large: 128)))
        {
            await WriteAllAndStopAsync();
            var damage = FileDamage.Inflict(directory, older, seed);
            log.WriteLine($"seed {seed}: {damage}");
            await cluster.EventuallyAsync(async () => await other.Http.ProbeAsync("/health/cluster") is null ? "the cluster is healthy" : null);

            if (await SuperviseAsync()) continue;
            Assert.True(damage.MayPreventStart, $"seed {seed}: {damage} was not repaired\n{victim.Log()}");
            damage.Undo();
            Assert.True(await SuperviseAsync(), $"seed {seed}: the refused starts have changed the directory\n{victim.Log()}");
        }

        // A rotten block that no request reads ends the node only when a later snapshot or compaction does.
        async Task WriteAllAndStopAsync()
        {
            version++;
            for (var key = 0; key < Keys; key++) await cluster.WriteAsync(other, $"k{key}", ValueOf(key, version));
            Assert.True(await SuperviseAsync(), victim.Log());
            if (victim.IsRunning) await cluster.StopAsync(victim);
        }

        async Task<bool> SuperviseAsync()
        {
            for (var start = 0; start < MostStarts; start++)
            {
                if (await ServesAsync()) return true;
                log.WriteLine("  it ended");
            }

            return false;
        }

        // Starts the node if it is down. Returns whether it has served all keys as the leader of a healthy cluster, or false if it has ended.
        async Task<bool> ServesAsync()
        {
            cluster.Start(victim);
            cluster.MayEnd(victim);
            await cluster.EventuallyAsync(async () =>
            {
                if (!victim.IsRunning) return null;
                if (!await LeadsAsync(victim)) return $"{victim.Name} does not lead";
                for (var key = 0; key < Keys; key++)
                {
                    var response = await victim.Http.GetAsync($"k{key}");
                    if (!response.IsOk && !response.IsNotFound) return $"GET k{key}: {response}";
                    Assert.True(response.IsOk && response.Value == ValueOf(key, version), $"k{key} is wrong\n{victim.Log()}");
                }

                return await other.Http.ProbeAsync("/health/cluster");
            });
            return victim.IsRunning;
        }
    }

    [Fact]
    public async Task A15_A_node_whose_log_was_damaged_starts_is_repaired_by_the_others_and_serves()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions: 2) { SnapshotEntries = 10_000 }.StartAsync();
        var keys = Enumerable.Range(0, 20).Select(i => $"to-damage-{i}").ToList();
        foreach (var key in keys) await cluster.WriteAsync(cluster.Nodes[0], key, key);
        var damaged = cluster.Nodes[0];
        await cluster.StopAsync(damaged);
        var segment = Directory.GetFiles(Path.Combine(damaged.Settings.DataDirectory, "log"), "*.log").Single();
        FlipABit(segment, text: "to-damage-7");

        var (code, output, _) = await ActorCtlProcess.RunAsync("raft", "inspect", damaged.Settings.DataDirectory, "--json");
        Assert.Equal(0, code);
        using var report = JsonDocument.Parse(output);
        var damage = report.RootElement.GetProperty("damages").EnumerateArray().First();
        Assert.Equal(Path.GetFileName(segment), damage.GetProperty("file").GetString());
        Assert.True(damage.GetProperty("group").GetUInt64() >= 1000 && damage.GetProperty("index").GetUInt64() > 0, output);

        await cluster.RestartAsync(damaged);
        Assert.Contains("lost durable data", damaged.Log(), StringComparison.Ordinal);
        Assert.Contains("is suspect", damaged.Log(), StringComparison.Ordinal);
        await damaged.LineAsync("is trusted again");

        // The repaired node counts toward the quorum again: two nodes still commit after the third is killed.
        cluster.Kill(cluster.Nodes[1]);
        foreach (var key in keys) await cluster.ReadsAsync(key, key);
        await cluster.WriteAsync(damaged, "d-after", "1");
    }

    /// <summary>The copy is what a crash at that time would have left, so only a leader can notice that it is old.</summary>
    [Fact]
    public async Task A_copy_of_a_directory_from_after_its_last_start_is_repaired_by_the_leader()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions: 1) { SnapshotEntries = 10_000 }.StartAsync();
        var (leader, victim) = await cluster.LeadersAsync();
        var directory = victim.Settings.DataDirectory;
        victim.Pause();

        // File.Copy would fail on the node's locks.
        await Command.TryAsync(".", "cp", "-R", directory, directory + "-old");
        victim.Resume();
        for (var key = 0; key < 5; key++) await cluster.WriteAsync(victim, $"late{key}", "1");
        var (commit, _) = await cluster.ProgressAsync();
        await cluster.EventuallyAsync(async () =>
            (await victim.Http.GroupsAsync())?.Any(group => group.IsPartition && group.CommitIndex >= commit) == true ? null : "it lags");

        cluster.Kill(victim);
        victim.Wipe();
        Directory.Move(directory + "-old", directory);
        await cluster.RestoreAsync();
        await cluster.WriteAsync(victim, "after", "1");

        cluster.Kill(leader);
        await cluster.WriteAsync(victim, "without-the-leader", "1");
        await cluster.ReadsAsync("late4", "1");
    }

    static async Task<bool> LeadsAsync(NodeProcess node) => (await node.Http.GroupsAsync())?.Any(group => group.IsPartition && group.Leads) == true;

    static string ValueOf(int key, int version) => new Random((version * Keys) + key).GetHexString(32 * 1024);

    /// <summary>Corrupts the first occurrence of a text in a file.</summary>
    static void FlipABit(string path, string text)
    {
        var bytes = File.ReadAllBytes(path);
        var at = bytes.AsSpan().IndexOf(System.Text.Encoding.UTF8.GetBytes(text));
        Assert.True(at > 0, $"{text} is not in {path}");
        bytes[at] ^= 1;
        File.WriteAllBytes(path, bytes);
    }
}
