using System.Text;
using ActorCluster.Raft.Storage;
using ActorCluster.Simulation.Disk;
using static ActorCluster.Raft.Tests.Storage.StorageTestData;

namespace ActorCluster.Raft.Tests.Storage;

/// <summary>
/// Tests the contract of <see cref="IFileSystem"/>. The operating system's, the in-memory and the simulated implementations must behave alike.
/// </summary>
public abstract class FileSystemContractTests
{
    protected abstract IFileSystem Disk { get; }

    /// <summary>Gets an existing, empty directory.</summary>
    protected abstract string Root { get; }

    [Fact]
    public void Positional_writes_lengths_and_preallocation()
    {
        using var file = Disk.Open(In("f"), FileOpening.Create);
        file.Preallocate(10_000);
        Assert.Equal(10_000, file.Length);
        file.Write(5_000, "hello"u8);
        Assert.Equal("\0\0hello\0", Text(file, 4_998, 8));
        file.SetLength(5_002);
        Assert.Equal("\0\0he", Text(file, 4_998, 8));
        file.Preallocate(6_000);
        Assert.Equal("\0\0he\0\0\0\0", Text(file, 4_998, 8));
        file.Preallocate(10);
        Assert.Equal(6_000, file.Length);
        Assert.Equal("", Text(file, 7_000, 8));
        file.Write(6_000, "end"u8);
        Assert.Equal(6_003, file.Length);
        file.Sync();
    }

    [Fact]
    public void A_write_beyond_the_end_leaves_zeros_between()
    {
        using var file = Disk.Open(In("f"), FileOpening.Create);
        file.Write(0, "a"u8);
        file.Write(200_000, "b"u8);
        var all = new byte[200_001];
        Assert.Equal(all.Length, file.ReadFully(0, all));
        Assert.Equal((byte)'a', all[0]);
        Assert.False(all.AsSpan(1, 199_999).ContainsAnyExcept((byte)0));
        Assert.Equal((byte)'b', all[^1]);
    }

    [Fact]
    public void A_read_returns_something_until_the_end_and_a_loop_gets_all()
    {
        var content = new byte[300_000];
        new Random(1).NextBytes(content);
        using var file = Disk.Open(In("f"), FileOpening.Create);
        file.Write(0, content);
        for (var offset = 0; offset < content.Length;)
        {
            var part = new byte[4096];
            var read = file.Read(offset, part);
            Assert.InRange(read, 1, part.Length);
            Assert.Equal(content.AsSpan(offset, read), part.AsSpan(0, read));
            offset += read;
        }

        Assert.Equal(0, file.Read(content.Length, new byte[1]));
        var all = new byte[content.Length + 100];
        Assert.Equal(content.Length, file.ReadFully(0, all));
        Assert.Equal(content, all[..content.Length]);
        Assert.Equal(99_995, file.ReadFully(200_005, new byte[200_000]));
    }

    [Fact]
    public void Names_in_a_directory_are_in_ordinal_order_and_a_rename_replaces()
    {
        var directory = Path.Combine(Root, "a", "b");
        Assert.Empty(Disk.ListFiles(directory));
        Disk.CreateDirectory(directory);
        Disk.CreateDirectory(directory);
        foreach (var name in new[] { "b", "a", "C", "a.new" }) Disk.WriteFile(Path.Combine(directory, name), Encoding.UTF8.GetBytes(name));
        Assert.Equal(["C", "a", "a.new", "b"], Disk.ListFiles(directory));
        Disk.Rename(Path.Combine(directory, "a.new"), Path.Combine(directory, "a"));
        Assert.Equal(["C", "a", "b"], Disk.ListFiles(directory));
        Assert.Equal("a.new", Encoding.UTF8.GetString(Disk.ReadFile(Path.Combine(directory, "a"))));
        Disk.Delete(Path.Combine(directory, "b"));
        Disk.Delete(Path.Combine(directory, "b"));
        Disk.SyncDirectory(directory);
        Assert.False(Disk.FileExists(Path.Combine(directory, "b")));
        Assert.True(Disk.FileExists(Path.Combine(directory, "C")));
        Assert.Empty(Disk.ListFiles(Root));
    }

    [Fact]
    public void A_missing_file_or_directory_is_reported()
    {
        Assert.Throws<FileNotFoundException>(() => Disk.Open(In("f"), FileOpening.Read));
        Assert.Throws<FileNotFoundException>(() => Disk.Open(In("f"), FileOpening.ReadWrite));
        Assert.Throws<FileNotFoundException>(() => Disk.Rename(In("f"), In("g")));
        Assert.Throws<DirectoryNotFoundException>(() => Disk.Open(Path.Combine(Root, "none", "f"), FileOpening.Create));
        Assert.False(Disk.FileExists(Path.Combine(Root, "none", "f")));
    }

    [Fact]
    public void Creating_empties_a_leftover()
    {
        Disk.WriteFile(In("f"), "leftover of a crash"u8);
        using (var file = Disk.Open(In("f"), FileOpening.Create))
        {
            Assert.Equal(0, file.Length);
            file.Write(0, "new"u8);
        }

        Assert.Equal("new", Encoding.UTF8.GetString(Disk.ReadFile(In("f"))));
    }

