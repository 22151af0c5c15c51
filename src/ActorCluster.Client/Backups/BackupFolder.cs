using ActorCluster.Files;

namespace ActorCluster.Client.Backups;

/// <summary>A backup location in a local folder. Its files get no rights for users other than the owner and the group.</summary>
public sealed class BackupFolder(string path) : IArchivePlace
{
    internal const string LockName = "lock";
    internal const string TemporarySuffix = ".tmp";

    static readonly string[] Prefixes =
        [Archive.OwnerName, Archive.PointPrefix, Archive.DataPrefix, ArchivePin.Prefix, BackupClient.ManifestName, "partition-"];

    bool _isRestricted;

    /// <summary>Creates a file, and the folder if necessary. Disposing the stream makes the file durable, or throws.</summary>
    public ValueTask<Stream> CreateAsync(string name, CancellationToken ct)
    {
        CreateFolder(new DirectoryInfo(path));
        if (!Interlocked.Exchange(ref _isRestricted, true)) PrivateFiles.RestrictExisting(path, IsOfBackup);
        return ValueTask.FromResult<Stream>(new SyncedFile(PrivateFiles.CreateFile(Path.Combine(path, name))));
    }

    /// <summary>Opens a file in the folder for reading.</summary>
    public ValueTask<Stream> OpenAsync(string name, CancellationToken ct) => ValueTask.FromResult<Stream>(File.OpenRead(Path.Combine(path, name)));

    /// <summary>Returns whether a file exists in the folder.</summary>
    public ValueTask<bool> ExistsAsync(string name, CancellationToken ct) => ValueTask.FromResult(File.Exists(Path.Combine(path, name)));

    /// <summary>Writes a temporary file, and renames it unless the name is taken.</summary>
    public async ValueTask<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct)
    {
        var temporary = TemporaryNameOf(name);
        try
        {
            await using (var file = await CreateAsync(temporary, ct)) await file.WriteAsync(content, ct);
            // On Unix, File.Move checks the destination and renames in two steps.
            var lockFile = PrivateFiles.CreateFile(Path.Combine(path, LockName));
            await using var exclusive = new FileStream(lockFile, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
            if (await ExistsAsync(name, ct)) return false;
            File.Move(Path.Combine(path, temporary), Path.Combine(path, name));
            FileSync.SyncDirectory(path);
            return true;
        }
        finally
        {
            await DeleteAsync(temporary, CancellationToken.None);
        }
    }

    /// <summary>Reads a range of a file in the folder.</summary>
    public async ValueTask ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken ct)
    {
        await using var file = await OpenAsync(name, ct);
        file.Position = offset;
        await file.ReadExactlyAsync(buffer, ct);
    }

    /// <summary>Lists files in the folder. A folder that does not exist has none.</summary>
    public IAsyncEnumerable<string> ListAsync(string prefix, CancellationToken ct) =>
        (Directory.Exists(path) ? Directory.EnumerateFiles(path, prefix + "*") : []).Select(file => Path.GetFileName(file)).ToAsyncEnumerable();

    /// <summary>Deletes a file in the folder if it exists.</summary>
    public async ValueTask DeleteAsync(string name, CancellationToken ct)
    {
        if (await ExistsAsync(name, ct)) File.Delete(Path.Combine(path, name));
    }

    /// <inheritdoc/>
    public override string ToString() => path;

    /// <summary>Replaces a small file atomically and durably.</summary>
    internal async Task ReplaceAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct)
    {
        var temporary = TemporaryNameOf(name);
        try
        {
            await using (var file = await CreateAsync(temporary, ct)) await file.WriteAsync(content, ct);
            File.Move(Path.Combine(path, temporary), Path.Combine(path, name), overwrite: true);
            FileSync.SyncDirectory(path);
        }
        finally
        {
            await DeleteAsync(temporary, CancellationToken.None);
        }
    }

    static string TemporaryNameOf(string name) => $"{name}.{Guid.NewGuid():N}{TemporarySuffix}";

    static bool IsOfBackup(string name) => name == LockName || Array.Exists(Prefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    static void CreateFolder(DirectoryInfo folder)
    {
        if (folder.Exists || folder.Parent is not { } parent) return;
        CreateFolder(parent);
        PrivateFiles.CreateDirectory(folder.FullName);
        FileSync.TrySyncDirectory(parent.FullName);
    }

    /// <summary>A file stream that syncs its data and its name when it is disposed, because a later file may refer to it.</summary>
    sealed class SyncedFile(string path) : FileStream(path, FileMode.Create, FileAccess.Write, FileShare.None)
    {
        protected override void Dispose(bool disposing)
        {
            try
            {
                if (!disposing || !CanWrite) return;
                FileSync.SyncData(this);
                FileSync.TrySyncDirectory(Path.GetDirectoryName(Name)!);
            }
            finally
            {
                base.Dispose(disposing);
            }
        }

        public override ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
