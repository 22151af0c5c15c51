namespace ActorCluster.Testing.Commands;

/// <summary>
/// Keeps tests from changing the machine's IP addresses while a browser window is open, in any test host. Chromium aborts all requests with
/// ERR_NETWORK_CHANGED when an address is added or removed, even requests to the loopback address.
/// </summary>
public static class AddressLock
{
    static readonly string LockFile = Path.Combine(Path.GetTempPath(), $"actorcluster-addresses-{Environment.UserName}");
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    /// <summary>Waits until no test changes an address, and prevents changes until the result is disposed.</summary>
    public static Task<IDisposable> KeepAsync() => Task.Run(() => Acquire(FileShare.Read));

    /// <summary>Waits until no test depends on unchanged addresses. The caller may change them until the result is disposed.</summary>
    public static IDisposable Change() => Acquire(FileShare.None);

    static IDisposable Acquire(FileShare share)
    {
        using var timeout = new CancellationTokenSource(Patience);
        while (true)
        {
            try
            {
                return new FileStream(LockFile, FileMode.OpenOrCreate, FileAccess.Read, share);
            }
            catch (IOException) when (!timeout.IsCancellationRequested)
            {
                Thread.Sleep(50); // .NET has no blocking file lock.
            }
        }
    }
}