    [Fact]
    public void A_handle_outlives_its_name_and_two_handles_see_one_file()
    {
        if (OperatingSystem.IsWindows()) return;
        using var file = Disk.Open(In("f"), FileOpening.Create);
        using var other = Disk.Open(In("f"), FileOpening.ReadWrite);
        file.Write(0, "abc"u8);
        Assert.Equal("abc", Text(other, 0, 9));
        Disk.WriteFile(In("g"), "replaces it"u8);
        Disk.Rename(In("g"), In("f"));
        other.Write(3, "d"u8);
        Assert.Equal("abcd", Text(file, 0, 9));
        Assert.Equal("replaces it", Encoding.UTF8.GetString(Disk.ReadFile(In("f"))));
    }

    [Fact]
    public void A_lock_is_held_once()
    {
        using (Disk.Lock(In("lock")))
            Assert.Equal(In("lock"), Assert.Throws<FileLockedException>(() => Disk.Lock(In("lock"))).Path);
        Disk.Lock(In("lock")).Dispose();
    }

    [Fact]
    public void Node_storage_can_be_reopened()
    {
        var entries = Entries(1, 500, 1);
        using (var storage = NodeStorage.Open(Disk, Root, SmallSegments))
        {
            storage.Log.AppendAndSync(Create(G1));
            foreach (var entry in entries) storage.Log.AppendAndSync(Append(G1, entry));
            var meta = storage.Snapshots.Save(G1, Meta(450, 1), stream => stream.Write(new byte[300_000]));
            storage.Log.AppendAndSync(new LogWrite(G1, HardState: null, [], Snapshot: meta));
            storage.Log.Append([Append(G1, Entries(501, 502, 1))]);
        }

        using var again = NodeStorage.Open(Disk, Root, SmallSegments);
        var group = again.Groups.Single();
        Assert.Empty(again.Damages);
        Assert.Equal(450ul, group.Snapshot!.Index);
        Assert.Equal([.. entries[450..], .. Entries(501, 502, 1)], group.Entries);
        Assert.InRange(Disk.ListFiles(Path.Combine(Root, "log")).Count, 1, 8);
    }

    protected string In(string name) => Path.Combine(Root, name);

    static string Text(IStorageFile file, long offset, int bytes)
    {
        var buffer = new byte[bytes];
        return Encoding.UTF8.GetString(buffer.AsSpan(0, file.ReadFully(offset, buffer)));
    }
}

public sealed class InMemoryFileSystemTests : FileSystemContractTests
{
    const int Capacity = 1_000_000;

    readonly InMemoryFileSystem _disk = new(Capacity);

    public InMemoryFileSystemTests() => _disk.CreateDirectory(Root);

    protected override IFileSystem Disk => _disk;

    protected override string Root => "memory:";

    [Fact]
    public void It_is_full_at_its_capacity_and_space_is_freed_when_the_last_handle_closes()
    {
        using (var file = _disk.Open(In("f"), FileOpening.Create))
        {
            file.Preallocate(Capacity);
            file.Write(Capacity - 5, "hello"u8);
            using var other = _disk.Open(In("g"), FileOpening.Create);
            Assert.Throws<DiskFullException>(() => other.Write(0, "x"u8));
            Assert.Throws<DiskFullException>(() => file.SetLength(Capacity + 1));
            Assert.Equal((Capacity, 0), (file.Length, other.Length));
            _disk.Delete(In("f"));
            Assert.Equal(Capacity, _disk.UsedBytes);
        }

        Assert.Equal(0, _disk.UsedBytes);
    }

    [Fact]
    public async Task Readers_and_a_writer_at_the_same_time()
    {
        using var file = _disk.Open(In("f"), FileOpening.Create);
        file.Preallocate(100_000);
        var writer = Task.Run(() =>
        {
            for (var i = 0; i < 2_000; i++) file.Write(i * 8 % 80_000, BitConverter.GetBytes((long)i | 1));
        });
        var readers = Enumerable.Range(0, 2).Select(_ => Task.Run(() =>
        {
            var buffer = new byte[8];
            for (var i = 0; i < 2_000; i++) Assert.Equal(8, file.Read(i * 8 % 80_000, buffer));
        }));
        await Task.WhenAll([writer, .. readers]);
    }

    [Fact]
    public void A_read_only_handle_rejects_writes_and_a_closed_handle_rejects_everything()
    {
        _disk.WriteFile(In("f"), "x"u8);
        var file = _disk.Open(In("f"), FileOpening.Read);
        Assert.Throws<UnauthorizedAccessException>(() => file.Write(0, "y"u8));
        file.Dispose();
        Assert.Throws<ObjectDisposedException>(() => file.Length);
    }
}

public sealed class SimDiskContractTests : FileSystemContractTests
{
    readonly SimDisk _disk = new(new Xoshiro256(1)) { ShortReads = 0.5 };

    public SimDiskContractTests() => _disk.CreateDirectory(Root);

    protected override IFileSystem Disk => _disk;

    protected override string Root => "/data";

    [Fact]
    public void Reads_may_return_fewer_bytes_than_requested()
    {
        A_read_returns_something_until_the_end_and_a_loop_gets_all();
        Assert.True(_disk.ShortReadsGiven > 10, $"{_disk.ShortReadsGiven} reads were short");
    }
}
