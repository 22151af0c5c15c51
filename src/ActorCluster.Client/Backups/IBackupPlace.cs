namespace ActorCluster.Client.Backups;

/// <summary>The storage location of one backup, such as a folder, a bucket, or any other store of named files.</summary>
public interface IBackupPlace
{
    /// <summary>Creates a file. The file exists and is complete once the stream has been disposed.</summary>
    ValueTask<Stream> CreateAsync(string name, CancellationToken ct);

    /// <summary>Opens a file for reading.</summary>
    /// <exception cref="FileNotFoundException">The file does not exist.</exception>
    ValueTask<Stream> OpenAsync(string name, CancellationToken ct);

    /// <summary>Returns whether a file exists.</summary>
    ValueTask<bool> ExistsAsync(string name, CancellationToken ct);
}
