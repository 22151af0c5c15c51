using ActorCluster.Calls.Observers;
using ActorCluster.Calls.Queries;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Hosting;

/// <summary>Calls grains through the application's node.</summary>
sealed class NodeGrains(NodeWhenJoined node, string idempotencyKey = "") : IGrainCaller, IGrainQueryProvider, IObserverHost, IKindResolver
{
    public ObserverRegistry Observers => node.Node.Observers;

    public IGrainCaller Once(string idempotencyKey) => new NodeGrains(node, idempotencyKey);

    public string HostedKindOf(string kind) =>
        node.Node is { Starting: "", Joined.IsCompletedSuccessfully: true } ? IKindResolver.Of(node.Node.Grains).HostedKindOf(kind) : kind;

    async Task<GrainQueryResult> IGrainQueryProvider.QueryAsync(GrainQuerySpec query, string? after, CancellationToken ct) =>
        await ((IGrainQueryProvider)(await node.GetAsync(ct).ConfigureAwait(false)).Grains).QueryAsync(query, after, ct).ConfigureAwait(false);

    public async Task<T> RunTransactionAsync<T>(Func<Task<T>> block, CancellationToken ct = default) =>
        await (await node.GetAsync(ct)).Grains.Once(idempotencyKey).RunTransactionAsync(block, ct);

    public Task<TReply> CallAsync<TMessage, TReply>(
        GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default)
    {
        var found = node.GetAsync(ct);
        return found.IsCompletedSuccessfully
            ? GrainsOf(found.Result).CallAsync(method, kind, identity, message, ct)
            : CallWhenJoinedAsync(found, method, kind, identity, message, ct);
    }

    async Task<TReply> CallWhenJoinedAsync<TMessage, TReply>(
        ValueTask<ClusterNode> joined, GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct) =>
        await GrainsOf(await joined.ConfigureAwait(false)).CallAsync(method, kind, identity, message, ct).ConfigureAwait(false);

    IGrainCaller GrainsOf(ClusterNode joined) => idempotencyKey.Length == 0 ? joined.Grains : joined.Grains.Once(idempotencyKey);
}
