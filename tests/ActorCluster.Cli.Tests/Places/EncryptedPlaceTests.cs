using ActorCluster.Client.Backups;

namespace ActorCluster.Cli.Tests.Places;

/// <summary>Tests single files of an encrypted location. <see cref="ArchivePlaceContractTests"/> covers what all locations have in common.</summary>
public sealed class EncryptedPlaceTests : IDisposable
{
    const int Chunk = FileCipher.ChunkBytes, Payload = FileCipher.PayloadBytes, Batch = FileCipher.BufferedChunks;
    const string Name = "data-1";

    readonly KeyedFolders _folders = new();
    readonly IArchivePlace _place;

    public EncryptedPlaceTests() => _place = _folders.Open("backup", "a");

    string Stored => _folders.PathOf($"backup/{Name}");

    public void Dispose() => _folders.Dispose();

    [Fact]
    public async Task Files_and_ranges_are_exact_at_the_boundaries_of_chunks()
    {
        foreach (var size in new[] { Payload, Batch * Payload, 600 * Payload }.SelectMany(size => new[] { size - 1, size, size + 1 }))
        {
            var content = await WriteAsync(_place, Name, size);

            Assert.True((await ReadAsync(_place, Name)).AsSpan().SequenceEqual(content));
            foreach (var offset in new[] { 0, 1, Payload - 2, size - 1 })
            {
                var range = new byte[size - offset];
                await _place.ReadAsync(Name, offset, range, Soon);
                Assert.True(content.AsSpan(offset).SequenceEqual(range));
                await Assert.ThrowsAsync<EndOfStreamException>(() => _place.ReadAsync(Name, offset + 1, range, Soon).AsTask());
            }
        }
    }

    [Fact]
    public async Task The_same_content_is_never_encrypted_alike()
    {
        await using (var file = await _place.CreateAsync(Name, Soon)) await file.WriteAsync(new byte[2 * Payload]);
        var first = await File.ReadAllBytesAsync(Stored);
        await using (var file = await _place.CreateAsync(Name, Soon)) await file.WriteAsync(new byte[2 * Payload]);

        var chunks = first.Concat(await File.ReadAllBytesAsync(Stored)).Chunk(Chunk);

        Assert.Equal(4, chunks.Select(chunk => Convert.ToHexString(chunk, 100, 32)).Distinct().Count());
    }

    [Fact]
    public async Task A_change_of_any_part_of_a_chunk_is_damage()
    {
        await WriteAsync(_place, Name, Payload + 1);
        var stored = await File.ReadAllBytesAsync(Stored);
        var positions = Enumerable.Range(0, ChunkHeader.Bytes + 3).Concat([Chunk / 2, Chunk - 1]);

        foreach (var position in positions.SelectMany(position => new[] { position, Chunk + position }))
        {
            var changed = stored.ToArray();
            changed[position] ^= 1;
            await AssertDamageAsync(changed, Payload + 1);
        }
    }

