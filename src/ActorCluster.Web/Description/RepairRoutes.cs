using System.ComponentModel;
using System.Text.Json;
using ActorCluster.Links.Access;
using ActorCluster.Protocol.Access;
using ActorCluster.Web.Access;
using ActorCluster.Web.Keys;
using ActorCluster.Web.Repair;
using ActorCluster.Web.Routing;
using Microsoft.AspNetCore.Mvc;
using static ActorCluster.Web.Description.Routes;

namespace ActorCluster.Web.Description;

/// <summary>Declares the routes of <see cref="RepairHandler"/>.</summary>
static class RepairRoutes
{
    public const string EnumNames = "Shows the enums in a state by name, even if they are stored as numbers.";

    const string Change = "It ends the grain's activation and is audited. With tokens, it requires an operator.";
    const string Erasure = "It is audited, and safe to retry after a failure. With tokens, it requires an operator.";
    const string Version = "The version that the grain must have, or `any`. Version 0 means that nothing is stored.";
    const string AllowUnknown = "Stores properties that the type does not declare, and discards stored data that JSON does not show.";

    static readonly RouteGroup Repairs = new("Repair", 400, 401, 403, 404, 503, 504) { BudgetsResponses = true };

    public static HttpResource[] Declare() =>
    [
        new HttpResource(Repairs, RightOf, RepairPaths.Grain)
            .Get("InspectGrain", Run(RepairOperation.Inspect), signature => signature((
                    string kind,
                    string identity,
                    [FromQuery(Name = "enum-names"), Description(EnumNames)] bool? enumNames,
                    [AsParameters] Timed timed) => Returns<GrainDetailsView>())
                .Is(
                    "Returns a grain's state, version, collections and reminders without activating it",
                    "Operators also get its pending sends, dead letters and last exception.")),

        new HttpResource(Repairs, RightOf, RepairPaths.State)
            .Get("ReadGrainState", Run(RepairOperation.ReadState), signature => signature((
                    string kind,
                    string identity,
                    [FromQuery(Name = "enum-names"), Description(EnumNames)] bool? enumNames,
                    [AsParameters] Timed timed) => Returns<JsonElement>())
                .Is("Returns only a grain's state, with its version as the ETag").Fails(409))
            .Put("ReplaceGrainState", Run(RepairOperation.Replace), signature => signature((
                    string kind,
                    string identity,
                    [Description(Version)] string version,
                    [FromQuery(Name = "allow-unknown"), Description(AllowUnknown)] bool? allowUnknown,
                    [AsParameters] Once once) => Returns<RepairResultView>())
                .Accepts<object>("application/json").Is("Validates a state against its type and stores it", Change).Fails(409, 412, 413))
            .Delete("DeleteGrainState", Run(RepairOperation.Delete), signature => signature((
                    string kind, string identity, [Description(Version)] string version, [AsParameters] Once once) => Returns<RepairResultView>())
                .Is("Deletes a grain's state, collections and reminders", Change).Fails(409, 412)),

        new HttpResource(Repairs, RightOf, RepairPaths.Collection)
            .Get("ReadGrainCollection", Run(RepairOperation.ReadCollection), signature => signature((
                    string kind,
                    string identity,
                    string name,
                    [Description("The `next` of the previous page.")] string? after,
                    [Description("The page size, from 1 to 1000. The default is 100.")] int? limit,
                    [AsParameters] Timed timed) => Returns<CollectionPageView>())
                .Is("Returns one page of a grain's durable collection")),

        new HttpResource(Repairs, RightOf, RepairPaths.Grain + "/reminders/{name}")
            .Delete("CancelReminder", Run(RepairOperation.CancelReminder), Reminder("Removes a reminder")),

        new HttpResource(Repairs, RightOf, RepairPaths.Grain + "/reminders/{name}/fire")
            .Post("FireReminder", Run(RepairOperation.FireReminder), Reminder("Fires a reminder now; a repeating one keeps its schedule")),

        new HttpResource(Repairs, RightOf, RepairPaths.Grain + "/deactivate")
            .Post("DeactivateGrain", Run(RepairOperation.Deactivate), signature =>
                signature((string kind, string identity, [AsParameters] Timed timed) => Returns<RepairResultView>())
                    .Is("Deactivates a grain", Change)),

        new HttpResource(Repairs, _ => AccessRight.Operate, RepairPaths.Erasures)
            .Post("Erase", (api, request) => api.Repair.EraseAsync(request.Http, request.Caller), signature =>
                signature(() => Returns<ErasureReceiptView>()).Accepts<ErasureRequestView>("application/json")
                    .Is("Erases an identity from kinds, workflow types and keyed topics, and returns a receipt", Erasure).Fails(409, 413)),
    ];

    static RouteDescription Reminder(string summary) => signature =>
        signature((string kind, string identity, string name, [AsParameters] Once once) => Returns<RepairResultView>())
            .Is(summary, Change).Fails(409);

    static AccessRight RightOf(RoutedRequest request) => HttpRights.IsRead(request.Http.Request.Method)
        ? new(AccessRole.Reader, AccessScope.Kinds, KvPath.TryDecode(request.Argument, out var kind) is null ? kind : "")
        : AccessRight.Operate;

    static RouteHandler Run(RepairOperation operation) =>
        (api, request) => api.Repair.HandleAsync(request.Http, operation, request.Path.ToString(), request.Caller);
}
