using ActorCluster.Calls.Transfer;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Applies one step of the import of a grain's collections. Until the last step, they have reserved names that no turn can open. They are ordinary
/// collections otherwise, so snapshots, splits, merges and backups carry them, and deleting the grain removes them.
/// </summary>
sealed class StagedCollections
{
    readonly IRowStore _rows;
    readonly CollectionStore _store;
    readonly string _grain, _ownPrefix;
    readonly byte[] _owner;
    readonly SortedDictionary<string, CollectionInfo> _infos = new(StringComparer.Ordinal);
    readonly List<Row> _own = [], _foreign = [];

    /// <summary>No activation has term 0, and a version occurs only once, so the prefixes that derive from this epoch were never used.</summary>
    readonly Epoch _epoch;

    /// <param name="rows">The partition's rows.</param>
    /// <param name="store">The partition's collections.</param>
    /// <param name="grain">The grain's key.</param>
    /// <param name="staging">The ID of the import, or 0 if it has only one step.</param>
    /// <param name="version">The version of the command that is being applied.</param>
    public StagedCollections(IRowStore rows, CollectionStore store, string grain, ulong staging, ulong version)
    {
        (_rows, _store, _grain, _owner, _epoch) = (rows, store, grain, CollectionKeys.PrefixOf(grain), new Epoch(0, 0, version));
        _ownPrefix = $"{CollectionShapes.StagedPrefix}{staging:x16}/";
        if (staging == 0) return;
        var (all, own) = (RowOf(CollectionShapes.StagedPrefix), RowOf(_ownPrefix));
        foreach (var row in rows.Read(all, CollectionKeys.EndOf(all))) (row.Key.AsSpan().StartsWith(own) ? _own : _foreign).Add(row);
        foreach (var row in _own) _infos[OrderedText.Read(row.Key.AsSpan(own.Length))] = CollectionInfo.Parser.ParseFrom(row.Value);
    }

    /// <summary>Returns why a step does not fit the earlier ones, or null.</summary>
    public string? Check(TransferGrain step)
    {
        if (_infos.Values.Sum(info => info.Count) != step.StagedItems)
            return "the grain was deleted, or another import wrote it, while its collections were being imported; import it again";
        if (_infos.Count + step.Collections.Count(collection => !_infos.ContainsKey(collection.Name)) > GrainLimits.CollectionsPerGrain)
            return $"a grain can have at most {GrainLimits.CollectionsPerGrain} collections";
        foreach (var collection in step.Collections)
        {
            if (!_infos.TryGetValue(collection.Name, out var info)) continue;
            if (info.Shape != CollectionShapes.ShapeOf(collection)) return $"collection '{collection.Name}' is a {info.Shape} in an earlier part";
            if (collection.Items.Any(item => item.HasKeyBytes && _rows.TryGet([.. _owner, .. info.Prefix.Span, .. item.KeyBytes.Span], out _)))
                return $"collection '{collection.Name}' has a key that is also in an earlier part";
        }

        return null;
    }

    /// <summary>Adds items, and removes those that an earlier import of the grain left behind.</summary>
    public void Stage(TransferGrain step)
    {
        Drop(_foreign);
        AddItems(step);
        foreach (var collection in step.Collections) WriteInfo(_ownPrefix + collection.Name, _infos[collection.Name]);
    }

    /// <summary>Adds the last items, and replaces all collections of the grain with the staged ones.</summary>
    public void Commit(TransferGrain step)
    {
        foreach (var row in _own) _rows.Remove(row.Key);
        _store.Delete(_grain);
        AddItems(step);
        if (_infos.Count == 0) return;
        foreach (var (name, info) in _infos) WriteInfo(name, info);
        var header = new CollectionsHeader { Epoch = _epoch.ToMessage(), Sequence = 1, Collections = (uint)_infos.Count };
        _rows.Set(CollectionKeys.Stored(_owner, CollectionKeys.Header), header.ToByteString());
    }

    public void Discard() => Drop(_own);

    void AddItems(TransferGrain step)
    {
        foreach (var collection in step.Collections)
        {
            if (!_infos.TryGetValue(collection.Name, out var info))
            {
                info = new() { Prefix = CollectionKeys.ItemsOf(_epoch, (ulong)_infos.Count), Shape = CollectionShapes.ShapeOf(collection) };
                _infos.Add(collection.Name, info);
            }

            foreach (var item in collection.Items)
            {
                _rows.Set([.. _owner, .. info.Prefix.Span, .. item.HasKeyBytes ? item.KeyBytes.Span : KeyCodec.OfNumber(info.Count)], item.Value);
                info.Count++;
            }
        }
    }

    void WriteInfo(string name, CollectionInfo info) =>
        _store.Import(_grain, [new CollectionRow { Key = CollectionKeys.InfoOf(name), Value = info.ToByteString() }]);

    void Drop(List<Row> infos) => infos.ForEach(info => _store.Drop(_owner, info));

    byte[] RowOf(string name) => CollectionKeys.Stored(_owner, CollectionKeys.InfoOf(name));
}
