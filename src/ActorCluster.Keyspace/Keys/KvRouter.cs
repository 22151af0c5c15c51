using ActorCluster.Calls;
using ActorCluster.Links;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace.Actors;

/// <summary>
/// Executes requests for any key from any node. Each request ends within its deadline with a result, <c>NotExecuted</c> or <c>Unknown</c>.
/// Thread-safe.
/// </summary>
public sealed class KvRouter : KeyOperations
{
    readonly KeyspaceState _state;
    readonly PartitionCaller _caller;
    readonly KvService? _here;

    /// <param name="state">This node's view of the partitions.</param>
    /// <param name="caller">Sends requests to partitions.</param>
    /// <param name="waiting">Sends requests that wait, or null to use <c>caller</c>.</param>
    /// <param name="here">Serves reads of partitions that have a replica on this node, or null to use <c>caller</c>.</param>
    internal KvRouter(KeyspaceState state, PartitionCaller caller, PartitionCaller? waiting = null, KvService? here = null)
        : base(caller, waiting ?? caller) => (_state, _caller, _here) = (state, caller, here);

    /// <summary>Executes a request.</summary>
    /// <param name="key">The key that selects the partition: the request's own key, or any key of the partition for <c>open_session</c>.</param>
    /// <param name="request">The request. The caller must not modify it afterward.</param>
    /// <param name="ct">The deadline. If the token cannot be canceled, <see cref="KeyspaceOptions.RequestTimeout"/> applies.</param>
    internal async ValueTask<KvReply> ExecuteAsync(string key, KvRequest request, CancellationToken ct)
    {
        // Fast path: most reads need no routing or retries. A read that fails here continues on the normal path, at the leader.
        // A handler's read needs that path for its ID.
        var readsLocally = request.OpCase == KvRequest.OpOneofCase.Get && _here is not null && CallScope.Current is null
            && _state.Map is { } map && _state.Whom(map.Find(key).Id, isRead: true, attempt: 0) == _state.Address;
        if (readsLocally && await _here!.ExecuteAsync(request, _caller.AttemptTimeout).UntilAsync(ct) is { Failure: null } read) return read;
        if ((RequestValidation.CheckKey(key) ?? RequestValidation.Check(request)) is { } invalid) return new KvReply { Failure = invalid };
        if (request.Turn is { } turn)
            return (await PutInTurnAsync(request.Put, request.IdempotencyKey, TimeSpan.FromMilliseconds(turn.WaitMs), ct)).Reply;
        var routed = PartitionRequest.Of(key, request);
        var (answer, failure) = await _caller.CallAsync(readsLocally ? routed with { EarlierAttempts = 1 } : routed, ct);
        return answer?.KvReply ?? new KvReply { Failure = failure, Version = failure!.KeyVersion, Partition = _state.Map?.Find(key).Id ?? 0 };
    }
}
