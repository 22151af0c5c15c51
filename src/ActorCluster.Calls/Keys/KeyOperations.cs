using System.Runtime.CompilerServices;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>
/// The key operations that nodes and clients share. Writes take effect exactly once, and reads of a single key are linearizable. A request that ends
/// without a result throws the exception that <see cref="Error"/> creates.
/// </summary>
public abstract class KeyOperations
{
    /// <summary>The timeout of long-polling requests in addition to their wait time. It is long enough to outlast an election.</summary>
    public static readonly TimeSpan WaitingTimeout = TimeSpan.FromSeconds(30);

    readonly PartitionCaller _caller;
    readonly PartitionCaller _waiting;

    /// <param name="caller">The caller for requests that complete immediately.</param>
    /// <param name="waiting">The caller for long-polling requests, which must not use up the others' capacity or stall their session.</param>
    private protected KeyOperations(PartitionCaller caller, PartitionCaller waiting) => (_caller, _waiting) = (caller, waiting);

    /// <summary>Gets the lease operations. A lease is a time to live that several keys share.</summary>
    public KeyLeases Leases => field ??= new KeyLeases(_caller, ErrorOf, WhenJoinedAsync);

    /// <summary>Gets or sets the wait of a hosted node's operations until it has joined its cluster, or null if they do not wait.</summary>
    internal Func<CancellationToken, Task>? AwaitJoin { get; set; }

    /// <summary>Writes a value if the write's precondition holds.</summary>
    /// <returns>The key's new version.</returns>
    public async Task<ulong> WriteAsync(KeyWrite write, CancellationToken ct = default) =>
        (await CallAsync(new KvRequest { Put = write.Message }, ct).ConfigureAwait(false)).Version;

    /// <summary>Writes a value if the key currently has an expected value.</summary>
    /// <param name="key">The key.</param>
    /// <param name="expected">The expected value, or null if the key must not exist.</param>
    /// <param name="value">The new value.</param>
    /// <param name="ct">Cancels the request before the default timeout.</param>
    /// <returns>Whether the key had the expected value and was updated.</returns>
    public Task<bool> CompareAndSetAsync(string key, ReadOnlyMemory<byte>? expected, ReadOnlyMemory<byte> value, CancellationToken ct = default) =>
        IsDoneAsync(new KvRequest
        {
            Put = new KeyWrite(key, value) { If = expected is { } known ? KeyCondition.HasValue(known) : KeyCondition.Absent }.Message,
        }, static _ => true, ct);

    /// <summary>Deletes a key if a precondition holds.</summary>
    /// <returns>Whether this call deleted the key.</returns>
    public Task<bool> DeleteIfAsync(string key, KeyCondition condition, CancellationToken ct = default) =>
        IsDoneAsync(new KvRequest { Delete = new KvDelete { Key = key, Condition = condition.Message } }, static reply => reply.Found, ct);

    /// <summary>Adds an amount to a 64-bit integer that is stored as decimal text. A missing key counts as 0.</summary>
    /// <returns>The sum.</returns>
    public async Task<long> AddAsync(string key, long amount = 1, CancellationToken ct = default) =>
        (await CallAsync(new KvRequest { Add = new KvAdd { Key = key, Amount = amount } }, ct).ConfigureAwait(false)).Number;

    /// <summary>Sets a new time to live for a key, starting now. The key's value and version do not change.</summary>
    /// <param name="key">The key.</param>
    /// <param name="ttl">The time to live, or null if the key should not expire.</param>
    /// <param name="ct">Cancels the request before the default timeout.</param>
    /// <returns>Whether the key exists.</returns>
    public async Task<bool> ExtendAsync(string key, TimeSpan? ttl, CancellationToken ct = default) =>
        (await CallAsync(new KvRequest { Extend = new KvExtend { Key = key, TtlMs = Milliseconds(ttl) } }, ct).ConfigureAwait(false)).Found;

    /// <summary>
    /// Reads one page of keys. The keys from each partition are a consistent snapshot, but different partitions are read at different times.
    /// </summary>
    public async Task<KeyPage> ListAsync(KeyQuery query, CancellationToken ct = default)
    {
        await WhenJoinedAsync(ct).ConfigureAwait(false);
        var (page, failure) = await KeyPages.ReadAsync(_caller, query, ct).ConfigureAwait(false);
        return page ?? throw ErrorOf(failure!, ct);
    }

