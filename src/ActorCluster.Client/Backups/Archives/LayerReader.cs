using System.Runtime.CompilerServices;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>Reads the records of one layer, fetching and verifying only the blocks that a key prefix needs. It has one caller at a time.</summary>
sealed class LayerReader(ReadRange read, ArchiveLayer layer)
{
    /// <summary>The size up to which one request reads ahead.</summary>
    public const int RequestBytes = 1024 * 1024;

    const int CachedBytes = 512 * 1024;

    /// <summary>The size up to which the request for the index also reads all blocks.</summary>
    const int SmallLayerBytes = 32 * 1024;

    static readonly Comparer<ArchiveRecord> ByKey = Comparer<ArchiveRecord>.Create(static (a, b) => ArchiveRecord.KeyOrder.Compare(a.Key, b.Key));

    readonly List<(int Block, int Bytes, List<ArchiveRecord> Records)> _cache = [];
    ReadRange _read = read;
    Block[]? _blocks;
    byte[][] _firstKeys = [];

    /// <summary>Returns whether an exception of this class shows that the file is missing or corrupt.</summary>
    public static bool IsDamage(BackupException error) => Archive.DamageOf("", error.InnerException) is not null;

    /// <exception cref="BackupException">The file is missing or corrupt.</exception>
    public async IAsyncEnumerable<ArchiveRecord> ReadAsync(byte[] prefix, bool isWholeKey, [EnumeratorCancellation] CancellationToken ct)
    {
        var blocks = _blocks ??= await GuardAsync(ReadIndexAsync(ct));
        var found = Array.BinarySearch(_firstKeys, prefix, ArchiveRecord.KeyOrder);
        var first = found >= 0 ? found : Math.Max(0, ~found - 1);
        var end = found >= 0 ? found : ~found;
        while (end < blocks.Length && Matches(_firstKeys[end])) end++;

        var window = new Window();
        for (var block = first; block < end; block++)
        {
            var records = _cache.Find(cached => cached.Block == block).Records ?? await GuardAsync(ReadBlockAsync(block, end, window, ct));
            var at = records.BinarySearch(new ArchiveRecord(prefix, null), ByKey);
            for (at = at >= 0 ? at : ~at; at < records.Count && Matches(records[at].Key); at++) yield return records[at];
        }

        bool Matches(byte[] key) => key.AsSpan().StartsWith(prefix) && (!isWholeKey || key.Length == prefix.Length);
    }

    /// <summary>Verifies the checksums of all blocks, without decompressing them.</summary>
    /// <exception cref="BackupException">The file is missing or corrupt.</exception>
    public async Task VerifyAsync(CancellationToken ct)
    {
        var blocks = _blocks ??= await GuardAsync(ReadIndexAsync(ct));
        var window = new Window();
        for (var block = 0; block < blocks.Length; block++) await GuardAsync(VerifyBlockAsync(block, window, ct));
    }

    async Task<bool> VerifyBlockAsync(int number, Window window, CancellationToken ct)
    {
        ArchiveBlocks.Verify((await FetchAsync(number, _blocks!.Length, window, ct)).Span, _blocks[number].Handle.Checksum);
        return true;
    }

    async Task<Block[]> ReadIndexAsync(CancellationToken ct)
    {
        // The point is untrusted input.
        var indexAt = layer.Length - BlockHandle.Bytes - layer.IndexLength;
        if (Path.GetFileName(layer.File) != layer.File || layer.Offset < 0 || indexAt < 0 || layer.IndexLength is <= 0 or > ArchiveBlocks.MaxBytes)
            throw new InvalidDataException("the point names an invalid location");
        if (layer.Length <= SmallLayerBytes) _read = await ReadAhead.LoadAsync(_read, layer.File, layer.Offset, (int)layer.Length, ct);
        var bytes = new byte[layer.IndexLength];
        await _read(layer.File, layer.Offset + indexAt, bytes, ct);
        var entries = ArchiveBlocks.Parse(ArchiveBlocks.Decompress(bytes, layer.IndexChecksum));
        var blocks = new Block[entries.Count];
        for (var i = 0; i < blocks.Length; i++)
            blocks[i] = new Block(i == 0 ? layer.Offset : blocks[i - 1].End, BlockHandle.AtEndOf(entries[i].Value is { } value ? value.Span : []));
        _firstKeys = [.. entries.Select(entry => entry.Key)];
        return blocks;
    }

    async Task<ReadOnlyMemory<byte>> FetchAsync(int number, int end, Window window, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var block = _blocks![number];
        if (block.End > window.Offset + window.Length)
        {
            window.Offset = block.Offset;
            window.Length = (int)Math.Max(block.Handle.Length, Math.Min(RequestBytes, _blocks[end - 1].End - block.Offset));
            if (window.Bytes.Length < window.Length) window.Bytes = new byte[window.Length];
            await _read(layer.File, window.Offset, window.Bytes.AsMemory(0, window.Length), ct);
        }

        return window.Bytes.AsMemory((int)(block.Offset - window.Offset), block.Handle.Length);
    }

    async Task<List<ArchiveRecord>> ReadBlockAsync(int number, int end, Window window, CancellationToken ct)
    {
        var content = ArchiveBlocks.Decompress((await FetchAsync(number, end, window, ct)).Span, _blocks![number].Handle.Checksum);
        while (_cache.Sum(cached => cached.Bytes) > CachedBytes) _cache.RemoveAt(0);
        _cache.Add((number, content.Length, ArchiveBlocks.Parse(content)));
        return _cache[^1].Records;
    }

    async Task<T> GuardAsync<T>(Task<T> reading)
    {
        try
        {
            return await reading;
        }
        catch (Exception e) when (Archive.DamageOf(layer.File, e) is { } damage)
        {
            throw new BackupException(damage, e);
        }
    }

    readonly record struct Block(long Offset, BlockHandle Handle)
    {
        public long End => Offset + Handle.Length;
    }

    /// <summary>The bytes that one enumeration has read ahead.</summary>
    sealed class Window
    {
        public long Offset { get; set; }

        public int Length { get; set; }

        public byte[] Bytes { get; set; } = [];
    }
}
