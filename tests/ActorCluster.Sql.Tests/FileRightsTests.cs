using System.Net;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Client;
using ActorCluster.Sql.Tests.Fixture;
using ActorCluster.Testing.Transactions;
using static ActorCluster.Sql.Tests.Fixture.ScriptedArchive;

namespace ActorCluster.Sql.Tests;

/// <summary>No copy of the data is open to other users, on its way from a node through backups and exports to the mirror.</summary>
[Collection(TestServers.Name)]
[SupportedOSPlatform("linux")]
public class FileRightsTests(TestServers servers)
{
    const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    readonly string _folder = servers.NewFolder();
    readonly string _address = Ports.TakeAddress();

    string Data => Path.Combine(_folder, "data");

    string Continuous => Path.Combine(_folder, "continuous");

    [Fact]
    public async Task A_node_closes_its_new_and_its_old_files_and_ignores_a_library_in_its_working_directory()
    {
        var library = Path.Combine("runtimes", $"linux-{RuntimeInformation.ProcessArchitecture}".ToLowerInvariant(), "native", "librocksdb.so");
        var planted = Path.Combine(_folder, library);
        Directory.CreateDirectory(Path.GetDirectoryName(planted)!);
        File.Copy(Path.Combine(AppContext.BaseDirectory, library), planted);
        var (manual, export) = (Path.Combine(_folder, "manual"), Path.Combine(_folder, "purses.jsonl"));
        string[] loaded;
        using (var node = StartNode())
        {
            await WriteAsync();
            await UntilAsync(() => Directory.GetDirectories(Path.Combine(Data, "snapshots"), "*.files").Length > 0);
            await Commands.SucceedsAsync("backup", "take", manual, "--seeds", _address, "--timeout", "120");
            string[] exporting = ["grain", "export", "purse", export, "--seeds", _address, "--timeout", "120"];
            await Commands.SucceedsAsync(exporting);
            AssertClosed([export]);
            Open(export);
            await Commands.SucceedsAsync([.. exporting, "--resume"]);
            loaded = [.. File.ReadLines($"/proc/{node.Id}/maps").Where(line => line.Contains("librocksdb", StringComparison.Ordinal))];
            node.Kill();
        }

        // RocksDB chooses the modes of its own files, so only the directories above them are checked.
        string[] created =
        [
            Data, Continuous, manual, export, .. new[] { Data, Continuous, manual }.SelectMany(Directory.GetFileSystemEntries),
            .. Directory.GetFileSystemEntries(Path.Combine(Data, "log"), "*", SearchOption.AllDirectories),
        ];
        Assert.Multiple(
            () => AssertClosed(created),
            () => Assert.NotEmpty(loaded),
            () => Assert.DoesNotContain(loaded, line => line.EndsWith(planted, StringComparison.Ordinal)));

        // An earlier release left everything open. The data directory now also has a file that is not the node's.
        foreach (var path in created) Open(path);
        var foreign = Path.Combine(Data, "index.html");
        await File.WriteAllTextAsync(foreign, "");
        Open(foreign);
        using (var node = StartNode())
        {
            await UntilAsync(() => Directory.GetFileSystemEntries(Data).Except([foreign]).All(IsClosed));
            node.Kill();
        }

        Assert.All([Data, foreign], path => Assert.True(File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead), path));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task An_existing_backup_folder_is_closed_unless_it_is_shared(bool isSticky, bool hasForeignFile)
    {
        var archive = new ScriptedArchive(_folder);
        await new ScriptedArchive(_folder).AddAsync(State("cart", "a", "{}"));
        archive.Last = 1;
        foreach (var path in Directory.GetFiles(_folder).Append(_folder)) Open(path);
        if (isSticky) File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.StickyBit);
        if (hasForeignFile) Directory.CreateDirectory(Path.Combine(_folder, "photos"));

        await archive.AddAsync(State("cart", "a", "{}"));

        AssertClosed(Directory.GetFiles(_folder));
        Assert.Equal(isSticky || hasForeignFile, File.GetUnixFileMode(_folder).HasFlag(UnixFileMode.OtherRead));
    }

    [Fact]
    public async Task A_new_or_old_SQLite_database_is_closed_with_its_side_files()
    {
        var (archive, database) = (new ScriptedArchive(_folder), await servers.CreateAsync(TestServers.Sqlite));
        await archive.AddAsync(State("cart", "a", "{}"));
        string[] files = [database.To, $"{database.To}-wal", $"{database.To}-shm", $"{database.To}.lock"];
        for (var start = 0; start < 2; start++)
        {
            await using (var follower = new Follower(database.Options(archive.Folder)))
            {
                await follower.UntilPointAsync(1);
                AssertClosed(files);
            }

            foreach (var file in files.Where(File.Exists)) Open(file);
        }
    }

    static void Open(string path) => File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.OtherRead);

    /// <summary>A temporary file can disappear at any time. FileInfo then returns all rights instead of throwing.</summary>
    static bool IsClosed(string path) => (new FileInfo(path).UnixFileMode & Others) == 0;

    /// <summary>Checks that others have no rights, and that the group can read as far as the umask allows it.</summary>
    void AssertClosed(string[] paths)
    {
        var group = File.GetUnixFileMode(_folder) & UnixFileMode.GroupRead;
        Assert.NotEmpty(paths);
        Assert.All(paths, path => Assert.Equal(group, File.GetUnixFileMode(path) & (Others | UnixFileMode.GroupRead)));
    }

    ServerProcess StartNode()
    {
        string[] command =
        [
            $"--chdir={_folder}", "dotnet", Programs.PathOf("tests/Programs/PurseNode", "PurseNode.dll"), "node", "--name", "n1",
            "--listen", _address, "--seeds", _address, "--expect", "1", "--partitions", "1", "--data", Data, "--keys-on", "disk",
            "--snapshot-entries", "5", "--backup-to", Continuous, "--backup-interval", "200ms", "--request-timeout", "60s",
        ];
        var node = new ServerProcess("n1", new IPEndPoint(IPAddress.Loopback, 0), Path.Combine(_folder, "n1.log"), "env", command);
        node.Start();
        return node;
    }

    async Task WriteAsync()
    {
        await using var client = await ActorClusterClient.ConnectAsync([_address], new() { RequestTimeout = WaitTimeout });
        await client.Purse("p").Add(1);
        for (var key = 0; key < 20; key++) await client.Kv.PutAsync($"key{key}", new byte[200_000], Soon);
        await Shop.BackedUpAsync(client, Continuous);
    }
}
