using System.Runtime.ExceptionServices;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft.Tests.Storage;

/// <summary>Tests data files that another program, such as a virus scanner, has open.</summary>
public sealed class FileInUseTests
{
    [Fact]
    public void Only_a_file_in_use_is_retried_and_only_for_30_seconds()
    {
        var path = Path.GetTempFileName();
        using var scanner = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.None, FileOptions.DeleteOnClose);
        var waited = TimeSpan.Zero;
        var inUse = new FileInUse(delay => waited += delay);

        Assert.Throws<FileNotFoundException>(() => inUse.Open(path, () => File.OpenHandle(path + ".missing")));
        Assert.Equal(TimeSpan.Zero, waited);
        var error = Assert.Throws<IOException>(() => inUse.Open(path, () => File.OpenHandle(path)));
        Assert.Contains("virus scanners", error.Message, StringComparison.Ordinal);
        Assert.Equal(TimeSpan.FromSeconds(30), waited);
    }

    [Theory]
    [InlineData(FileOpening.Read)]
    [InlineData(FileOpening.ReadWrite)]
    public void A_file_opens_when_the_other_program_has_closed_it(FileOpening mode)
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, "data");
        using var scanner = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.None);
        var thread = Environment.CurrentManagedThreadId;
        AppDomain.CurrentDomain.FirstChanceException += CloseAfterConflict;
        try
        {
            using var file = OsFileSystem.Instance.Open(path, mode);
            Assert.Equal(4, file.Length);
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= CloseAfterConflict;
            File.Delete(path);
        }

        void CloseAfterConflict(object? sender, FirstChanceExceptionEventArgs thrown)
        {
            if (Environment.CurrentManagedThreadId == thread) scanner.Dispose();
        }
    }
}
