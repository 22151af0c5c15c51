using System.Security.Cryptography;
using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Tables.Typed;

/// <summary>
/// A set of writes to distinct items, in any tables of one cluster, that commit atomically. Expressions and their values work as in
/// <see cref="Table{T}"/>. The cluster is not contacted before <see cref="CommitAsync"/>. Not thread-safe.
/// </summary>
/// <example><code>
/// await new TableTransaction()
///     .Update(accounts["ann"], "SET cents = cents - :n", new { n = 5 }, condition: "cents >= :n")
///     .Update(accounts["bob"], "SET cents = cents + :n", new { n = 5 })
///     .CommitAsync();
/// </code></example>
public sealed class TableTransaction
{
    /// <summary>The maximum number of items in one transaction.</summary>
    public const int MaxItems = TableLimits.TransactionItems;

    readonly List<TypedWrite> _writes = [];

    /// <summary>Adds a write of an item, which replaces any item with the same key.</summary>
    public TableTransaction Put<T>(Table<T> table, T item, string? condition = null, object? values = null) =>
        Add(table.PutOf(item, condition, values));

    /// <summary>Adds an update of an item, which creates the item if it does not exist.</summary>
    public TableTransaction Update<T>(TableItem<T> item, string update, object? values = null, string? condition = null) =>
        Add(item.Table.UpdateOf(item, update, values, condition));

    /// <summary>Adds a deletion of an item.</summary>
    public TableTransaction Delete<T>(TableItem<T> item, string? condition = null, object? values = null) =>
        Add(item.Table.DeleteOf(item, condition, values));

    /// <summary>Adds a condition check on an item without changing it. The transaction commits only if the condition holds.</summary>
    public TableTransaction Check<T>(TableItem<T> item, string condition, object? values = null) => Add(item.Table.CheckOf(item, condition, values));

    /// <summary>Commits all writes atomically.</summary>
    /// <param name="idempotencyKey">
    /// A key with which the writes execute at most once within 10 minutes, whichever caller retries them, or null.
    /// </param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="WriteRefusedException">
    /// Nothing was written. <see cref="WriteRefusedException.Index"/> identifies the rejected write.
    /// </exception>
    /// <exception cref="TableCallException">The request failed. With an idempotency key, it is safe to retry.</exception>
    /// <exception cref="InvalidOperationException">
    /// A write comes from a view that <see cref="Table{T}.Once"/> returned, and the transaction has no idempotency key of its own.
    /// </exception>
    public async Task CommitAsync(string? idempotencyKey = null, CancellationToken ct = default)
    {
        if (_writes.Count == 0) return;
        var token = string.IsNullOrEmpty(idempotencyKey) ? "" : TokenOf(idempotencyKey);
        if (token.Length == 0 && _writes.Find(write => write.HasIdempotencyKey) is { } keyed) throw SingleItemKey(keyed.Table);
        var connection = await _writes[0].Connect(ct);
        var (caller, directory) = connection;
        foreach (var write in _writes.Skip(1)) await write.Connect(ct); // a table with a shape is created on first use
        var written = await connection.WithAsync([.. _writes.Select(write => write.Table)], async () =>
        {
            var writes = new List<TransactionWrite>();
            foreach (var write in _writes) writes.Add(await write.BindAsync(directory, ct));
            return ItemsOf(await caller.Transactions.WriteAsync(writes, token, ct));
        }, ct);
        foreach (var (index, item) in written.Index())
            if (item.Refusal != WriteRefusal.Accepted) throw new WriteRefusedException(item.Refusal, item.Message) { Index = index };
    }

    /// <summary>Creates the exception for an operation that would otherwise ignore the idempotency key of a table's view.</summary>
    internal static InvalidOperationException SingleItemKey(string table) => new(
        $"The idempotency key that was passed to Once on table '{table}' covers only a single-item write. "
        + "To write several items once, add them to a TableTransaction and pass the key to CommitAsync.");

    /// <summary>Hashes an idempotency key of any length into a transaction token, which must be short.</summary>
    internal static string TokenOf(string name) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    /// <summary>Returns the result of each write, or an empty list for a duplicate request.</summary>
    internal static IReadOnlyList<ItemWritten> ItemsOf(TransactionResult result) => result.End switch
    {
        TransactionEnd.InProgress =>
            throw new WriteRefusedException(WriteRefusal.Conflict, "another write with this idempotency key is still in progress; try again"),
        TransactionEnd.TokenTaken =>
            throw new TableCallException(Failures.NotExecuted(ErrorCode.Conflict, "the idempotency key was used for another write")),
        _ => result.Items,
    };

    TableTransaction Add(TypedWrite write)
    {
        if (_writes.Count == MaxItems) throw new InvalidOperationException($"the transaction has {MaxItems} items; no more are allowed");
        _writes.Add(write);
        return this;
    }
}