    /// <summary>Enumerates the keys that match a query, reading them page by page.</summary>
    public async IAsyncEnumerable<KeyItem> ScanAsync(KeyQuery query, [EnumeratorCancellation] CancellationToken ct = default)
    {
        while (true)
        {
            var page = await ListAsync(query, ct).ConfigureAwait(false);
            foreach (var item in page.Items) yield return item;
            if (page.Next is null) yield break;
            query = query with { After = page.Next };
        }
    }

    /// <summary>Watches all keys that begin with a prefix.</summary>
    /// <param name="prefix">The prefix, or an empty string for all keys.</param>
    /// <param name="position">The position to start from, or null to start now.</param>
    public KeyWatch Watch(string prefix, string? position = null) =>
        new(_waiting, new KvRange { Prefix = prefix }, null, position, Error) { AwaitJoin = AwaitJoin };

    /// <summary>Watches one key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="position">The position to start from, or null to start now.</param>
    public KeyWatch WatchKey(string key, string? position = null) =>
        new(_waiting, new KvRange { Prefix = key, To = key + '\0' }, key, position, Error) // Token permissions are checked against the prefix.
        {
            AwaitJoin = AwaitJoin,
        };

    /// <summary>Acquires a lock, and waits until it is available. The caller that has waited longest gets it next.</summary>
    /// <param name="name">The lock's key, which must not be used for anything else.</param>
    /// <param name="ttl">
    /// The time after which the lock expires if this process dies or is partitioned from the cluster. It must be at least one second.
    /// </param>
    /// <param name="holder">A human-readable name of the holder, which is stored as the key's value.</param>
    /// <param name="ct">Cancels the wait.</param>
    public async Task<KeyLock> LockAsync(string name, TimeSpan ttl, string holder = "", CancellationToken ct = default) =>
        (await TryLockAsync(name, ttl, Timeout.InfiniteTimeSpan, holder, ct).ConfigureAwait(false))!;

    /// <summary>Tries to acquire a lock within a given time.</summary>
    /// <param name="name">The lock's key, which must not be used for anything else.</param>
    /// <param name="ttl">
    /// The time after which the lock expires if this process dies or is partitioned from the cluster. It must be at least one second.
    /// </param>
    /// <param name="wait">How long to wait for the lock.</param>
    /// <param name="holder">A human-readable name of the holder, which is stored as the key's value.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <returns>The lock, or null if another caller holds it.</returns>
    public async Task<KeyLock?> TryLockAsync(string name, TimeSpan ttl, TimeSpan wait, string holder = "", CancellationToken ct = default)
    {
        if (ttl < TimeSpan.FromSeconds(1))
            throw new ArgumentOutOfRangeException(nameof(ttl), ttl, "a lock's time to live must be at least one second");
        var put =
            new KvPut { Key = name, Value = ByteString.CopyFromUtf8(holder), TtlMs = Milliseconds(ttl), Condition = KeyCondition.Absent.Message };
        await WhenJoinedAsync(ct).ConfigureAwait(false);
        var (reply, began) = await PutInTurnAsync(put, "", wait, ct).ConfigureAwait(false);
        if (reply.Failure?.Code == ErrorCode.PreconditionFailed) return null;
        if (reply.Failure is { Outcome: OutcomeKind.NotExecuted }) ct.ThrowIfCancellationRequested();
        if (reply.Failure is { } failure) throw ErrorOf(failure, ct);
        return new KeyLock(this, name, reply.Version, ttl, began, _caller.Time);
    }

    /// <summary>Converts a time to live to milliseconds, where 0 means no expiry.</summary>
    internal static ulong Milliseconds(TimeSpan? ttl)
    {
        if (ttl is not { } time) return 0;
        return time.TotalMilliseconds >= 1
            ? (ulong)time.TotalMilliseconds
            : throw new ArgumentOutOfRangeException(nameof(ttl), ttl, "a time to live must be at least a millisecond");
    }

    /// <returns>Whether the holder still has the lock, or null if that is unknown.</returns>
    internal async Task<bool?> ExtendLockAsync(string name, ulong token, TimeSpan ttl, CancellationToken ct)
    {
        var extend = new KvExtend { Key = name, TtlMs = Milliseconds(ttl), Condition = KeyCondition.HasVersion(token).Message };
        var (answer, failure) = await _caller.CallInTimeAsync(OfLock(name, new KvRequest { Extend = extend }), ct).ConfigureAwait(false);
        return failure is null ? answer!.KvReply.Found : failure.Code == ErrorCode.PreconditionFailed ? false : null;
    }

