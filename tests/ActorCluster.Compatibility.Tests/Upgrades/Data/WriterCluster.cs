using System.IO.Compression;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;

namespace ActorCluster.Tests.Upgrades;

/// <summary>Runs the nodes of a release for the writers from 0.4.0 on.</summary>
/// <param name="folder">The relative path that holds the data directories, which is also their folder in the archive.</param>
/// <param name="members">The names of the nodes.</param>
/// <param name="token">The token of the client, if the cluster requires one.</param>
sealed class WriterCluster(string folder, string[] members, string? token = null)
{
    public static IEnumerable<Group> GroupsOf(ClusterNode[] nodes) =>
        nodes.SelectMany(node => node.GroupReport().Groups_).Where(group => group.Id != GroupId.Coordinator.Value);

    public static Task UntilArchivedAsync(ActorClusterClient client)
    {
        var nowMs = (ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        return UntilAsync(async () => (await client.Admin.MembersAsync()).Backup?.RestorableMs > nowMs);
    }

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (!await condition()) await Task.Delay(20, deadline.Token);
    }

    public static void Require(bool condition, string problem)
    {
        if (!condition) throw new InvalidOperationException($"{problem}; run this again.");
    }

    /// <summary>Starts the nodes, writes to them, and stops them.</summary>
    public async Task RunAsync(Func<GrainKinds> kinds, Action<ActorClusterOptions> configure, Func<ActorClusterClient, ClusterNode[], Task> write)
    {
        // The data records these addresses, and a node that opens it may dial them. No test or example listens on these ports.
        var addresses = Enumerable.Range(11_001, members.Length).Select(port => $"127.0.0.1:{port}").ToArray();
        var nodes = members.Select((name, i) =>
        {
            var options = new ActorClusterOptions
            {
                Name = name,
                Listen = addresses[i],
                Seeds = [.. addresses],
                Expect = members.Length,
                DataDirectory = Path.Combine(folder, name),
                BackupInterval = TimeSpan.FromSeconds(2),
            };
            configure(options);
            return new ClusterNode(options, new ClusterNodeSetup { Kinds = kinds() });
        }).ToArray();
        await Task.WhenAll(nodes.Select(node => node.StartAsync()));
        await Task.WhenAll(nodes.Select(node => node.Joined));
        await using (var client = await ActorClusterClient.ConnectAsync(addresses, new() { Token = token, RequestTimeout = TimeSpan.FromMinutes(1) }))
            await write(client, nodes);
        await Task.WhenAll(nodes.Select(node => node.StopAsync()));
    }

    /// <summary>Adds the files of the stopped nodes and their description to an archive, which it creates if necessary.</summary>
    public void AddTo<TContents>(string zipFile, TContents contents)
    {
        using var archive = ZipFile.Open(zipFile, ZipArchiveMode.Update);
        archive.AddDataDirectories(folder);
        using var description = archive.CreateEntry($"{folder}/contents.json").Open();
        JsonSerializer.Serialize(description, contents);
    }
}
