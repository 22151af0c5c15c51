using System.Diagnostics.CodeAnalysis;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Space;
using Google.Protobuf;

namespace ActorCluster.DiskStore;

/// <summary>A point-in-time view of the rows. It keeps its files open until it is disposed or garbage-collected.</summary>
class LayeredView : IRowView
{
    readonly RowLayers _layers;
    bool _holdsFiles;

    public LayeredView(RowLayers layers)
    {
        _layers = layers;
        layers.Files?.DangerousAddRef(ref _holdsFiles);
    }

    ~LayeredView() => LetGo();

    protected RowLayers Layers => _layers;

    public bool TryGet(byte[] key, [MaybeNullWhen(false)] out ByteString value)
    {
        var found = _layers.TryGet(key, out value);
        GC.KeepAlive(this);
        return found;
    }

    public IEnumerable<Row> Read(byte[] from, byte[]? to, bool backwards = false)
    {
        foreach (var row in _layers.Read(from, to, backwards)) yield return row;
        GC.KeepAlive(this);
    }

    public bool HasAny(byte[] from, byte[] to) =>
        _layers is { Files: null, InMemory: [var only] } ? only.Written.HasAny(from, to) : Read(from, to).Any();

    public Footprint Estimate(byte[] from, byte[]? to)
    {
        var memory = _layers.InMemory.Sum(layer => MemoryRowStore.Estimate(layer.Written, from, to));
        var disk = _layers.Files?.Estimate(from, to) ?? 0;
        GC.KeepAlive(this);
        return new Footprint(memory, disk);
    }

    public void Dispose()
    {
        LetGo();
        GC.SuppressFinalize(this);
    }

    void LetGo()
    {
        if (!_holdsFiles) return;
        _holdsFiles = false;
        _layers.Files!.DangerousRelease();
    }
}
