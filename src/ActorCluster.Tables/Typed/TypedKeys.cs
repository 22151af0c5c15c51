using System.Globalization;
using System.Text;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Typed;

/// <summary>
/// Builds keys from application values. A value that does not fit the table causes an <see cref="ArgumentException"/> that names the key.
/// </summary>
sealed class TypedKeys(string table, ItemMapper mapper, Type itemType)
{
    /// <summary>The key attributes of an item.</summary>
    public Item Of(TableDefinition definition, object partitionKey, object? sortKey)
    {
        var key = definition.Key;
        if (key.Sort.Count > 0 != sortKey is not null)
            throw new ArgumentException(
                key.Sort.Count > 0 ? $"table '{table}' also requires a sort key: {key.Sort[0].Name}" : $"items of table '{table}' have no sort key");
        var item = new Item();
        item.Set(key.Partition[0].Name, ValueOf(definition, key.Partition[0], partitionKey));
        if (sortKey is not null) item.Set(key.Sort[0].Name, ValueOf(definition, key.Sort[0], sortKey));
        return item;
    }

    public AttributeValue ValueOf(TableDefinition definition, KeyAttribute part, object value)
    {
        var given = part.Order == ValueOrder.DateTime && value is DateTimeOffset instant ? instant.UtcDateTime : value;
        var found = ItemMapper.InBothForms(table, () => mapper.ToValue(given))(definition);
        if (part.Order == ValueOrder.Instant) found = StoredTimes.ToInstants(found, given.GetType());
        if (value is string && TypeOrders.CheckSpelling(mapper.CodecAt(itemType, part.Name), found) is { } misspelled)
            throw new ArgumentException($"key attribute '{part.Name}': {misspelled}");
        return TableKeys.Fits(found, part.Type) ? found : throw new ArgumentException(Mismatch(part, found));
    }

    /// <summary>Returns the positions that match a sort key condition, given the partition key's prefix.</summary>
    public PositionRange RangeOf(TableDefinition definition, TableKey key, byte[] start, KeyRange sort)
    {
        if (sort.Condition == SortCondition.Any) return SortRange.Of(start, SortCondition.Any);
        if (key.Sort.Count == 0) throw new ArgumentException($"items of table '{table}' have no sort key");
        var part = key.Sort[0];
        if (sort.Condition == SortCondition.BeginsWith && part.Order is ValueOrder.Duration or ValueOrder.Number or ValueOrder.Version)
            throw new ArgumentException($"key attribute '{part.Name}' is ordered as a {part.Order}, so it has no prefixes; use a range instead");
        if (sort.Condition is not (SortCondition.Equal or SortCondition.BeginsWith))
        {
            if (TypeOrders.IsNamedEnum(mapper.CodecOf(sort.Value)))
                throw new ArgumentException($"key attribute '{part.Name}' is stored by name, so it has no order; store it as a number");
            if (MissingOrderOf(part, sort.Value) is not null) throw Misordered(part);
        }

        var highest = sort.Highest is null ? null : ValueOf(definition, part, sort.Highest);
        return SortRange.Of(start, sort.Condition, ValueOf(definition, part, sort.Value!), highest, part.Order);
    }

    /// <summary>
    /// Returns the order that a key needs for the type of its member or else of a bound, if the table gives it another one. Otherwise, null.
    /// </summary>
    public ValueOrder? MissingOrderOf(KeyAttribute part, object? bound = null)
    {
        if (part.Type != KeyType.String) return null;
        var needed = TypeOrders.Of(mapper.CodecAt(itemType, part.Name));
        if (needed is null && part.Order is ValueOrder.Bytes or ValueOrder.Ordinal && !TypeOrders.IsNumber(bound?.GetType() ?? typeof(object)))
            needed = TypeOrders.Of(mapper.CodecOf(bound));
        return needed == part.Order ? null : needed;
    }

    public MigrationRequiredException Misordered(KeyAttribute part) =>
        new(table, $"sorts the key '{part.Name}' as text, so this query would miss items or return them in the wrong order");

    /// <summary>Checks that an item to be written has its keys, and that they are neither empty nor too long.</summary>
    public static void Check(TableDefinition definition, Item item)
    {
        Check(definition.Key.Partition, item, TableLimits.PartitionKeyBytes);
        Check(definition.Key.Sort, item, TableLimits.SortKeyBytes);
    }

    static void Check(IEnumerable<KeyAttribute> parts, Item item, int longest)
    {
        foreach (var part in parts)
        {
            if (item.Find(part.Name) is not { } value) throw new ArgumentException($"the item is missing the key attribute '{part.Name}'");
            if (!TableKeys.Fits(value, part.Type)) throw new ArgumentException(Mismatch(part, value));
            var bytes = part.Type switch
            {
                KeyType.String => Encoding.UTF8.GetByteCount(value.S),
                KeyType.Binary => value.B.Length,
                _ => 1,
            };
            if (bytes == 0 || bytes > longest)
                throw new ArgumentException(
                    string.Create(CultureInfo.InvariantCulture, $"key attribute '{part.Name}' has {bytes} bytes; 1 to {longest} are allowed"));
        }
    }

    static string Mismatch(KeyAttribute part, AttributeValue value) =>
        $"key attribute '{part.Name}' must be a {part.Type}, but the value is of type {value.TypeName()}";
}
