using System.Collections.Concurrent;
using ActorCluster.Client.Backups;

namespace ActorCluster.Testing.Backups;

/// <summary>A backup location in memory. Its operations complete synchronously, so a simulation can use it.</summary>
sealed class MemoryPlace : IArchivePlace
{
    public ConcurrentDictionary<string, byte[]> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets or sets whether a write fails. It is called before and after the write takes effect.</summary>
    public Func<bool> Fails { get; set; } = static () => false;

    /// <summary>Gets or sets what a file holds, given what was written to it.</summary>
    public Func<string, byte[], byte[]> Stores { get; set; } = static (_, content) => content;

    /// <summary>Gets or sets what each read awaits. It receives the file's name.</summary>
    public Func<string, Task> BeforeRead { get; set; } = static _ => Task.CompletedTask;

    public long Bytes => Files.Values.Sum(file => (long)file.Length);

    public long ReadBytes { get; set; }

    public ValueTask<Stream> CreateAsync(string name, CancellationToken ct) => new(new Upload(content => Add(name, content)));

    public ValueTask<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct) => new(Add(name, content.ToArray()));

    public ValueTask<bool> ExistsAsync(string name, CancellationToken ct) => new(Files.ContainsKey(name));

    public async ValueTask<Stream> OpenAsync(string name, CancellationToken ct)
    {
        await BeforeRead(name);
        return new MemoryStream(Files.GetValueOrDefault(name) ?? throw new FileNotFoundException(name));
    }

    public async ValueTask ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken ct)
    {
        await using var file = await OpenAsync(name, ct);
        file.Position = offset;
        await file.ReadExactlyAsync(buffer, ct);
        ReadBytes += buffer.Length;
    }

    public IAsyncEnumerable<string> ListAsync(string prefix, CancellationToken ct) =>
        Files.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).ToAsyncEnumerable();

    public ValueTask DeleteAsync(string name, CancellationToken ct)
    {
        Files.TryRemove(name, out _);
        return ValueTask.CompletedTask;
    }

    bool Add(string name, byte[] content)
    {
        if (Fails()) throw new BackupException("the location is full");
        var isNew = Files.TryAdd(name, Stores(name, content));
        return Fails() ? throw new BackupException("the response was lost") : isNew;
    }

    sealed class Upload(Action<byte[]> complete) : MemoryStream
    {
        protected override void Dispose(bool disposing)
        {
            if (CanWrite) complete(ToArray());
            base.Dispose(disposing);
        }
    }
}
