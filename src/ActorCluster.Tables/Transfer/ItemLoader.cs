using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Calls;

/// <summary>Writes many items to a table in batches. If several items have the same key, the last one wins.</summary>
/// <param name="tables">Sends the requests.</param>
/// <param name="find">Returns the table's current definition, or throws.</param>
sealed class ItemLoader(TableCaller tables, Func<CancellationToken, Task<TableDefinition>> find)
{
    const int ItemsAtOnce = 100;
    const int BytesAtOnce = 1024 * 1024;

    readonly Dictionary<string, Item> _items = new(StringComparer.Ordinal);
    TableDefinition? _table;
    long _bytes;

    /// <summary>Gets whether every item that was added has been written.</summary>
    internal bool IsFlushed => _items.Count == 0;

    /// <summary>What the table is like.</summary>
    public async ValueTask<TableDefinition> TableAsync(CancellationToken ct) => _table ??= await find(ct);

    /// <summary>Adds an item that is valid for the table. The batch is written when it is full.</summary>
    /// <exception cref="TableCallException">The batch could not be written.</exception>
    public async ValueTask AddAsync(Item item, CancellationToken ct)
    {
        _items[Convert.ToHexString(TableKeys.PlaceOf(await TableAsync(ct), item))] = item;
        _bytes += AttributeValues.SizeOf(item);
        if (_items.Count >= ItemsAtOnce || _bytes >= BytesAtOnce) await CompleteAsync(ct);
    }

    /// <summary>Writes the remaining items.</summary>
    /// <exception cref="TableCallException">The items could not be written.</exception>
    public async Task CompleteAsync(CancellationToken ct)
    {
        while (_items.Count > 0)
        {
            try
            {
                var table = await TableAsync(ct);
                await tables.WriteAllAsync(table, [.. _items.Values.Select(item => new ItemWrite { Put = item })], static (_, _) => { }, ct);
                _items.Clear();
                _bytes = 0;
            }
            catch (TableCallException e) when (e.Failure is { Code: ErrorCode.TableChanged, Outcome: OutcomeKind.NotExecuted })
            {
                _table = await find(ct);
            }
        }
    }
}
