using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>
/// Removes the data directory from this process's file watchers on Linux. To reload <c>appsettings.json</c>, .NET 10 watches every directory under
/// the content root, so each write to the node's log would wake the watcher's thread. .NET cannot exclude a directory, and replacing the watcher
/// would silence its other users, so this class removes the directory's inotify watches. The watchers treat that like a deleted directory.
/// </summary>
sealed partial class DataDirectoryWatches(IOptions<ActorClusterOptions> options, IServiceProvider services, ILogger<ClusterNode> logger)
    : IHostedService, IDisposable
{
    /// <summary>IN_DELETE_SELF, IN_ONLYDIR and IN_MASK_ADD. The call needs some event, and this one is harmless.</summary>
    const uint LookupMask = 0x400 | 0x0100_0000 | 0x2000_0000;

    /// <summary>A watcher that starts or restarts later watches the directory again, so the removal is repeated.</summary>
    static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    static readonly EnumerationOptions Subdirectories = new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };

    ITimer? _timer;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (!OperatingSystem.IsLinux() || WatchedDataDirectory() is not { } data) return Task.CompletedTask;
        Remove(data);
        _timer = NodeApi.TimeOf(services).CreateTimer(_ => Remove(data), null, Interval, Interval);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    public void Dispose() => _timer?.Dispose();

    /// <summary>Returns the data directory if it is under the content root and contains no configuration file that is reloaded.</summary>
    string? WatchedDataDirectory()
    {
        if (!options.Value.Storage || options.Value.IsInMemory) return null;
        if (services.GetService<IHostEnvironment>() is not { ContentRootPath: { Length: > 0 } root }) return null;
        var data = Path.GetFullPath(options.Value.DataDirectory);
        var reloaded = ((services.GetService<IConfiguration>() as IConfigurationRoot)?.Providers ?? [])
            .OfType<FileConfigurationProvider>()
            .Where(file => file.Source.ReloadOnChange)
            .Select(file => file.Source.FileProvider?.GetFileInfo(file.Source.Path ?? "").PhysicalPath)
            .OfType<string>()
            .ToList();
        return reloaded.Count > 0 && IsUnder(root, data) && !reloaded.Exists(file => IsUnder(data, file)) ? data : null;
    }

    static bool IsUnder(string directory, string path) =>
        Path.GetRelativePath(directory, path) is not ("." or "..") and var relative && !relative.StartsWith("../", StringComparison.Ordinal);

    void Remove(string data)
    {
        try
        {
            foreach (var descriptor in new DirectoryInfo("/proc/self/fd").GetFiles())
            {
                if (!IsInotify(descriptor)) continue;
                var inotify = int.Parse(descriptor.Name, CultureInfo.InvariantCulture);
                foreach (var directory in Directory.EnumerateDirectories(data, "*", Subdirectories).Prepend(data))
                {
                    // Adding a watch returns the existing one. Either call fails only if the directory or the watcher no longer exists.
                    var watch = AddWatch(inotify, directory, LookupMask);
                    if (watch >= 0) _ = RemoveWatch(inotify, watch);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotRemoved(data, e.Message);
        }
    }

    static bool IsInotify(FileInfo descriptor) => descriptor.LinkTarget == "anon_inode:inotify";

    [DllImport("libc", EntryPoint = "inotify_add_watch")]
    static extern int AddWatch(int inotify, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, uint mask);

    [DllImport("libc", EntryPoint = "inotify_rm_watch")]
    static extern int RemoveWatch(int inotify, int watch);

    [LoggerMessage(Level = LogLevel.Debug, Message = "The data directory {Directory} could not be removed from the file watchers: {Reason}")]
    partial void LogNotRemoved(string directory, string reason);
}
