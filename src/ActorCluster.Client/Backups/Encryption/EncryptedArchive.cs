using System.Buffers;
using System.Collections.Concurrent;

namespace ActorCluster.Client.Backups;

/// <summary>Encrypts the files of a location that can hold a continuous backup, and finds those that a rotation of the key must replace.</summary>
sealed class EncryptedArchive(IArchivePlace place, BackupKeys keys) : EncryptedPlace(place, keys), IArchivePlace
{
    /// <summary>The chunks of one request. They cover the range that the reader of a layer reads ahead.</summary>
    const int RequestChunks = 512;

    const int HeadersAtOnce = 16;

    /// <summary>The files that retention deletes, and whose successors get the current key.</summary>
    static readonly string[] ExpiringPrefixes = [Archive.PointPrefix, Archive.DataPrefix, ArchivePin.Prefix, ArchivedErasures.Prefix];

    readonly IArchivePlace _inner = place;

    public async ValueTask<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct) =>
        await _inner.TryCreateAsync(name, await EncryptAsync(name, content, ct), ct);

    public async ValueTask ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken ct)
    {
        await LoadBackupIdAsync(ct);
        while (!buffer.IsEmpty)
        {
            var (first, skipped) = Math.DivRem(offset, FileCipher.PayloadBytes);
            var bytes = (int)Math.Min(RequestChunks, ((skipped + buffer.Length - 1) / FileCipher.PayloadBytes) + 1) * FileCipher.ChunkBytes;
            var chunks = ArrayPool<byte>.Shared.Rent(bytes);
            await _inner.ReadAsync(name, first * FileCipher.ChunkBytes, chunks.AsMemory(0, bytes), ct);
            var count = Decrypt(name, chunks.AsSpan(0, bytes), first, (int)skipped, buffer.Span);

            // After a failure, an abandoned request may still write to the array, so it is left to the garbage collector.
            ArrayPool<byte>.Shared.Return(chunks);
            offset += count;
            buffer = buffer[count..];
        }
    }

    public IAsyncEnumerable<string> ListAsync(string prefix, CancellationToken ct) => _inner.ListAsync(prefix, ct);

    public ValueTask DeleteAsync(string name, CancellationToken ct) => _inner.DeleteAsync(name, ct);

    /// <summary>Returns those of some files that have another key than the current one. Damaged files are left to the verification.</summary>
    public async Task<HashSet<string>> FindOldKeysAsync(IEnumerable<string> names, CancellationToken ct)
    {
        var found = new ConcurrentBag<string>();
        await Lanes.ForEachAsync(names.Distinct(StringComparer.Ordinal), HeadersAtOnce, async name =>
        {
            if (await HasOldKeyAsync(name, ct)) found.Add(name);
        });
        return [.. found];
    }

    /// <summary>Encrypts the small files that never expire with the current key. It must not run concurrently with retention.</summary>
    public async Task RotateAsync(CancellationToken ct)
    {
        if (!Keys.HasOldKeys) return;
        var lasting = await ListAsync("", ct).Where(IsLasting).ToListAsync(ct);
        foreach (var name in await FindOldKeysAsync(lasting, ct))
        {
            using var content = new MemoryStream();
            await using (var file = await OpenAsync(name, ct)) await file.CopyToAsync(content, ct);
            var encrypted = await EncryptAsync(name, content.ToArray(), ct);

            // Cloud storage replaces an object atomically.
            if (_inner is BackupFolder folder) await folder.ReplaceAsync(name, encrypted, ct);
            else await using (var file = await _inner.CreateAsync(name, ct)) await file.WriteAsync(encrypted, ct);
        }
    }

    static bool IsLasting(string name) => name != BackupFolder.LockName && !name.EndsWith(BackupFolder.TemporarySuffix, StringComparison.Ordinal)
        && !Array.Exists(ExpiringPrefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    async Task<bool> HasOldKeyAsync(string name, CancellationToken ct)
    {
        var header = new byte[ChunkHeader.Bytes];
        try
        {
            await _inner.ReadAsync(name, 0, header, ct);
            return ChunkHeader.IsAtStartOf(header) && ChunkHeader.KeyIdOf(header) != Keys.CurrentId;
        }
        catch (Exception e) when (Archive.DamageOf(name, e) is not null)
        {
            return false;
        }
    }

    async Task<byte[]> EncryptAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct)
    {
        await LoadBackupIdAsync(ct);
        var encrypted = new MemoryStream();
        await using (var file = new EncryptingStream(encrypted, NewCipher(name), ct)) await file.WriteAsync(content, ct);
        return encrypted.ToArray();
    }

    /// <summary>Copies the payload of consecutive chunks into a buffer, except for the first bytes, and returns the number of copied bytes.</summary>
    int Decrypt(string name, Span<byte> chunks, long first, int skipped, Span<byte> buffer)
    {
        using var cipher = CipherOf(name, chunks);
        var copied = 0;
        for (var i = 0; i * FileCipher.ChunkBytes < chunks.Length; i++, skipped = 0)
        {
            var payload = cipher.Decrypt(chunks.Slice(i * FileCipher.ChunkBytes, FileCipher.ChunkBytes), first + i, out _);
            var count = Math.Min(buffer.Length - copied, FileCipher.PayloadBytes - skipped);
            if (skipped + count > payload.Length) throw new EndOfStreamException($"{name} in {this} ends before the requested range");
            payload.Slice(skipped, count).CopyTo(buffer[copied..]);
            copied += count;
        }

        Accept(name, ChunkHeader.BackupIdOf(chunks));
        return copied;
    }
}
