using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;

namespace ActorCluster.Tables.Calls;

/// <summary>The items of a transaction that one partition owns.</summary>
sealed class TransactionPart(uint partition)
{
    readonly List<TableDefinition> _tables = [];
    readonly List<int> _at = [];
    readonly List<ulong> _routes = [];

    public uint Partition => partition;

    /// <summary>Addresses the partition by ID. If it has since been split, the items must be regrouped.</summary>
    public TableCaller.Place Place => new(TableKeys.RouteOf(_routes[0]), partition);

    /// <summary>The indexes of these items among all items of the transaction.</summary>
    public IReadOnlyList<int> At => _at;

    /// <summary>The distinct tables of the items.</summary>
    public IReadOnlyList<TableDefinition> Tables => _tables;

    public IEnumerable<TableRef> References => _tables.Select(TableCaller.RefTo);

    /// <summary>The distinct routes of the items.</summary>
    public IReadOnlyList<ulong> Routes => _routes;

    public void Add(int at, TableDefinition table, ulong route)
    {
        _at.Add(at);
        if (!_tables.Exists(t => t.Id == table.Id)) _tables.Add(table);
        if (!_routes.Contains(route)) _routes.Add(route);
    }

    /// <summary>Returns a table's index in <see cref="Tables"/>.</summary>
    public uint PlaceOf(TableDefinition table) => (uint)_tables.FindIndex(t => t.Id == table.Id);
}
