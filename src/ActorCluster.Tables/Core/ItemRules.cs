using System.Globalization;
using System.Text;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables;

/// <summary>Validation rules for items from any source. Each check returns Amazon DynamoDB's error message for a violation, or null.</summary>
static class ItemRules
{
    /// <summary>The maximum item size, as measured by <see cref="AttributeValues.SizeOf(Item)"/>.</summary>
    public const int MaxItemBytes = TableLimits.ItemBytes;

    /// <summary>
    /// The maximum stored size of an item, so that it fits in a snapshot chunk. Only numbers such as 1e125 approach it: they count as two bytes but
    /// are stored with all their zeros.
    /// </summary>
    public const int MaxStoredBytes = TableLimits.StoredItemBytes;

    /// <summary>The maximum ratio of a value's stored size to its counted size.</summary>
    const int MostGrowth = 128;

    /// <summary>The maximum nesting depth of lists and maps. The innermost values are then at level 32.</summary>
    public const int MaxDepth = TableLimits.NestingDepth;

    public const string TooDeep = "Nesting Levels have exceeded supported limits: Attributes in the item have nested levels beyond supported limit";

    const string UpdateTooLarge = "Item size to update has exceeded the maximum allowed size";

    public static string? CheckSize(Item item, bool isUpdate) => CheckSize(item, AttributeValues.SizeOf(item), isUpdate);

    /// <inheritdoc cref="CheckSize(Item, bool)"/>
    public static string? CheckSize(Item item, int size, bool isUpdate)
    {
        var depth = 0;
        for (var i = 0; i < item.Values.Count; i++) depth = Math.Max(depth, AttributeValues.DepthOf(item.Values[i]));
        return CheckSize(size, depth, size <= MaxStoredBytes / MostGrowth ? 0 : item.CalculateSize(), isUpdate);
    }

    /// <summary>Checks an item's counted size, its nesting depth and the length of its serialized form.</summary>
    public static string? CheckSize(int size, int depth, int storedBytes, bool isUpdate)
    {
        if (depth > MaxDepth) return TooDeep;
        if (size <= MaxStoredBytes / MostGrowth || (size <= MaxItemBytes && storedBytes <= MaxStoredBytes)) return null;
        return isUpdate ? UpdateTooLarge : "Item size has exceeded the maximum allowed size";
    }

    /// <summary>Checks the total size of the values that an update sets, even those that the item does not end up using.</summary>
    public static string? CheckSize(ItemUpdate update) =>
        update.Sets.Sum(set => (long)Encoding.UTF8.GetByteCount(set.Path.Steps[0].Name) + GivenTo(set.Value)) <= MaxItemBytes ? null : UpdateTooLarge;

    static long GivenTo(SetValue value) => value.ValueCase switch
    {
        SetValue.ValueOneofCase.Constant => AttributeValues.SizeOf(value.Constant),
        SetValue.ValueOneofCase.Plus => GivenTo(value.Plus.Left) + GivenTo(value.Plus.Right),
        SetValue.ValueOneofCase.Minus => GivenTo(value.Minus.Left) + GivenTo(value.Minus.Right),
        SetValue.ValueOneofCase.ListAppend => GivenTo(value.ListAppend.Left) + GivenTo(value.ListAppend.Right),
        SetValue.ValueOneofCase.IfNotExists => GivenTo(value.IfNotExists.Otherwise),
        _ => 0,
    };

    /// <summary>The error message for a partition key that is too long. Amazon's message also lacks the space.</summary>
    public const string LongPartitionKey =
        "One or more parameter values were invalid: Size of hashkey has exceeded the maximum size limit of2048 bytes";

    /// <summary>The error message for a partition key whose attributes are too long in total.</summary>
    public const string LongPartitionKeys =
        "One or more parameter values were invalid: Aggregated size of all hash keys has exceeded the size limit of 2048 bytes";

    /// <summary>The error message for a sort key that is too long.</summary>
    public const string LongSortKey =
        "One or more parameter values were invalid: Aggregated size of all range keys has exceeded the size limit of 1024 bytes";

    /// <summary>Checks that each index key attribute is either absent or a valid key value of the declared type.</summary>
    public static string? CheckIndexes(TableDefinition table, Item item)
    {
        foreach (var index in table.Indexes)
        {
            foreach (var part in index.Key.Partition.Concat(index.Key.Sort))
            {
                if (item.Find(part.Name) is not { } value) continue;
                if (!TableKeys.Fits(value, part.Type))
                {
                    return string.Create(CultureInfo.InvariantCulture,
                        $"One or more parameter values were invalid: Type mismatch for Index Key {part.Name} Expected: {NameOf(part.Type)} Actual: "
                            + $"{value.TypeName()} IndexName: {index.Name}");
                }

                if (TableKeys.IsEmpty(value))
                {
                    return "One or more parameter values are not valid. A value specified for a secondary index key is not supported. "
                        + $"The AttributeValue for a key attribute cannot contain an empty {(part.Type == KeyType.String ? "string" : "binary")} "
                        + $"value. IndexName: {index.Name}, IndexKey: {part.Name}";
                }
            }

            if (TableKeys.BytesOf(index.Key.Partition, item) > TableKeys.MaxPartitionBytes) return LongPartitionKey;
            if (TableKeys.BytesOf(index.Key.Sort, item) > TableKeys.MaxSortBytes) return LongSortKey;
        }

        return null;
    }

    /// <summary>A key type's name in the JSON form.</summary>
    public static string NameOf(KeyType type) => type switch
    {
        KeyType.String => "S",
        KeyType.Number => "N",
        _ => "B",
    };
}
