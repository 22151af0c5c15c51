using System.Linq.Expressions;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Tables.Typed;

/// <summary>
/// Describes a table's keys, indexes and expiry attribute as properties of its item type.
/// <code>
/// new TableShape&lt;Order&gt;(order => order.Customer, order => order.Number) { Expiry = order => order.GoesAt }
///     .Index("by_state", order => order.State)
/// </code>
/// </summary>
/// <param name="partitionKey">Selects the partition key. Items that share one are stored together and read in sort key order.</param>
/// <param name="sortKey">Selects the sort key, or null if the partition key alone identifies an item.</param>
public sealed class TableShape<T>(Expression<Func<T, object?>> partitionKey, Expression<Func<T, object?>>? sortKey = null)
{
    readonly List<(string Name, Expression<Func<T, object?>> PartitionKey, Expression<Func<T, object?>>? SortKey)> _indexes = [];

    /// <summary>
    /// Gets the selector of a numeric property with an item's expiry time, in Unix seconds. Items without it do not expire. Null disables expiry.
    /// </summary>
    public Expression<Func<T, object?>>? Expiry { get; init; }

    /// <summary>Adds a secondary index, which can be queried like the table's primary key. Index keys need not be unique.</summary>
    /// <param name="name">The index's name, for <see cref="TableReadOptions.Index"/>.</param>
    /// <param name="partitionKey">Selects the index's partition key. Items for which it is null are not indexed.</param>
    /// <param name="sortKey">Selects the index's sort key, or null if the order does not matter.</param>
    public TableShape<T> Index(string name, Expression<Func<T, object?>> partitionKey, Expression<Func<T, object?>>? sortKey = null)
    {
        if (_indexes.Exists(i => i.Name == name)) throw new ArgumentException($"index '{name}' is already defined", nameof(name));
        _indexes.Add((name, partitionKey, sortKey));
        return this;
    }

    internal CatalogEntry ToEntry(string name, ItemMapper mapper)
    {
        var (definition, settings) = (new TableDefinition { Key = KeyOf(partitionKey, sortKey) }, new TableSettings());
        foreach (var index in _indexes)
        {
            definition.Indexes.Add(new TableIndex { Id = ++settings.LastIndex, Name = index.Name, Key = KeyOf(index.PartitionKey, index.SortKey) });
            settings.Indexes.Add(new IndexSettings { Index = settings.LastIndex });
        }

        if (Expiry is not null)
        {
            var expiry = KeyOf(Expiry, null);
            if (expiry.Partition[0].Type != KeyType.Number)
                throw new ArgumentException($"{Expiry} is not a number; the expiry must be a Unix time in seconds");
            definition.Expiry = new TableIndex { Id = ++settings.LastIndex, Key = expiry };
        }

        TypeOrders.SetOrders(definition, attribute => mapper.CodecAt(typeof(T), attribute));
        return new CatalogEntry { Name = name, Definition = definition, Settings = settings };

        TableKey KeyOf(Expression<Func<T, object?>> partition, Expression<Func<T, object?>>? sort)
        {
            var key = new TableKey { Partition = { mapper.KeyOf(partition) } };
            if (sort is not null) key.Sort.Add(mapper.KeyOf(sort));
            return key;
        }
    }
}
