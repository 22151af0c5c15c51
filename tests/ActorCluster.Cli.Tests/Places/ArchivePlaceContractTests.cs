using ActorCluster.Client.Backups;

namespace ActorCluster.Cli.Tests.Places;

/// <summary>The contract of <see cref="IArchivePlace"/>, for a folder and for each running cloud server, also with encryption.</summary>
public sealed class ArchivePlaceContractTests : IAsyncLifetime
{
    const int MiB = 1024 * 1024;
    const string Encrypted = "encrypted ";

    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
    readonly BackupKeys _keys = BackupKeys.CreateTemporary();
    CloudServer? _server;

    public static TheoryData<string> PlainKinds => new(CloudServer.Running.Prepend("folder"));

    public static TheoryData<string> Kinds => new(CloudServer.Running.Prepend("folder").SelectMany(kind => new[] { kind, Encrypted + kind }));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_server is not null) await _server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Files_of_any_size_are_read_as_they_were_written(string kind)
    {
        var place = Open(kind);
        // These sizes are at the boundaries of the ranges of a download and of the parts of an upload.
        foreach (var size in new[] { 0, 1, 64 * 1024, 8 * MiB, 16 * MiB, (16 * MiB) + 1 })
        {
            var (name, content) = ($"data-{size}", RandomBytes(size));
            await WriteAsync(place, name, content);

            Assert.True(await place.ExistsAsync(name, Soon));
            var read = await ReadAsync(place, name);
            Assert.True(content.AsSpan().SequenceEqual(read), $"{name} differs, and has {read.Length} bytes");
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Streams_also_work_synchronously(string kind)
    {
        var (place, content) = (Open(kind), RandomBytes(100_000));
        using (var file = await place.CreateAsync("data", Soon)) file.Write(content);

        using var copy = new MemoryStream();
        using (var file = await place.OpenAsync("data", Soon)) file.CopyTo(copy);
        Assert.Equal(content, copy.ToArray());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_range_is_read_exactly_or_fails(string kind)
    {
        var (place, content, buffer) = (Open(kind), RandomBytes(1000), new byte[100]);
        await WriteAsync(place, "data", content);

        foreach (var offset in new[] { 0, 333, 900 })
        {
            await place.ReadAsync("data", offset, buffer, Soon);
            Assert.Equal(content[offset..(offset + 100)], buffer);
        }

        foreach (var offset in new[] { 901, 1000, 5000 })
            await Assert.ThrowsAsync<EndOfStreamException>(() => place.ReadAsync("data", offset, buffer, Soon).AsTask());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_deleted_file_is_missing_and_can_be_deleted_again(string kind)
    {
        var place = Open(kind);
        await WriteAsync(place, "data", [1]);

        await place.DeleteAsync("data", Soon);
        await place.DeleteAsync("data", Soon);

        Assert.False(await place.ExistsAsync("data", Soon));
        await Assert.ThrowsAsync<FileNotFoundException>(() => place.OpenAsync("data", Soon).AsTask());
        await Assert.ThrowsAsync<FileNotFoundException>(() => place.ReadAsync("data", 0, new byte[1], Soon).AsTask());
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_existing_file_is_not_created_again_even_with_the_same_content(string kind)
    {
        var place = Open(kind);

        Assert.True(await place.TryCreateAsync("point", new byte[] { 1 }, Soon));
        Assert.False(await place.TryCreateAsync("point", new byte[] { 1 }, Soon));
        Assert.False(await Open(kind).TryCreateAsync("point", new byte[] { 2 }, Soon));

        Assert.Equal([1], await ReadAsync(place, "point"));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task One_of_several_concurrent_writers_creates_a_file(string kind)
    {
        var writers = Enumerable.Range(0, 6).Select(_ => Open(kind)).ToArray();
        for (var round = 0; round < 10; round++)
        {
            var name = $"point-{round}";
            var created = await Task.WhenAll(writers.Select((place, i) => Task.Run(() => TryCreateAsync(place, name, (byte)i))));

            var winner = Assert.Single(created.Index(), result => result.Item).Index;
            Assert.Equal([(byte)winner], await ReadAsync(writers[0], name));
        }

        async Task<bool> TryCreateAsync(IArchivePlace place, string name, byte content)
        {
            try
            {
                return await place.TryCreateAsync(name, new[] { content }, Soon);
            }
            catch (IOException) when (kind.EndsWith("folder", StringComparison.Ordinal))
            {
                return false; // Another writer holds the folder's lock.
            }
        }
    }

    [Theory]
    [MemberData(nameof(PlainKinds))]
    public async Task A_rotation_replaces_the_owner_of_an_archive(string kind)
    {
        using var folders = new KeyedFolders();
        var place = Open(kind);
        await place.WithKey(folders.KeyFile("a")).TryCreateAsync(Archive.OwnerName, new byte[] { 1 }, Soon);

        await ((EncryptedArchive)place.WithKey(folders.KeyFile("ba"))).RotateAsync(Soon);

        Assert.Equal([1], await ReadAsync(place.WithKey(folders.KeyFile("b")), Archive.OwnerName));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_list_of_several_pages_has_each_match_once_while_files_are_deleted(string kind)
    {
        var place = Open(kind, "a b+ü");
        Assert.Empty(await place.ListAsync("", Soon).ToListAsync());
        var names = Enumerable.Range(0, kind is "s3" or "azure" ? 1010 : 10).Select(i => $"point-{i:D4}").ToArray();
        await Parallel.ForEachAsync(names, async (name, _) => await WriteAsync(place, name, [1]));
        await WriteAsync(place, "data", [1]);
        await WriteAsync(Open(kind, "a b+ü/point-nested"), "point-1", [1]);
        await WriteAsync(Open(kind, "a b+ü2"), "point-2", [1]);

        var listed = new List<string>();
        await foreach (var name in place.ListAsync("point-", Soon))
        {
            listed.Add(name);
            await place.DeleteAsync(name, Soon);
        }

        Assert.Equal(names, listed.Order(StringComparer.Ordinal));
        Assert.Equal(["data"], await place.ListAsync("", Soon).ToListAsync());
    }

    IArchivePlace Open(string kind, string subfolder = "")
    {
        if (kind.StartsWith(Encrypted, StringComparison.Ordinal)) return new EncryptedArchive(Open(kind[Encrypted.Length..], subfolder), _keys);
        return kind == "folder" ? new BackupFolder(Path.Combine(_folder, subfolder)) : (_server ??= CloudServer.Connect(kind)).Open(subfolder);
    }

    static byte[] RandomBytes(int count)
    {
        var bytes = new byte[count];
        new Random(count).NextBytes(bytes);
        return bytes;
    }

    static async Task WriteAsync(IArchivePlace place, string name, byte[] content)
    {
        await using var file = await place.CreateAsync(name, Soon);
        foreach (var piece in content.Chunk(1_000_000)) await file.WriteAsync(piece);
    }

    static async Task<byte[]> ReadAsync(IArchivePlace place, string name)
    {
        using var content = new MemoryStream();
        await using var file = await place.OpenAsync(name, Soon);
        await file.CopyToAsync(content);
        return content.ToArray();
    }
}
