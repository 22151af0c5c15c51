using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using ActorCluster.DiskStore;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests;

/// <summary>Errors of the operating system that are not damage: the files are kept, and writing resumes when the cause has ended.</summary>
public sealed class DiskErrorTests : IDisposable
{
    const int TooManyOpenFiles = 24;
    const int NoSpace = 28;
    const int QuotaExceeded = 122;

    readonly string _root = Directory.CreateTempSubdirectory("actorcluster-données-数据-").FullName;
    readonly List<FilesDamagedException> _damages = [];
    readonly DiskRows _disk;
    readonly IRowStore _store;
    int _saves;

    public DiskErrorTests()
    {
        _disk = new DiskRows(RowsDirectory, 8 * 1024 * 1024, (_, damage) => _damages.Add(damage)) { FewBytes = 0 };
        _store = _disk.NewStore(new GroupId(1000));
    }

    string RowsDirectory => Path.Combine(_root, "rows");

    public void Dispose()
    {
        _disk.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public void Rows_are_saved_again_after_a_failed_flush()
    {
        Set("a");
        Save();

        // A directory under the name of RocksDB's next table fails the flush. Like EDQUOT, this error makes the database read-only.
        var database = Assert.Single(Directory.GetDirectories(RowsDirectory));
        var names = Enumerable.Range(1, 50).Select(n => Path.Combine(database, n.ToString("000000", CultureInfo.InvariantCulture) + ".sst"));
        var obstacles = names.Where(name => !File.Exists(name)).Select(Directory.CreateDirectory).ToList();
        Set("b");
        Assert.ThrowsAny<IOException>(Save);
        foreach (var obstacle in obstacles) obstacle.Delete();

        Set("c");
        Assert.Equal(["a", "b", "c"], KeysIn(Save()));
        Assert.Empty(_damages);
        Assert.Single(Directory.GetDirectories(RowsDirectory));
    }

    [Fact]
    public void A_path_that_cannot_be_examined_is_not_reported_as_missing()
    {
        if (OperatingSystem.IsWindows()) return; // Creating a symbolic link needs a privilege there.
        var loop = Path.Combine(_root, "loop");
        File.CreateSymbolicLink(loop, loop);
        Assert.ThrowsAny<IOException>(() => OsFileSystem.Instance.FileExists(Path.Combine(loop, "list")));
        Assert.ThrowsAny<IOException>(() => OsFileSystem.Instance.ListFiles(Path.Combine(loop, "snapshots")));
        Assert.False(OsFileSystem.Instance.FileExists(Path.Combine(_root, "missing", "list")));
        Assert.Empty(OsFileSystem.Instance.ListDirectories(Path.Combine(_root, "missing")));
    }

    [FailingCallsTheory]
    [InlineData(QuotaExceeded)]
    [InlineData(NoSpace)]
    public void Rows_are_saved_again_when_there_is_space(int error)
    {
        Set("a");
        Save();
        Set("b");
        FailCalls(Utf8(RowsDirectory), writeError: error, openError: 0);
        for (var attempt = 0; attempt < 3; attempt++) Assert.Throws<DiskFullException>(Save);
        Assert.Equal(["a", "b"], KeysOf(_store));

        FailCalls(Utf8(RowsDirectory), writeError: 0, openError: 0);
        Assert.Equal(["a", "b"], KeysIn(Save()));
        Assert.Empty(_damages);
        Assert.Single(Directory.GetDirectories(RowsDirectory));
    }

    [FailingCallsTheory]
    [InlineData(TooManyOpenFiles)]
    public void Tables_that_cannot_be_opened_are_not_reported_as_damaged(int error)
    {
        Set("a");
        var saved = Save();
        Set("b");
        FailCalls(Utf8(RowsDirectory), writeError: 0, openError: error);
        Assert.Contains("Too many open files", Assert.Throws<IOException>(() => KeysIn(saved)).Message, StringComparison.Ordinal);
        Assert.Contains("Too many open files", Assert.Throws<IOException>(Save).Message, StringComparison.Ordinal);

        FailCalls(Utf8(RowsDirectory), writeError: 0, openError: 0);
        Assert.Equal(["a"], KeysIn(saved));
        Assert.Empty(_damages);
    }

    void Set(string key) => _store.Set(Encoding.UTF8.GetBytes(key), ByteString.CopyFromUtf8(key));

    string Save()
    {
        var directory = Path.Combine(_root, $"saved-{++_saves}");
        try
        {
            _store.BeginKeeping()!.Save(directory);
            return directory;
        }
        finally
        {
            _store.EndKeeping();
        }
    }

    string[] KeysIn(string directory)
    {
        using var load = _store.BeginLoad();
        load.AddFiles(directory);
        using var loaded = load.Complete();
        return KeysOf(loaded);
    }

    static string[] KeysOf(IRowStore store) => [.. store.Read([], null).Select(row => Encoding.UTF8.GetString(row.Key))];

    static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text + '\0');

    [DllImport("failing-tables", EntryPoint = "fail_calls")]
    static extern void FailCalls(byte[] directory, int writeError, int openError);

    sealed class FailingCallsTheoryAttribute : TheoryAttribute
    {
        public FailingCallsTheoryAttribute()
        {
            if (Environment.GetEnvironmentVariable("FAILING_TABLES") is null) Skip = "runs with a preloaded library: .ci/checks/disk-errors";
        }
    }
}
