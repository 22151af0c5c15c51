namespace ActorCluster.Client.Backups;

/// <inheritdoc cref="IArchivePlace.ReadAsync"/>
delegate ValueTask ReadRange(string name, long offset, Memory<byte> buffer, CancellationToken ct);

/// <summary>Replaces several small requests for one file by a single one.</summary>
static class ReadAhead
{
    /// <summary>Reads a range of a file, and returns a reader that serves that range from memory.</summary>
    public static async Task<ReadRange> LoadAsync(ReadRange read, string name, long offset, int length, CancellationToken ct)
    {
        var bytes = new byte[length];
        await read(name, offset, bytes, ct);
        return (file, at, buffer, token) =>
        {
            if (file != name || at < offset || at + buffer.Length > offset + length) return read(file, at, buffer, token);
            bytes.AsMemory((int)(at - offset), buffer.Length).CopyTo(buffer);
            return ValueTask.CompletedTask;
        };
    }
}
