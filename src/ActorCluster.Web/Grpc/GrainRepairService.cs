using ActorCluster.Calls;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.V1;
using ActorCluster.Web.Repair;
using Google.Protobuf;
using Grpc.Core;

namespace ActorCluster.Web.Grpc;

/// <summary>Inspects and repairs single grains.</summary>
sealed class GrainRepairService(GrpcApi api) : GrainRepair.GrainRepairBase
{
    readonly RepairOperations _repairs = new(api.Admin);

    public override Task<GrainInspection> Get(InspectGrainRequest request, ServerCallContext context) =>
        ReadAsync(request, context, new() { Kind = request.Kind, Identity = request.Identity, Inspect = new() }, reply => InfoOf(reply.Details));

    public override Task<ListGrainItemsReply> ListItems(ListGrainItemsRequest request, ServerCallContext context)
    {
        var limit = request.Limit == 0 ? RepairRules.DefaultPageItems : int.CreateSaturating(request.Limit);
        var read = new ReadCollection { Name = request.Collection, After = request.After, Limit = limit };
        return ReadAsync(request, context, new() { Kind = request.Kind, Identity = request.Identity, ReadCollection = read }, reply =>
            new ListGrainItemsReply { Items = { reply.Page.Items.Select(InfoOf) }, Next = reply.Page.Next });
    }

    public override Task<RepairGrainReply> ReplaceState(ReplaceGrainStateRequest request, ServerCallContext context)
    {
        var replace = new ReplaceState { Json = ByteString.CopyFromUtf8(request.Json), AllowUnknown = request.AllowUnknown };
        var repair = new RepairRequest { Kind = request.Kind, Identity = request.Identity, Replace = replace };
        if (request.HasIfVersion) repair.IfVersion = request.IfVersion;
        return ChangeAsync(request, context, repair, request.IdempotencyKey, needsVersion: !request.AnyVersion);
    }

    public override Task<RepairGrainReply> DeleteState(DeleteGrainStateRequest request, ServerCallContext context)
    {
        var repair = new RepairRequest { Kind = request.Kind, Identity = request.Identity, Delete = true };
        if (request.HasIfVersion) repair.IfVersion = request.IfVersion;
        return ChangeAsync(request, context, repair, request.IdempotencyKey, needsVersion: !request.AnyVersion);
    }

    public override Task<RepairGrainReply> CancelReminder(GrainReminderRequest request, ServerCallContext context) => ChangeAsync(
        request, context, new() { Kind = request.Kind, Identity = request.Identity, CancelReminder = request.Name }, request.IdempotencyKey);

    public override Task<RepairGrainReply> FireReminder(GrainReminderRequest request, ServerCallContext context) => ChangeAsync(
        request, context, new() { Kind = request.Kind, Identity = request.Identity, FireReminder = request.Name }, request.IdempotencyKey);

    public override Task<RepairGrainReply> Deactivate(DeactivateGrainRequest request, ServerCallContext context) =>
        ChangeAsync(request, context, new() { Kind = request.Kind, Identity = request.Identity, Deactivate = true }, "");

    Task<T> ReadAsync<T>(IMessage request, ServerCallContext context, RepairRequest read, Func<RepairReply, T> convert) =>
        api.ReadAsync(request, context, async ct => convert(await SendAsync(context, read, "", ct).ConfigureAwait(false)));

    Task<RepairGrainReply> ChangeAsync(IMessage request, ServerCallContext context, RepairRequest repair, string key, bool needsVersion = false) =>
        api.WriteAsync(request, context, async ct =>
        {
            if (needsVersion && !repair.HasIfVersion)
                throw GrpcErrors.Of(Failures.NotExecuted(ErrorCode.InvalidArgument, "the condition is missing; set if_version or any_version"));
            var result = (await SendAsync(context, repair, key, ct).ConfigureAwait(false)).Result;
            return new RepairGrainReply { Version = result.Version, WasActive = result.WasActive };
        });

    async Task<RepairReply> SendAsync(ServerCallContext context, RepairRequest request, string key, CancellationToken ct)
    {
        var http = context.GetHttpContext();
        var reply = await _repairs.SendAsync(http, http.Features.Get<Caller>(), request, IdempotencyKey.Of(context, key), ct).ConfigureAwait(false);
        return reply.Failure is { } failure ? throw GrpcErrors.Of(failure) : reply;
    }

    static GrainInspection InfoOf(GrainDetails grain) => new()
    {
        Partition = grain.Partition,
        Version = grain.Version,
        StateVersion = grain.StateVersion,
        State = grain.State,
        StateJson = grain.StateJson,
        StateError = grain.StateError,
        ActiveOn = grain.ActiveOn,
        IdleSinceMs = grain.IdleSinceMs,
        ExpiresMs = grain.ExpiresMs,
        Collections = { grain.Collections.Select(c => new InspectedCollection { Name = c.Name, Shape = c.Shape, Count = c.Count }) },
        Reminders = { grain.Reminders.Select(InfoOf) },
        Restricted = grain.Restricted,
        PendingSends = { grain.PendingSends.Select(InfoOf) },
        DeadLetters = { grain.DeadLetters.Select(DeadLettersService.InfoOf) },
        Truncated = grain.Truncated,
        LastException = grain.LastException is { } last
            ? new() { AtMs = last.UnixMs, Node = last.Node, Method = last.Method, Exception = DeadLettersService.InfoOf(last.Exception) }
            : null,
    };

    static InspectedReminder InfoOf(ReminderDetails reminder) => new()
    {
        Name = reminder.Name,
        DueMs = reminder.DueMs,
        Method = reminder.Method,
        PeriodMs = reminder.PeriodMs,
        Cron = reminder.Cron,
        TimeZone = reminder.TimeZone,
        Attempts = reminder.Attempts,
        ArgumentsJson = reminder.ArgumentsJson,
    };

    static InspectedSend InfoOf(SendDetails send) =>
        new() { Kind = send.Kind, Identity = send.Identity, Method = send.Method, Attempts = send.Attempts, ArgumentsJson = send.ArgumentsJson };

    static InspectedItem InfoOf(CollectionItem item) =>
        item.IsJson ? new() { Key = item.Key, Json = item.Value.ToStringUtf8() } : new() { Key = item.Key, Protobuf = item.Value };
}
