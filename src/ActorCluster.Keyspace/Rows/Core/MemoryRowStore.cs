using System.Diagnostics.CodeAnalysis;
using ActorCluster.Keyspace.Space;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Rows;

/// <summary>An in-memory row store with constant-time views.</summary>
sealed class MemoryRowStore : IRowStore
{
    /// <summary>The approximate size of a row, excluding its bytes: two arrays, the value object and its tree slot.</summary>
    const int OverheadBytes = 104;

    readonly OrderedStore<byte[], ByteString, BytesOrder> _rows = new();
    readonly ReusedValues _reused = new();

    public long Bytes { get; private set; }

    int IRowStore.ResidentRows => _rows.Count;

    public bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value)
    {
        if (!_rows.TryGet(key, out value)) return false;
        _reused.Freeze(value);
        return true;
    }

    bool IRowStore.TryBorrow(byte[] key, [MaybeNullWhen(false)] out ByteString value) => _rows.TryGet(key, out value);

    void IRowStore.SetCopy(byte[] key, ReadOnlySpan<byte> value) => Set(key, _reused.Copy(value, _rows.TryGet(key, out var old) ? old : null));

    public void Set(byte[] key, ByteString value)
    {
        var existed = _rows.Set(key, value, out var previous);
        if (existed) _reused.Freeze(previous!);
        Bytes += existed ? value.Length - previous!.Length : OverheadBytes + key.Length + value.Length;
    }

    public void Remove(byte[] key)
    {
        if (!_rows.Remove(key, out var previous)) return;
        _reused.Freeze(previous);
        Bytes -= OverheadBytes + key.Length + previous.Length;
    }

    public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards = false) => _reused.Freeze(Read(_rows.Look(), from, to, backwards));

    public IRowView Capture()
    {
        _reused.FreezeAll();
        return new View(_rows.Capture());
    }

    public IRowLoad BeginLoad() => new Load();

    public void Dispose()
    {
    }

    /// <summary>Estimates the memory that the rows of a key range use.</summary>
    internal static long Estimate(OrderedStore<byte[], ByteString, BytesOrder>.View rows, byte[] from, byte[]? to) =>
        rows.EstimateSum(from, to, static (key, value) => OverheadBytes + key.Length + value.Length);

    static IEnumerable<Row> Read(OrderedStore<byte[], ByteString, BytesOrder>.View rows, byte[] from, byte[]? to, bool backwards)
    {
        var found = !backwards ? rows.From(from) : to is null ? rows.Downwards() : rows.Below(to);
        foreach (var (key, value) in found)
        {
            if (backwards ? BytesOrder.Compare(key, from) < 0 : to is not null && BytesOrder.Compare(key, to) >= 0) yield break;
            yield return new Row(key, value);
        }
    }

    sealed class Load : IRowLoad
    {
        readonly MemoryRowStore _store = new();

        long IRowLoad.ResidentBytes => _store.Bytes;

        public void Add(byte[] key, ByteString value) => _store.Set(key, value);

        public void AddFiles(string directory) => throw new NotSupportedException("an in-memory row store cannot load files");

        public IRowStore Complete() => _store;

        public void Dispose()
        {
        }
    }

    sealed class View(OrderedStore<byte[], ByteString, BytesOrder>.View rows) : IRowView
    {
        public bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value) => rows.TryGet(key, out value);

        public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards = false) => MemoryRowStore.Read(rows, from, to, backwards);

        bool IRowView.HasAny(byte[] from, byte[] to) => rows.HasAny(from, to);

        Footprint IRowView.Estimate(byte[] from, byte[]? to) => new(MemoryRowStore.Estimate(rows, from, to), Disk: 0);

        public void Dispose()
        {
        }
    }
}
