using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;
using static Google.Protobuf.WireFormat;

namespace ActorCluster.TableStore;

/// <summary>Reads from a serialized item that a leader has validated, without building it.</summary>
static class ItemBytes
{
    const int ShortText = 256;

    /// <summary>Returns what <see cref="AttributeValues.SizeOf(Item)"/> returns, and the greatest depth of the item's values.</summary>
    public static (int Size, int Depth) Measure(ReadOnlySpan<byte> item) => MeasureMembers(item, Item.ValuesFieldNumber, bytesPerValue: 0);

    /// <summary>Builds only the attributes that a table's key and its indexes use.</summary>
    public static Item IndexedBy(TableDefinition table, ReadOnlySpan<byte> item)
    {
        var indexed = new Item();
        Span<char> buffer = stackalloc char[ShortText];
        for (WireFields names = new(item), values = new(item); names.MoveTo(Item.NamesFieldNumber) && values.MoveTo(Item.ValuesFieldNumber);)
        {
            if (Find(table, TextOf(item[names.Value], buffer)) is not { } name) continue;
            indexed.Names.Add(name);
            indexed.Values.Add(AttributeValue.Parser.ParseFrom(item[values.Value]));
        }

        return indexed;
    }

    static string? Find(TableDefinition table, ReadOnlySpan<char> name)
    {
        var found = Find(table.Key, name) ?? (table.Expiry is { } expiry ? Find(expiry.Key, name) : null);
        for (var i = 0; found is null && i < table.Indexes.Count; i++)
        {
            var index = table.Indexes[i];
            for (var j = 0; j < index.Included.Count; j++)
                if (name.SequenceEqual(index.Included[j])) return index.Included[j];
            found = Find(index.Key, name);
        }

        return found;
    }

    static string? Find(TableKey key, ReadOnlySpan<char> name)
    {
        for (var i = 0; i < key.Partition.Count; i++)
            if (name.SequenceEqual(key.Partition[i].Name)) return key.Partition[i].Name;
        for (var i = 0; i < key.Sort.Count; i++)
            if (name.SequenceEqual(key.Sort[i].Name)) return key.Sort[i].Name;
        return null;
    }

    /// <summary>Measures a map, or a list, whose values have the field number that a map uses for its names.</summary>
    static (int Size, int Depth) MeasureMembers(ReadOnlySpan<byte> message, int valuesField, int bytesPerValue)
    {
        var (size, depth) = (0, 0);
        for (var fields = new WireFields(message); fields.MoveNext();)
        {
            if (fields.Type != WireType.LengthDelimited) continue;
            if (fields.Number == valuesField)
            {
                var value = MeasureValue(message[fields.Value]);
                (size, depth) = (size + bytesPerValue + value.Size, Math.Max(depth, value.Depth));
            }
            else if (fields.Number == Item.NamesFieldNumber)
            {
                size += message[fields.Value].Length;
            }
        }

        return (size, depth);
    }

    static (int Size, int Depth) MeasureValue(ReadOnlySpan<byte> value)
    {
        var kind = new WireFields(value);
        if (!kind.MoveNext() || kind.Type != WireType.LengthDelimited) return (1, 0);
        var content = value[kind.Value];
        return kind.Number switch
        {
            AttributeValue.SFieldNumber or AttributeValue.BFieldNumber => (content.Length, 0),
            AttributeValue.NFieldNumber => (SizeOfNumber(content), 0),
            AttributeValue.MFieldNumber => Nested(MeasureMembers(content, Item.ValuesFieldNumber, bytesPerValue: 1)),
            AttributeValue.LFieldNumber => Nested(MeasureMembers(content, ValueList.ValuesFieldNumber, bytesPerValue: 1)),
            AttributeValue.SsFieldNumber or AttributeValue.BsFieldNumber => (SizeOfSet(content, hasNumbers: false), 0),
            AttributeValue.NsFieldNumber => (SizeOfSet(content, hasNumbers: true), 0),
            _ => (1, 0),
        };

        static (int, int) Nested((int Size, int Depth) members) => (3 + members.Size, 1 + members.Depth);
    }

    static int SizeOfSet(ReadOnlySpan<byte> set, bool hasNumbers)
    {
        var size = 0;
        for (var values = new WireFields(set); values.MoveTo(TextSet.ValuesFieldNumber);)
            size += hasNumbers ? SizeOfNumber(set[values.Value]) : set[values.Value].Length;
        return size;
    }

    static int SizeOfNumber(ReadOnlySpan<byte> text) =>
        TableNumber.TryParse(TextOf(text, stackalloc char[Math.Min(text.Length, ShortText)]), out var number) == NumberProblem.None
            ? number.StoredBytes
            : throw new FormatException("a stored item contains an invalid number");

    static ReadOnlySpan<char> TextOf(ReadOnlySpan<byte> text, Span<char> buffer) =>
        Encoding.UTF8.TryGetChars(text, buffer, out var length) ? buffer[..length] : Encoding.UTF8.GetString(text);
}
