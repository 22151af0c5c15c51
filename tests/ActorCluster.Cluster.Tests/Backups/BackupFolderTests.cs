using ActorCluster.Client.Backups;

namespace ActorCluster.Cluster.Tests.Backups;

public sealed class BackupFolderTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-folder-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_file_whose_sync_the_system_rejects_is_not_treated_as_durable()
    {
        if (!OperatingSystem.IsLinux()) return;
        var part = Path.Combine(_folder, "part");
        File.CreateSymbolicLink(part, "/dev/zero"); // It accepts writes, and fails a sync with EINVAL.
        var file = await new BackupFolder(_folder).CreateAsync("part", Soon);
        await file.WriteAsync(new byte[10], Soon);

        var error = await Assert.ThrowsAsync<IOException>(() => file.DisposeAsync().AsTask());

        Assert.Contains($"sync '{part}'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Missing_folders_are_created_for_the_first_file()
    {
        var folder = new BackupFolder(Path.Combine(_folder, "a", "b") + Path.DirectorySeparatorChar);

        Assert.True(await folder.TryCreateAsync("point", "content"u8.ToArray(), Soon));

        Assert.Equal("content", await File.ReadAllTextAsync(Path.Combine(_folder, "a", "b", "point"), Soon));
    }
}
