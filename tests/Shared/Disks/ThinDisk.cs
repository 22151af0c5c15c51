namespace ActorCluster.Testing.Disks;

/// <summary>
/// A real file system on an overcommitted disk, like a thin-provisioned volume: a sparse image on a small tmpfs, behind a loop device. When the tmpfs
/// is full, writes still succeed in the page cache, and the following sync fails.
/// </summary>
public sealed class ThinDisk : IDisposable
{
    readonly SmallDisk _beneath = SmallDisk.Mount(megabytes: 24);
    readonly string _device = "";
    readonly string _requestBytes = "";

    public ThinDisk()
    {
        try
        {
            using (var image = File.OpenHandle(Image, FileMode.CreateNew, FileAccess.Write)) RandomAccess.SetLength(image, 512 * 1024 * 1024);
            // With a journal, the file system would detect the failure itself and reject further writes.
            SmallDisk.Run("mkfs.ext4", "-q", "-F", "-b", "4096", "-O", "^has_journal", "-N", "256", Image);
            _device = SmallDisk.Run("losetup", "--find", "--show", Image);

            // Limit requests to one page, because the loop driver treats a short write as complete (Linux, lo_complete_rq in drivers/block/loop.c).
            _requestBytes = File.ReadAllText(RequestLimit);
            File.WriteAllText(RequestLimit, "4");
            Directory.CreateDirectory(Path);
            SmallDisk.Run("mount", _device, Path);
        }
        catch
        {
            Release();
            throw;
        }
    }

    /// <summary>Gets the reason why no such disk can be mounted, or null if one can.</summary>
    public static string? WhyNot { get; } = Try();

    public string Path => System.IO.Path.Combine(_beneath.Path, "mounted");

    string Image => System.IO.Path.Combine(_beneath.Path, "image");

    string Ballast => System.IO.Path.Combine(_beneath.Path, "ballast");

    string RequestLimit => $"/sys/block/{System.IO.Path.GetFileName(_device)}/queue/max_sectors_kb";

    /// <summary>Fills the backing store without the file system's knowledge, so that further writes cannot reach the disk.</summary>
    public void Exhaust() => SmallDisk.Fill(Ballast);

    public void GiveRoom() => File.Delete(Ballast);

    /// <summary>Remounts the file system to drop the page cache, as a power loss would. No file may be open.</summary>
    public void ForgetMemory()
    {
        SmallDisk.Run("umount", Path);
        SmallDisk.Run("mount", _device, Path);
    }

    public void Dispose()
    {
        SmallDisk.Run("umount", "--lazy", Path);
        Release();
    }

    void Release()
    {
        if (_requestBytes != "") File.WriteAllText(RequestLimit, _requestBytes);
        if (_device != "") SmallDisk.Run("losetup", "--detach", _device);
        _beneath.Dispose();
    }

    static string? Try()
    {
        if (SmallDisk.WhyNot is { } reason) return reason;
        try
        {
            new ThinDisk().Dispose();
            return null;
        }
        catch (Exception e)
            when (e is InvalidOperationException or IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
        {
            return $"no image can be mounted here: {e.Message}";
        }
    }
}

/// <summary>Marks a test that needs a <see cref="ThinDisk"/>. If none is available, the test is skipped with the reason.</summary>
public sealed class ThinDiskFactAttribute : FactAttribute
{
    public ThinDiskFactAttribute() => Skip = ThinDisk.WhyNot;
}
