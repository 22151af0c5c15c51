using System.Security.Claims;
using Microsoft.AspNetCore.Mvc;

namespace EdgeControlPlane;

public static class NodeEndpoints
{
    public static void MapNodes(this IEndpointRouteBuilder app)
    {
        var nodes = app.MapGroup("/api/v1/nodes").WithTags("Nodes");
        nodes.MapPost("/register", async (RegisterNode node, HttpRequest request, NodeTokens tokens, IGrainCaller grains) =>
        {
            node.Check().Throw();
            var id = node.Key is null ? request.NewId() : NodeTokens.HashOf(node.Key)[..32];
            var token = await tokens.IssueAsync(id);
            var info = await grains.EdgeNode(id).Register(node, NodeTokens.HashOf(token));
            return TypedResults.Created($"/api/v1/nodes/{id}", new RegisteredNode(info, token));
        }).RequireAuthorization(Access.Install);
        nodes.MapDelete("/{id}", async (string id, IGrainCaller grains) =>
            await grains.EdgeNode(id).Remove() ? TypedResults.NoContent() : throw Missing(id)).RequireAuthorization(Access.Operate);

        var look = nodes.MapGroup("").RequireAuthorization(Access.Look);
        look.MapGet("/", async (
            string? region, [FromQuery(Name = "status")] string? wanted, int? limit, string? from, IGrainCaller grains, CancellationToken ct) =>
        {
            var status = StatusOf(wanted);
            return await grains.Nodes().Where(n => (region == null || n.Info!.Region == region) && (status == null || n.Info!.Status == status))
                .PageAsync(limit, from, node => node.State.Info, ct);
        });
        look.MapGet("/{id}", async (string id, IGrainCaller grains) => await grains.EdgeNode(id).Show() ?? throw Missing(id));
        look.MapGet("/{id}/syncs", (string id, int? limit, string? from, Table<SyncRow> syncs, CancellationToken ct) =>
            Paging.PageAsync(limit, options => syncs.QueryPartAsync(id, null, options with { Backwards = true }, from, ct)));

        var log = app.ServiceProvider.GetRequiredService<ILogger<EdgeNodeGrain>>();
        var own = nodes.MapGroup("/{id}").RequireAuthorization(Access.ThisNode);
        own.MapPost("/heartbeat", [ChecksToken] async (string id, Heartbeat? beat, ClaimsPrincipal node, FleetRevision fleet, IGrainCaller grains) =>
        {
            beat ??= new Heartbeat();
            beat.Check().Throw();
            var reply = await grains.EdgeNode(id).Heartbeat(node.TokenHash(), beat, fleet.Newest) ?? throw new UnauthenticatedException();
            log.Failures(id, beat.Functions);
            return reply;
        }).AddEndpointFilter(new ConcurrencyLimitFilter(atOnce: 64 * Environment.ProcessorCount, waiting: 500));
        own.MapGet("/sync", (string id, IGrainCaller grains) => grains.EdgeNode(id).Plan(null));
        own.MapPost("/sync", (string id, PresentState present, IGrainCaller grains) =>
        {
            present.Check().Throw();
            return grains.EdgeNode(id).Plan(present);
        });
        own.MapPost("/sync/ack", async (string id, SyncAck ack, IGrainCaller grains) =>
        {
            ack.Check().Throw();
            await grains.EdgeNode(id).Acknowledge(ack);
            log.Failures(id, ack.Result);
            Operations.CountSync(ack.Result.Success);
            return new { Status = "acked" };
        });
    }

    static NodeStatus? StatusOf(string? text) => text is null ? null
        : text.All(char.IsAsciiLetter) && Enum.TryParse<NodeStatus>(text, ignoreCase: true, out var status) ? status
        : throw new InvalidRequestException("status", "must be online, syncing or offline");

    static NotFoundException Missing(string id) => new($"node {id}");
}