    [Fact]
    public async Task Truncated_reordered_spliced_renamed_and_unencrypted_files_are_damage()
    {
        const int Size = (Batch + 2) * Payload;
        await WriteAsync(_place, Name, Size);
        var earlier = await File.ReadAllBytesAsync(Stored);
        var content = await WriteAsync(_place, Name, Size);
        var stored = await File.ReadAllBytesAsync(Stored);
        await WriteAsync(_place, "data-2", Size);

        foreach (var length in new[] { 0, 1, Chunk, Batch * Chunk, (Batch + 1) * Chunk, stored.Length - 1 })
            await AssertDamageAsync(stored[..length], Size);
        await AssertDamageAsync([.. stored[Chunk..(2 * Chunk)], .. stored[..Chunk], .. stored[(2 * Chunk)..]], Size);
        await AssertDamageAsync([.. stored[..Chunk], .. earlier[Chunk..]], Size);
        await AssertDamageAsync(await File.ReadAllBytesAsync(_folders.PathOf("backup/data-2")), Size);
        await AssertDamageAsync(content, Size);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(Batch * Payload)]
    public async Task Appended_data_is_damage(int size)
    {
        await WriteAsync(_place, Name, size);
        await File.AppendAllTextAsync(Stored, "\n");

        await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(_place, Name));
    }

    [Fact]
    public async Task A_file_of_another_backup_with_the_same_key_is_damage()
    {
        foreach (var place in new[] { _folders.Open("backup", "a"), _folders.Open("other", "a") })
        {
            await place.TryCreateAsync(Archive.OwnerName, "{}"u8.ToArray(), Soon);
            await WriteAsync(place, Name, 1);
        }

        Assert.Single(await ReadAsync(_place, Name));
        await AssertDamageAsync(await File.ReadAllBytesAsync(_folders.PathOf($"other/{Name}")), 1);
    }

    [Fact]
    public async Task A_canceled_file_is_never_complete()
    {
        await Assert.ThrowsAsync<TimeoutException>(() => BackupFile.WriteAsync<int>(_place, Name, async file =>
        {
            await file.WriteAsync(new byte[(Batch + 1) * Payload]);
            throw new TimeoutException();
        }, Soon));

        await Assert.ThrowsAsync<EndOfStreamException>(() => ReadAsync(_place, Name));
    }

    [Fact]
    public async Task A_stream_passes_its_data_on_while_it_is_written()
    {
        await using var file = await _place.CreateAsync(Name, Soon);
        await file.WriteAsync(new byte[100 * Payload]);

        Assert.InRange(new FileInfo(Stored).Length, (100 - Batch) * Chunk, 100 * Chunk);
    }

    /// <summary>Another implementation wrote the file, following docs/internals/backups.md.</summary>
    [Fact]
    public async Task A_stored_file_of_format_4_is_read()
    {
        var place = new BackupFolder(Path.Combine(AppContext.BaseDirectory, "Places")).WithKey(_folders.KeyFile("a"));

        Assert.Equal("ActorCluster"u8.ToArray(), await ReadAsync(place, "format-4.bin"));
    }

    [Fact]
    public async Task A_rotation_replaces_every_file_that_does_not_expire()
    {
        await _place.TryCreateAsync(Archive.OwnerName, "{}"u8.ToArray(), Soon);
        var content = await WriteAsync(_place, "lasting", Payload + 1);
        await WriteAsync(_place, Name, 1);

        await ((EncryptedArchive)_folders.Open("backup", "ba")).RotateAsync(Soon);

        Assert.Equal(content, await ReadAsync(_folders.Open("backup", "b"), "lasting"));
        Assert.Single(await ReadAsync(_folders.Open("backup", "ba"), Name));
        await Assert.ThrowsAsync<BackupException>(() => ReadAsync(_folders.Open("backup", "b"), Name));
    }

    static async Task<byte[]> WriteAsync(IArchivePlace place, string name, int size)
    {
        var content = new byte[size];
        new Random(size).NextBytes(content);
        await using var file = await place.CreateAsync(name, Soon);
        await file.WriteAsync(content);
        return content;
    }

    static async Task<byte[]> ReadAsync(IArchivePlace place, string name)
    {
        using var content = new MemoryStream();
        await using var file = await place.OpenAsync(name, Soon);
        await file.CopyToAsync(content);
        return content.ToArray();
    }

    async Task AssertDamageAsync(byte[] stored, int size)
    {
        await File.WriteAllBytesAsync(Stored, stored);
        Assert.NotNull(Archive.DamageOf(Name, await Record.ExceptionAsync(() => ReadAsync(_place, Name))));
        Assert.NotNull(Archive.DamageOf(Name, await Record.ExceptionAsync(() => _place.ReadAsync(Name, 0, new byte[size], Soon).AsTask())));
    }
}
