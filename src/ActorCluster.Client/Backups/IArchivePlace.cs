namespace ActorCluster.Client.Backups;

/// <summary>
/// A storage location that can hold a continuous backup. File names have no folders, and a file never changes once it is complete. Implementations
/// must be thread-safe, and <see cref="object.ToString"/> must return the location without secrets.
/// </summary>
public interface IArchivePlace : IBackupPlace
{
    /// <summary>Creates a small file atomically and durably, unless it exists. Of several concurrent callers, at most one succeeds.</summary>
    /// <returns>False if the file already exists.</returns>
    ValueTask<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct);

    /// <summary>Fills a non-empty buffer with the bytes of a file that begin at an offset.</summary>
    /// <exception cref="FileNotFoundException">The file does not exist.</exception>
    /// <exception cref="EndOfStreamException">The file is too short.</exception>
    ValueTask ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken ct);

    /// <summary>Returns the names that begin with a prefix, in any order. The caller may delete returned files during the enumeration.</summary>
    IAsyncEnumerable<string> ListAsync(string prefix, CancellationToken ct);

    /// <summary>Deletes a file if it exists.</summary>
    ValueTask DeleteAsync(string name, CancellationToken ct);
}
