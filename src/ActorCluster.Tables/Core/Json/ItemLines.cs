using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorCluster.Calls.Transfer;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Json;

/// <summary>Items as lines of JSON, the form in which Amazon DynamoDB exports and imports them: <c>{"Item":{"name":{"S":"Ann"}}}</c>.</summary>
static class ItemLines
{
    internal static readonly JsonLineFormat Format = new("""{"Item":{"id":{"S":"a"}}}""", TableLimits.JsonLineBytes, "no item is that large");

    /// <summary>Writes an item followed by a newline.</summary>
    /// <param name="json">A writer that writes to <paramref name="lines"/>.</param>
    /// <param name="lines">The buffer, which holds complete lines.</param>
    /// <param name="item">The item.</param>
    public static void WriteLine(this Utf8JsonWriter json, IBufferWriter<byte> lines, Item item)
    {
        json.WriteStartObject();
        json.WritePropertyName("Item"u8);
        json.WriteItem(item);
        json.WriteEndObject();
        json.Flush();
        lines.Write("\n"u8);
        json.Reset(lines);
    }

    /// <summary>Returns the item in a line.</summary>
    /// <exception cref="FormatException">The item is not valid for this table. The message gives the reason.</exception>
    internal static Item ReadItem(TableDefinition table, ReadOnlySpan<byte> line)
    {
        var item = Unwrap(line);
        return Check(table, item) is { } problem ? throw new FormatException(problem) : item;
    }

    /// <summary>Returns the item of a line without checking it against a table.</summary>
    /// <exception cref="FormatException">The line is not a valid item.</exception>
    internal static Item Unwrap(ReadOnlySpan<byte> json)
    {
        if (!Utf8.IsValid(json)) throw new FormatException("the text is not valid UTF-8", new DecoderFallbackException());
        var line = JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = JsonLineText.LineOptions.MaxDepth });
        if (!line.TryGetProperty("Item"u8, out var given)) throw new FormatException("the member 'Item' is missing");
        if (line.GetPropertyCount() > 1 && line.EnumerateObject().Count(member => member.NameEquals("Item"u8)) > 1)
            throw new FormatException("the member 'Item' occurs more than once");
        return ItemJsonReader.ReadItem(given);
    }

    /// <summary>Returns why the table cannot store the item, or null if it can.</summary>
    internal static string? Check(TableDefinition table, Item item)
    {
        foreach (var part in table.Key.Partition.Concat(table.Key.Sort))
        {
            if (item.Find(part.Name) is not { } value || !TableKeys.Fits(value, part.Type) || TableKeys.IsEmpty(value))
                return $"the key attribute '{part.Name}' is missing, empty, or not of type {ItemRules.NameOf(part.Type)}";
        }

        if (TableKeys.BytesOf(table.Key.Partition, item) > TableKeys.MaxPartitionBytes)
            return $"the partition key is longer than {TableKeys.MaxPartitionBytes} bytes";
        if (TableKeys.BytesOf(table.Key.Sort, item) > TableKeys.MaxSortBytes) return $"the sort key is longer than {TableKeys.MaxSortBytes} bytes";
        return ItemRules.CheckSize(item, isUpdate: false) ?? ItemRules.CheckIndexes(table, item);
    }
}
