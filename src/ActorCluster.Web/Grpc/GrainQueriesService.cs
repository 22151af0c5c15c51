using ActorCluster.Protocol.V1;
using ActorCluster.Web.Queries;
using Google.Protobuf;
using Grpc.Core;

namespace ActorCluster.Web.Grpc;

/// <summary>Lists, queries and counts stored grains.</summary>
sealed class GrainQueriesService(GrpcApi api) : GrainQueries.GrainQueriesBase
{
    public override Task<ListGrainsReply> List(ListGrainsRequest request, ServerCallContext context) =>
        RunAsync(request, request.Kind, context, async (grains, ct) =>
        {
            var limit = request.Limit == 0 ? GrainQuery.DefaultPageSize : int.CreateSaturating(request.Limit);
            var page = await grains.WithPrefix(request.Prefix).Where(request.Filter).AllowScan(request.Scan).OrderBy(request.OrderBy)
                .Descending(request.Reverse).WithState(request.State).ToPageAsync(limit, request.After, ct).ConfigureAwait(false);
            return new ListGrainsReply { Grains = { page.Items.Select(MessageOf) }, Next = page.Next ?? "", Examined = (ulong)page.Examined };
        });

    public override Task<GetGrainCountReply> GetCount(GetGrainCountRequest request, ServerCallContext context) =>
        RunAsync(request, request.Kind, context, async (grains, ct) =>
        {
            var page = await grains.WithPrefix(request.Prefix).Where(request.Filter).AllowScan(request.Scan).CountPageAsync(request.After, ct)
                .ConfigureAwait(false);
            return new GetGrainCountReply { Count = (ulong)page.Count, Next = page.Next ?? "" };
        });

    public override Task<ListGrainIndexesReply> ListIndexes(ListGrainIndexesRequest request, ServerCallContext context) =>
        RunAsync(request, request.Kind, context, async (grains, ct) =>
            new ListGrainIndexesReply { Indexes = { (await grains.GetIndexesAsync(ct).ConfigureAwait(false)).Select(MessageOf) } });

    Task<T> RunAsync<T>(IMessage request, string kind, ServerCallContext context, Func<GrainQuery, CancellationToken, Task<T>> run) where T : class =>
        api.ReadAsync(request, context, async ct =>
        {
            var (reply, failure) = await GrainQueryOperations.RunAsync(api.Admin, context.GetHttpContext(), kind, grains => run(grains, ct))
                .ConfigureAwait(false);
            return reply ?? throw GrpcErrors.Of(failure!);
        });

    static ListedGrain MessageOf(GrainEntry grain) => new()
    {
        Identity = grain.Identity,
        Version = grain.Version,
        Bytes = (uint)grain.Bytes,
        StateJson = grain.StateJson ?? "",
        StateError = grain.StateError ?? "",
        ChangedMs = (ulong)(grain.ChangedAt?.ToUnixTimeMilliseconds() ?? 0),
        ChangedBy = grain.ChangedBy ?? "",
    };

    static ListedGrainIndex MessageOf(GrainIndexProgress index) => new()
    {
        Name = index.Name,
        Phase = index.Phase.ToString(),
        Partitions = (uint)index.Partitions,
        ReadyPartitions = (uint)index.ReadyPartitions,
        IndexedGrains = (ulong)index.IndexedGrains,
        RemainingGrains = (ulong)index.RemainingGrains,
    };
}
