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
        return found.IsCompletedSuccessfully ? CallAsync(found.Result) : CallWhenJoinedAsync();

        async Task<TReply> CallWhenJoinedAsync() => await CallAsync(await found.ConfigureAwait(false)).ConfigureAwait(false);

        Task<TReply> CallAsync(ClusterNode joined) =>
            (idempotencyKey.Length == 0 ? joined.Grains : joined.Grains.Once(idempotencyKey)).CallAsync(method, kind, identity, message, ct);
    }
}
