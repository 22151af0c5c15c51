namespace ActorCluster.Raft.Storage;

/// <summary>
/// Retries an operation on a file that another program has open, as virus scanners and indexers briefly do. Unlike a failed write or sync, such an
/// operation has lost no data, so a retry is safe.
/// </summary>
/// <param name="sleep">Blocks the calling thread between attempts.</param>
sealed class FileInUse(Action<TimeSpan> sleep)
{
    const int TimeoutSeconds = 30;

    static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(10);

    public T Open<T>(string path, Func<T> open) => Retry(path, open, IsSharingViolation);

    /// <summary>Renames or deletes. Windows reports an open target as denied access, and an open child as ERROR_DIR_NOT_EMPTY.</summary>
    public void Unlink(string path, Action unlink) => Retry(
        path,
        () =>
        {
            unlink();
            return true;
        },
        e => OperatingSystem.IsWindows() && (IsSharingViolation(e) || e is UnauthorizedAccessException || WindowsCode(e) is 0x5 or 0x91));

    T Retry<T>(string path, Func<T> attempt, Func<Exception, bool> isInUse)
    {
        for (var waited = TimeSpan.Zero; ; waited += Delay)
        {
            try
            {
                return attempt();
            }
            catch (Exception e) when (isInUse(e))
            {
                if (waited.TotalSeconds >= TimeoutSeconds)
                    throw new IOException(
                        $"{path} has been inaccessible for {TimeoutSeconds} seconds: {e.Message} "
                            + "Exclude the data directory from virus scanners and backup programs.",
                        e);
                sleep(Delay);
            }
        }
    }

    /// <summary>
    /// Recognizes ERROR_SHARING_VIOLATION, ERROR_LOCK_VIOLATION and ERROR_USER_MAPPED_FILE on Windows. On Unix, .NET takes an advisory lock, which
    /// fails with EWOULDBLOCK.
    /// </summary>
    static bool IsSharingViolation(Exception e) => OperatingSystem.IsWindows()
        ? WindowsCode(e) is 0x20 or 0x21 or 0x4c8
        : e is IOException && e.HResult == (OperatingSystem.IsMacOS() ? 35 : 11);

    static int WindowsCode(Exception e) => e is IOException ? e.HResult & 0xffff : 0;
}
