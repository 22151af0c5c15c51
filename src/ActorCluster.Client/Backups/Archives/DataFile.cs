using System.Runtime.CompilerServices;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>Writes layers, one after another, into a new file of an archive.</summary>
sealed class DataFile(string name, Stream stream, Action? progress)
{
    long _length;

    public string Name => name;

    /// <summary>Creates a file for a point, and returns once it is durable. A file that is not completed is deleted if possible.</summary>
    /// <param name="place">The archive.</param>
    /// <param name="point">The number of the first point that can refer to the file.</param>
    /// <param name="progress">Is called after each write.</param>
    /// <param name="write">Appends the layers.</param>
    /// <param name="ct">Cancels the operation.</param>
    public static async Task<T> WriteAsync<T>(IArchivePlace place, ulong point, Action? progress, Func<DataFile, Task<T>> write, CancellationToken ct)
    {
        var name = $"{Archive.NameOf(Archive.DataPrefix, point)}-{Guid.NewGuid():N}";
        try
        {
            return await BackupFile.WriteAsync(place, name, stream => write(new DataFile(name, stream, progress)), ct);
        }
        catch (Exception) when (!ct.IsCancellationRequested)
        {
            // The first error is the informative one. Retention removes a file that cannot be deleted now.
            await place.DeleteAsync(name, ct).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>Appends a layer that is already encoded.</summary>
    public async Task<ArchiveLayer> AppendAsync(IAsyncEnumerable<ReadOnlyMemory<byte>> pieces, CancellationToken ct)
    {
        var offset = _length;
        byte[] tail = [];
        await foreach (var piece in pieces.WithCancellation(ct))
        {
            await stream.WriteAsync(piece, ct);
            _length += piece.Length;
            tail = piece.Length >= BlockHandle.Bytes ? piece[^BlockHandle.Bytes..].ToArray() : [.. tail, .. piece.Span];
            progress?.Invoke();
        }

        var (indexLength, checksum) = BlockHandle.AtEndOf(tail);
        return new ArchiveLayer { File = name, Offset = offset, Length = _length - offset, IndexLength = indexLength, IndexChecksum = checksum };
    }

    /// <summary>Appends sorted records as a layer.</summary>
    public Task<ArchiveLayer> AppendAsync(IAsyncEnumerable<ArchiveRecord> records, CancellationToken ct) => AppendAsync(EncodeAsync(records, ct), ct);

    static async IAsyncEnumerable<ReadOnlyMemory<byte>> EncodeAsync(
        IAsyncEnumerable<ArchiveRecord> records, [EnumeratorCancellation] CancellationToken ct)
    {
        var encoder = new LayerEncoder();
        await foreach (var record in records.WithCancellation(ct))
            if (encoder.Add(record) is { Length: > 0 } block) yield return block;
        yield return encoder.Complete();
    }
}
