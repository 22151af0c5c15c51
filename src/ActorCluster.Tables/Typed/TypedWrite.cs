using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Tables.Typed;

/// <summary>A write whose expressions are parsed. Its key is bound later, because the table's definition may change between attempts.</summary>
/// <param name="Table">The table's name.</param>
/// <param name="Connect">Returns the connection to the table.</param>
/// <param name="Expressions">Returns the update and the condition for a table definition.</param>
/// <param name="Make">Builds the write for a table definition.</param>
/// <param name="HasIdempotencyKey">Whether the write comes from a view that <see cref="Table{T}.Once"/> returned.</param>
sealed record TypedWrite(
    string Table,
    Func<CancellationToken, ValueTask<TableConnection>> Connect,
    Func<TableDefinition, (ItemUpdate? Update, Condition? Condition)> Expressions,
    Func<TableDefinition, ItemWrite> Make,
    bool HasIdempotencyKey)
{
    /// <summary>Builds the write for the table's currently known definition.</summary>
    /// <exception cref="ArgumentException">The key does not fit the table.</exception>
    public async ValueTask<TransactionWrite> BindAsync(TableDirectory directory, CancellationToken ct)
    {
        var table = (await directory.FindAsync(Table, ct)).Definition;
        return new TransactionWrite(table, Bind(table));
    }

    /// <summary>Builds the write for a definition.</summary>
    /// <inheritdoc cref="BindAsync" path="/exception"/>
    public ItemWrite Bind(TableDefinition table)
    {
        var write = Make(table);
        var (update, condition) = Expressions(table);
        if (update is not null) write.Update = update;
        write.Condition = condition;
        TypedKeys.Check(table, write.Put ?? write.Key);
        return write;
    }
}
