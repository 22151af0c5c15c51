using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Keys;
using ActorCluster.TableStore.Transactions;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>Reads items by their keys.</summary>
/// <param name="rows">The state.</param>
/// <param name="locks">The items that transactions have locked.</param>
/// <param name="admit">Is given the size of each item, and returns a failure to end the read. If it is null, every reply is admitted.</param>
sealed class ItemReader(IRowReader rows, ItemLocks locks, Func<int, Failure?>? admit)
{
    public TableReply Read(TableDefinition table, ReadItems request) =>
        Collect(request.Keys.Select(key => Read(table, key, request.Projection, onlyVersion: false)));

    /// <param name="tables">As the request names them.</param>
    /// <param name="request">What is to be read.</param>
    public TableReply Read(IReadOnlyList<TableDefinition> tables, ReadTogether request) =>
        Collect(request.Reads.Select(one => Read(tables[(int)one.Table], one.Key, one.Projection, request.OnlyVersions)));

    TableReply Collect(IEnumerable<ItemRead> items)
    {
        var read = new ItemsRead();
        foreach (var item in items)
        {
            if (admit?.Invoke(item.Item.Length) is { } refusal) return new TableReply { Failure = refusal };
            read.Items.Add(item);
        }

        return new TableReply { Read = read };
    }

    ItemRead Read(TableDefinition table, Item key, IReadOnlyList<DocumentPath> projection, bool onlyVersion)
    {
        var place = TableKeys.PlaceOf(table, key);
        var read = new ItemRead();
        if (locks.Find(table.Id, place) is { Changes: true } locked) read.LockedBy = locked.Transaction;
        if (!rows.TryGet(RowSpaces.Item(table.Id, place), out var row))
        {
            read.Version = rows.TryGet(RowSpaces.Removal(place), out var removal) ? StoredItem.Of(removal).Version : 0;
            return read;
        }

        var stored = StoredItem.Of(row);
        (read.Found, read.Version) = (true, stored.Version);
        if (onlyVersion) return read;
        read.Size = (uint)ItemBytes.Measure(stored.Bytes.Span).Size;
        read.Item = projection.Count == 0 ? stored.Bytes : stored.Item.Project(projection).ToByteString();
        return read;
    }
}
