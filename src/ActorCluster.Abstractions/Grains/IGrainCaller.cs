namespace ActorCluster;

/// <summary>
/// Calls grains from a client, a node, or a grain's turn. Typed references such as <c>caller.Cart("alice")</c> are built on this interface, so the
/// same calling code works everywhere.
/// </summary>
public interface IGrainCaller
{
    /// <summary>
    /// Calls a grain method and waits for its reply. The call is retried until it completes or its deadline passes, and it takes effect only once.
    /// </summary>
    /// <param name="method">The method to call.</param>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity, of at most 1 KiB in UTF-8.</param>
    /// <param name="message">The method's message, of at most 1 MiB.</param>
    /// <param name="ct">Cancels the call before the caller's own timeout.</param>
    Task<TReply> CallAsync<TMessage, TReply>(
        GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default);

    /// <summary>
    /// Returns a caller that attaches an idempotency key to one call: <c>grains.Once("payment-17").Account("ann").Pay(…)</c>. For 10 minutes, the
    /// call is executed at most once, however often and from whichever process it is retried, and a retry gets the first reply. The same key can be
    /// used for a call to another grain.
    /// </summary>
    /// <param name="idempotencyKey">
    /// The idempotency key, of at most 255 printable ASCII characters, or an empty string for none. Use a different key for each call.
    /// </param>
    IGrainCaller Once(string idempotencyKey) => throw new NotSupportedException($"{GetType().Name} does not support idempotency keys");

    /// <summary>
    /// Runs a block whose grain calls and table items are atomic and strictly serializable, and returns its result after the commit. After a
    /// conflict, the block runs again. If it throws or any of its calls fails, nothing is committed. Within a transaction, it joins that one.
    /// </summary>
    /// <param name="block">The code of the transaction. It must await all its calls.</param>
    /// <param name="ct">Cancels the transaction before the caller's own timeout.</param>
    Task<T> RunTransactionAsync<T>(Func<Task<T>> block, CancellationToken ct = default) =>
        throw new NotSupportedException($"{GetType().Name} does not support transactions");
}
