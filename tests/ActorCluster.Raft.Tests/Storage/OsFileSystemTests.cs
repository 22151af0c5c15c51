using ActorCluster.Raft.Storage;
using Google.Protobuf;
using static ActorCluster.Raft.Tests.Storage.StorageTestData;

namespace ActorCluster.Raft.Tests.Storage;

public sealed class OsFileSystemTests : FileSystemContractTests, IDisposable
{
    readonly OsFileSystem _files = OsFileSystem.Instance;
    readonly string _root = System.IO.Directory.CreateTempSubdirectory("actorcluster-storage-").FullName;

    protected override IFileSystem Disk => _files;

    protected override string Root => _root;

    public void Dispose() => System.IO.Directory.Delete(_root, recursive: true);

    [Fact]
    public void Syncing_a_missing_directory_fails_with_its_name()
    {
        if (OperatingSystem.IsWindows()) return;
        var missing = Path.Combine(_root, "missing");
        Assert.Contains(missing, Assert.Throws<IOException>(() => _files.SyncDirectory(missing)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_directory_that_is_moved_during_its_listing_is_empty()
    {
        if (OperatingSystem.IsWindows()) return;
        var (here, there) = (Path.Combine(_root, "here"), Path.Combine(_root, "there"));
        _files.CreateDirectory(here);
        var moves = Task.Run(() =>
        {
            for (var i = 0; i < 5_000; i++)
            {
                System.IO.Directory.Move(here, there);
                System.IO.Directory.Move(there, here);
            }
        });
        while (!moves.IsCompleted) Assert.Empty(_files.ListFiles(here).Concat(_files.ListDirectories(here)));
        await moves;
    }

    [Fact]
    public async Task A_lock_is_free_at_once_while_the_process_starts_others()
    {
        if (OperatingSystem.IsWindows()) return;
        var starts = Task.Run(() =>
        {
            for (var i = 0; i < 50; i++) System.Diagnostics.Process.Start("true").Dispose();
        });
        var error = Record.Exception(() =>
        {
            while (!starts.IsCompleted) _files.Lock(Path.Combine(_root, "lock")).Dispose();
        });
        await starts;
        Assert.Null(error);
    }

    [Fact]
    public void Zeros_that_are_written_ahead_change_neither_content_nor_length()
    {
        var random = new Random(1);
        for (var round = 0; round < 40; round++)
        {
            using var file = _files.Open(Path.Combine(_root, "segment"), FileOpening.Create);
            using var model = new MemoryStream();
            for (var step = 0; step < 12; step++)
            {
                var (operation, offset) = (random.Next(6), random.Next(1024 * 1024));
                if (operation == 0)
                {
                    file.SetLength(offset);
                    model.SetLength(offset);
                }
                else if (operation <= 2)
                {
                    file.Preallocate(offset + 1);
                    model.SetLength(Math.Max(model.Length, offset + 1));
                }
                else
                {
                    var bytes = random.GetItems<byte>([1, 2, 3], random.Next(1, 40_000));
                    file.Write(model.Position = offset, bytes);
                    model.Write(bytes);
                }
            }

            var content = new byte[file.Length];
            Assert.Equal(model.Length, file.Read(0, content));
            Assert.True(content.AsSpan().SequenceEqual(model.ToArray()), $"The content differs in round {round}.");
        }
    }

    [Fact]
    public void Appending_allocates_nothing_per_record()
    {
        using var storage = NodeStorage.Open(_files, _root);
        storage.Log.AppendAndSync(Create(G1));
        var payload = ByteString.CopyFrom(new byte[256]);
        ulong index = 0;
        long least = long.MaxValue;
        for (var round = 0; round < 20; round++)
        {
            var entries = new Protocol.Raft.Entry[1000];
            for (var i = 0; i < entries.Length; i++) entries[i] = new Protocol.Raft.Entry { Index = ++index, Term = 1, Payload = payload };
            LogWrite[] batch = [Append(G1, entries)];
            var before = GC.GetAllocatedBytesForCurrentThread();
            storage.Log.Append(batch);
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }
        Assert.InRange(least, 0, 500);
    }
}
