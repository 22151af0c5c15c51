using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Calls;

/// <summary>
/// Manages leases. A lease is a time to live that several keys share (see <see cref="KeyWrite.Lease"/>). No key is deleted before its lease has
/// ended, and all are deleted within about two seconds afterward. A put with a lease that has ended is rejected with
/// <see cref="ErrorCode.LeaseEnded"/>.
/// </summary>
public sealed class KeyLeases
{
    readonly PartitionCaller _caller;
    readonly Func<Failure, CancellationToken, Exception> _error;
    readonly Func<CancellationToken, Task> _awaitJoin;

    internal KeyLeases(PartitionCaller caller, Func<Failure, CancellationToken, Exception> error, Func<CancellationToken, Task> awaitJoin) =>
        (_caller, _error, _awaitJoin) = (caller, error, awaitJoin);

    /// <summary>Grants a lease and keeps it alive until it is disposed.</summary>
    /// <inheritdoc cref="GrantAsync" path="/param"/>
    public async Task<KeyLease> HoldAsync(TimeSpan ttl, string prefix = "", CancellationToken ct = default)
    {
        var since = _caller.Time.GetTimestamp();
        var lease = await GrantAsync(ttl, prefix, ct).ConfigureAwait(false);
        var alive = new KeepAlive(ended => RenewAsync(lease.Id, ended), lease.Ttl, since, _caller.Time);
        return new KeyLease(lease.Id, alive, () => AskAsync(new KvLeaseRequest { Revoke = lease.Id }, CancellationToken.None));
    }

    /// <summary>Grants a lease, which expires unless a caller keeps it alive.</summary>
    /// <param name="ttl">How long the lease lives after each keep-alive, from one second to 30 days.</param>
    /// <param name="prefix">
    /// The prefix of all the lease's keys. Only a token that may write every key with this prefix can grant, renew or revoke the lease.
    /// </param>
    /// <param name="ct">Cancels the request before the default timeout.</param>
    public async Task<LeaseInfo> GrantAsync(TimeSpan ttl, string prefix = "", CancellationToken ct = default)
    {
        var grant = new KvGrant { TtlMs = KeyOperations.Milliseconds(ttl), Prefix = prefix };
        return InfoOf(await CallAsync(new KvLeaseRequest { Grant = grant }, ct).ConfigureAwait(false))!;
    }

    /// <summary>Renews a lease, which restarts its time to live.</summary>
    /// <returns>The lease, or null if it has ended.</returns>
    public async Task<LeaseInfo?> KeepAliveAsync(string id, CancellationToken ct = default) =>
        InfoOf(await CallAsync(new KvLeaseRequest { KeepAlive = id }, ct).ConfigureAwait(false));

    /// <summary>Reads a lease. To list its keys, use <see cref="KeyQuery.Lease"/>.</summary>
    /// <returns>The lease, or null if it has ended.</returns>
    public async Task<LeaseInfo?> GetAsync(string id, CancellationToken ct = default) =>
        InfoOf(await CallAsync(new KvLeaseRequest { Look = id }, ct).ConfigureAwait(false));

    /// <summary>Revokes a lease, and waits up to half a second for its keys to be deleted.</summary>
    /// <returns>Whether this call ended the lease.</returns>
    public async Task<bool> RevokeAsync(string id, CancellationToken ct = default) =>
        (await CallAsync(new KvLeaseRequest { Revoke = id }, ct).ConfigureAwait(false)).Found;

    /// <summary>
    /// Returns the wire form of a lease id. An empty id is rejected, because on the wire it means no lease, and the key would never expire.
    /// </summary>
    internal static string Named(string? lease) => lease is ""
        ? throw new ArgumentException("lease is empty; expected a lease id", nameof(lease))
        : lease ?? "";

    async Task<bool?> RenewAsync(string id, CancellationToken ct)
    {
        var reply = await AskAsync(new KvLeaseRequest { KeepAlive = id }, ct).ConfigureAwait(false);
        return reply.Failure is null ? reply.Found : null;
    }

    async Task<KvReply> CallAsync(KvLeaseRequest request, CancellationToken ct)
    {
        await _awaitJoin(ct).ConfigureAwait(false);
        var reply = await AskAsync(request, ct).ConfigureAwait(false);
        return reply.Failure is null ? reply : throw _error(reply.Failure, ct);
    }

    /// <summary>Sends a lease request. A lease that has ended counts as a result, whatever earlier attempts did.</summary>
    async Task<KvReply> AskAsync(KvLeaseRequest request, CancellationToken ct)
    {
        var (answer, failure) = await _caller.CallInTimeAsync(
            PartitionRequest.Of(LeaseIds.Home, new KvRequest { Lease = request }),
            ct).ConfigureAwait(false);
        return failure is null ? answer!.KvReply : new KvReply { Failure = failure.Code == ErrorCode.LeaseEnded ? null : failure };
    }

    static LeaseInfo? InfoOf(KvReply reply) =>
        reply.Lease is { } lease ? new LeaseInfo(lease.Id, TimeSpan.FromMilliseconds(lease.TtlMs), TimeSpan.FromMilliseconds(lease.LeftMs)) : null;
}
