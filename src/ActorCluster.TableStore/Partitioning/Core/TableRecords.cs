using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Tables;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>Builds the archive records of a partition's tables. They hold only the rows that <see cref="ImportedRows"/> uses.</summary>
static class TableRecords
{
    static readonly byte[] Spaces = [RowSpaces.Definitions, RowSpaces.Items, RowSpaces.Catalog, RowSpaces.Locks, RowSpaces.Unfinished];

    public static ArchiveSection SectionOf(byte space) => Spaces.Contains(space) ? ArchiveSection.Tables : ArchiveSection.None;

    public static IEnumerable<ArchiveRecord> Of(CapturedLayer layer, IRowReader rows)
    {
        // The items are read from the empty key, so that they do not fill the cache.
        var all = rows.Read([], [RowSpaces.Items + 1])
            .Concat(Spaces.Where(space => space > RowSpaces.Items).SelectMany(space => rows.Read([space], [(byte)(space + 1)])));
        return layer.RecordsOf(ArchiveSection.Tables, rows, all, static row =>
            new TableRows { Rows = { new TableRow { Key = UnsafeByteOperations.UnsafeWrap(row.Key), Value = row.Value } } });
    }
}
