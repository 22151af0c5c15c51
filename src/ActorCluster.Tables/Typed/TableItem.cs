using ActorCluster.Tables.Calls;

namespace ActorCluster.Tables.Typed;

/// <summary>A reference to a table item by its key. The item may or may not exist.</summary>
public readonly struct TableItem<T>
{
    readonly Table<T> _table;

    internal TableItem(Table<T> table, object partitionKey, object? sortKey) => (_table, PartitionKey, SortKey) = (table, partitionKey, sortKey);

    /// <summary>Gets the item's partition key.</summary>
    public object PartitionKey { get; }

    /// <summary>Gets the item's sort key, or null if the table has none.</summary>
    public object? SortKey { get; }

    internal Table<T> Table => _table;

    /// <summary>Reads the current item. Returns the type's default value if the item does not exist.</summary>
    /// <exception cref="TableCallException">The request failed.</exception>
    public async Task<T?> GetAsync(CancellationToken ct = default) => (await _table.ReadAsync(this, ct)).Item;

    /// <summary>
    /// Reads the current item and its version, which increases with every write to its partition. Returns the type's default value and 0 if the item
    /// does not exist.
    /// </summary>
    /// <exception cref="TableCallException">The request failed.</exception>
    public Task<(T? Item, ulong Version)> GetWithVersionAsync(CancellationToken ct = default) => _table.ReadAsync(this, ct);

    /// <summary>Updates the item, creating it if it does not exist.</summary>
    /// <param name="update">The update expression, such as <c>SET total = total + :more REMOVE note</c>.</param>
    /// <param name="values">An object whose properties are the values of the update and the condition.</param>
    /// <param name="condition">A condition that the item must satisfy.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>The updated item.</returns>
    /// <exception cref="WriteRefusedException">The condition failed, or the update cannot be applied to this item.</exception>
    /// <exception cref="TableCallException">The request failed.</exception>
    public async Task<T> UpdateAsync(string update, object? values = null, string? condition = null, CancellationToken ct = default)
    {
        var table = _table;
        var (written, form) = await table.WriteAsync(table.UpdateOf(this, update, values, condition, returnNew: true), ct);
        return table.ToObject(written.New, form);
    }

    /// <summary>Deletes the item.</summary>
    /// <param name="condition">A condition that the item must satisfy.</param>
    /// <param name="values">An object whose properties are the condition's values.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>Whether the item existed.</returns>
    /// <exception cref="WriteRefusedException">The condition failed.</exception>
    /// <exception cref="TableCallException">The request failed.</exception>
    public async Task<bool> DeleteAsync(string? condition = null, object? values = null, CancellationToken ct = default) =>
        (await _table.WriteAsync(_table.DeleteOf(this, condition, values), ct)).Written.Existed;
}
