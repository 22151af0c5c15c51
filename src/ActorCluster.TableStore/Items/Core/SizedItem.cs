using ActorCluster.Protocol.Tables;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>An optional item as bytes, with what every write needs to know about it. The default value is a missing item.</summary>
readonly struct SizedItem
{
    readonly ByteString? _bytes;
    readonly bool _isBuilt;

    public SizedItem(Item? item)
    {
        (Indexed, _bytes, _isBuilt) = (item, item?.ToByteString(), true);
        (Size, Depth) = ItemBytes.Measure(Bytes.Span);
    }

    public SizedItem(TableDefinition table, ByteString bytes)
    {
        (Indexed, _bytes) = (ItemBytes.IndexedBy(table, bytes.Span), bytes);
        (Size, Depth) = ItemBytes.Measure(bytes.Span);
    }

    /// <summary>Gets at least the attributes that the table's key and its indexes use, or null if the item is missing.</summary>
    public Item? Indexed { get; }

    /// <summary>Gets the serialized item, which is empty if the item is missing.</summary>
    public ByteString Bytes => _bytes ?? ByteString.Empty;

    /// <summary>Gets the size as DynamoDB counts it.</summary>
    public int Size { get; }

    /// <summary>Gets the nesting depth of its lists and maps.</summary>
    public int Depth { get; }

    /// <summary>Returns the whole item, for a condition or an update.</summary>
    public Item? Build() => _isBuilt || Indexed is null ? Indexed : Item.Parser.ParseFrom(Bytes.Span);

    /// <summary>Compares as messages do, for which the order of unknown fields does not matter.</summary>
    public bool HasSameContent(in SizedItem other) =>
        Bytes.Length == other.Bytes.Length && (Bytes.Equals(other.Bytes) || Equals(Build(), other.Build()));
}