    /// <summary>
    /// Releases a lock if the holder still has it. If the cluster cannot be reached in time, the lock expires after its time to live.
    /// </summary>
    internal async Task ReleaseAsync(string name, ulong token)
    {
        var release = new KvRequest { Delete = new KvDelete { Key = name, Condition = KeyCondition.HasVersion(token).Message } };
        await _caller.CallInTimeAsync(OfLock(name, release), CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Waits until a key is absent and this caller is first in line, and then puts the key.</summary>
    /// <returns>The reply, and a timestamp from before the put.</returns>
    private protected async Task<(KvReply Reply, long Began)> PutInTurnAsync(KvPut put, string idempotencyKey, TimeSpan wait, CancellationToken ct)
    {
        var (time, start) = (_waiting.Time, _waiting.Time.GetTimestamp());
        while (true)
        {
            var (began, waited) = (time.GetTimestamp(), time.GetElapsedTime(start));
            var left = wait == Timeout.InfiniteTimeSpan ? KeyWatch.Wait : wait - waited;
            var isLast = wait != Timeout.InfiniteTimeSpan && left <= KeyWatch.Wait;
            left = isLast ? left > TimeSpan.Zero ? left : TimeSpan.Zero : KeyWatch.Wait;
            var turn = new KvTurn { WaitMs = (uint)left.TotalMilliseconds, WaitedMs = (ulong)waited.TotalMilliseconds };
            var request = PartitionRequest.Of(put.Key, new KvRequest { Put = put, IdempotencyKey = idempotencyKey, Turn = turn }) with
            {
                AttemptTimeout = left + KeyWatch.Answer,
            };
            var (answer, failure) = await _waiting.CallInTimeAsync(request, ct).ConfigureAwait(false);
            if (failure?.Code == ErrorCode.PreconditionFailed && !isLast)
            {
                ct.ThrowIfCancellationRequested();
                continue;
            }

            return (answer?.KvReply ?? ReplyOf(failure!), began + (long)((answer?.KvReply.WaitedMs ?? 0) / 1000.0 * time.TimestampFrequency));
        }
    }

    /// <summary>Wraps a failure in a reply.</summary>
    private protected static KvReply ReplyOf(Failure failure) => new() { Failure = failure, Version = failure.KeyVersion };

    /// <summary>Creates the exception for a request that ended without a result.</summary>
    /// <param name="failure">The failure, which includes whether the request may have taken effect.</param>
    /// <param name="newestPosition">The current position, if a watch failed because its position is too old.</param>
    protected virtual Exception Error(Failure failure, string? newestPosition) => new KeyCallException(failure, newestPosition);

    /// <summary>Creates the exception for a request that has failed or that its token has canceled.</summary>
    private protected Exception ErrorOf(Failure failure, CancellationToken ct)
    {
        var error = Error(failure, null);
        return _caller.CancellationOf(error, ct) ?? error;
    }

    async Task<bool> IsDoneAsync(KvRequest request, Func<KvReply, bool> isDone, CancellationToken ct)
    {
        await WhenJoinedAsync(ct).ConfigureAwait(false);
        var (answer, failure) = await _caller.CallInTimeAsync(PartitionRequest.Of(KeyOf(request), request), ct).ConfigureAwait(false);
        if (failure is null) return isDone(answer!.KvReply);
        return failure is { Code: ErrorCode.PreconditionFailed, Outcome: OutcomeKind.NotExecuted } ? false : throw ErrorOf(failure, ct);
    }

    async Task<KvReply> CallAsync(KvRequest request, CancellationToken ct)
    {
        await WhenJoinedAsync(ct).ConfigureAwait(false);
        var (answer, failure) = await _caller.CallInTimeAsync(PartitionRequest.Of(KeyOf(request), request), ct).ConfigureAwait(false);
        return failure is null ? answer!.KvReply : throw ErrorOf(failure, ct);
    }

    Task WhenJoinedAsync(CancellationToken ct) => AwaitJoin?.Invoke(ct) ?? Task.CompletedTask;

    static PartitionRequest OfLock(string name, KvRequest request) => PartitionRequest.Of(name, request) with { WritesKey = false };

    static string KeyOf(KvRequest request) => request.Put?.Key ?? request.Delete?.Key ?? request.Add?.Key ?? request.Extend.Key;
}
