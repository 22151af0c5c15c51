using System.ComponentModel;
using System.Text.Json;
using ActorCluster.Web.Access;
using ActorCluster.Web.Input;
using ActorCluster.Web.Routing;
using ActorCluster.Web.Workflows;
using Microsoft.AspNetCore.Mvc;
using static ActorCluster.Web.Description.Routes;

namespace ActorCluster.Web.Description;

/// <summary>Declares the routes of <see cref="WorkflowsHandler"/>.</summary>
static class WorkflowRoutes
{
    const string Path = WorkflowsHandler.Path;
    const string Instance = Path + "/{name}/{id}";
    const string Json = "application/json";
    const string Pages = "The response is the protobuf JSON of `History` in workflows.proto. More pages follow while the last position is below "
        + "`state.entries`. Start over if `state.runId`, `state.restarts` or `state.retries` changes.";
    const string Batches = "Each request changes one page of the instances that match the filter and to whose status the action applies. "
        + "To change exactly what a dry run has listed, send its `selection` in the body instead of a filter. An instance whose status has changed "
        + "or whose ID has started again is then skipped. "
        + "Check `failures`, because the response is 200 even if it lists some.";
    const string Updates = "An empty body stands for `{}`. The response is 200 with the result, 409 if the update was rejected, and 500 if its "
        + "handler has failed. It is 202 if the instance is paused or the deadline has passed; `Location` then leads to the outcome.";
    const string Retries = "All other operations keep their outcomes. If the code has already compensated, the instance fails again within "
        + "moments, and its `reason` says so.";

    static readonly RouteGroup Workflows =
        new("Workflows", 400, 401, 403, 404, 503, 504) { BudgetsResponses = true, NotFoundHint = "Encode a slash within an ID as %2F." };

    static readonly Delegate Change = (string name, string id, [AsParameters] Once once) => Returns<JsonElement>();

    public static HttpResource[] Declare() =>
    [
        new HttpResource(Workflows, HttpRights.AnyToken, Path, Path + "/")
            .Get("ListWorkflowNames", (api, request) => api.Workflows.ListNamesAsync(Read(request), request.Caller), signature => signature((
                    [Description("Also counts the instances of each workflow by status.")] bool? counts,
                    [AsParameters] Timed timed) => Returns<WorkflowNamesView>())
                .Is("Lists the names of the deployed workflows")),

        new HttpResource(Workflows, HttpRights.Workflow, Path + "/{name}")
            .Get("ListWorkflows", (api, request) => api.Workflows.ListAsync(Read(request)), signature =>
                signature((string name, [AsParameters] Selection selection, [AsParameters] Timed timed) => Returns<WorkflowPageView>())
                    .Is("Lists the instances of a workflow").Fails(409))
            .Post("ChangeWorkflows", (api, request) => api.Workflows.ChangeManyAsync(Read(request)), signature => signature((
                    string name,
                    [Description("cancel, terminate, resume or retry.")] string action,
                    [Description("The reason of a termination.")] string? reason,
                    [Description("Selects all instances. Either this, a filter or a body is required.")] bool? all,
                    [Description("Only lists the instances that would be changed.")] bool? dryRun,
                    [AsParameters] Selection selection,
                    [AsParameters] Once once) => Returns<WorkflowBatchView>())
                .Accepts<WorkflowSelectionView>(isOptional: true, Json)
                .Is("Cancels, terminates, resumes or retries the instances that match a filter", Batches).Fails(409)),

        new HttpResource(Workflows, HttpRights.Workflow, Instance)
            .Get("GetWorkflow", (api, request) => api.Workflows.DescribeAsync(Read(request)), signature =>
                signature((string name, string id, [AsParameters] Timed timed) => Returns<WorkflowView>())
                    .Is("Returns an instance's status, and its result or error")),

        new HttpResource(Workflows, HttpRights.Workflow, Instance + "/history")
            .Get("GetWorkflowHistory", (api, request) => api.Workflows.ReadHistoryAsync(Read(request)), signature => signature((
                    string name,
                    string id,
                    [Description("The last position of the previous page.")] int? after,
                    [AsParameters] Timed timed) => Returns<JsonElement>())
                .Is("Returns a page of an instance's history", Pages)),

        new HttpResource(Workflows, HttpRights.Workflow, Instance + "/inspection")
            .Get("InspectWorkflow", (api, request) => api.Workflows.InspectAsync(Read(request)), signature => signature((
                    string name,
                    string id,
                    [Description("The number of the last signal of the previous page.")] long? after,
                    [AsParameters] Timed timed) => Returns<JsonElement>())
                .Is(
                    "Returns what an instance waits for, and a page of its buffered signals",
                    "The response is the protobuf JSON of `Inspection` in workflows.proto.")),

        new HttpResource(Workflows, HttpRights.Workflow, Instance + "/start")
            .Post("StartWorkflow", (api, request) => api.Workflows.StartAsync(Read(request)), signature => signature((
                    string name,
                    string id,
                    [Description("A key by which lists can find the instance.")] string? businessKey,
                    [Description("Replaces an instance that has ended.")] bool? reuseId,
                    [AsParameters] Once once) => Returns<JsonElement>())
                .Accepts<object>(Json)
                .Is("Starts an instance with the body as its input", "The same input again does nothing, and another input returns 409.")
                .Fails(409, 413)),

        new HttpResource(Workflows, HttpRights.Workflow, Instance + "/signal/{signal}")
            .Post("SignalWorkflow", (api, request) => api.Workflows.SignalAsync(Read(request)), signature => signature((
                    string name,
                    string id,
                    [Description("The name of the signal's type.")] string signal,
                    [Description("A correlation key. Only a wait with the same key receives the signal.")] string? key,
                    [AsParameters] Once once) => Returns<JsonElement>())
                .Accepts<object>(Json)
                .Is("Sends the body as a signal", "It is buffered, also before the start. The history records a value that does not fit its type.")
                .Fails(409, 413)),

        new HttpResource(Workflows, HttpRights.Workflow, Instance + "/signals/{number}")
            .Delete("RemoveWorkflowSignal", (api, request) => api.Workflows.RemoveSignalAsync(Read(request)), signature => signature((
                    string name,
                    string id,
                    [Description("The signal's number in the inspection.")] long number,
                    [AsParameters] Once once) => Returns<JsonElement>())
                .Is("Removes a buffered signal").Fails(409)),

        new HttpResource(Workflows, HttpRights.WorkflowQuery, Instance + "/query/{query}")
            .Post("QueryWorkflow", (api, request) => api.Workflows.QueryAsync(Read(request)), signature => signature((
                    string name,
                    string id,
                    [Description("The name of the query's type.")] string query,
                    [AsParameters] Timed timed) => Returns<JsonElement>())
                .Accepts<object>(isOptional: true, Json)
                .Is("Runs the body as a query, and returns its result", "It changes nothing, so a reader may call it. An empty body stands for `{}`.")
                .Fails(409, 413)),

        new HttpResource(Workflows, HttpRights.Workflow, Instance + "/update/{update}")
            .Post("UpdateWorkflow", (api, request) => api.Workflows.UpdateAsync(Read(request)), signature => signature((
                    string name,
                    string id,
                    [Description("The name of the update's type.")] string update,
                    [Description("An update with this ID runs once. The default is the `Idempotency-Key`, or else a new ID.")] string? updateId,
                    [AsParameters] Once once) => Returns<UpdateView>())
                .Accepts<object>(isOptional: true, Json)
                .Produces<UpdateView>().Produces<UpdateView>(StatusCodes.Status202Accepted)
                .Is("Submits the body as an update, and waits for its outcome", Updates).Fails(409, 413, 500)),

        new HttpResource(Workflows, HttpRights.Workflow, Instance + "/updates/{update}")
            .Get("GetWorkflowUpdate", (api, request) => api.Workflows.ReadUpdateAsync(Read(request)), signature => signature((
                    string name,
                    string id,
                    [Description("The ID of the update.")] string update,
                    [Description("Waits until the update has an outcome, the instance is paused or the deadline has passed.")] bool? wait,
                    [AsParameters] Timed timed) => Returns<UpdateView>())
                .Is("Returns an update's status, and its result or error")),

        Forward("cancel", "CancelWorkflow", signature => signature(Change).Is("Cancels an instance, whose code can then compensate")),

        Forward("terminate", "TerminateWorkflow", signature => signature(Change).Accepts<WorkflowTermination>(isOptional: true, Json)
            .Is("Ends an instance and its children without running their code")),

        Forward("resume", "ResumeWorkflow", signature => signature(Change).Is("Resumes a paused instance").Fails(409)),

        Forward("retry", "RetryWorkflow", signature => signature(Change)
            .Is("Runs the failed operations of a failed instance again", Retries).Fails(409)),

        Forward("restart", "RestartWorkflow", signature => signature(Change).Accepts<WorkflowRestart>(Json)
            .Is("Runs a paused or ended instance again from the body's `step` or `operation`").Fails(409)),

        new HttpResource(Workflows, HttpRights.AnyToken, Path + "/{*unknown}"),
    ];

    /// <summary>Declares a route that passes its body to the grain's method of the same name.</summary>
    static HttpResource Forward(string action, string method, RouteDescription description) =>
        new HttpResource(Workflows, HttpRights.Workflow, $"{Instance}/{action}")
            .Post(method, (api, request) => api.Workflows.ChangeAsync(Read(request), method), description);

    static WorkflowRequest Read(RoutedRequest request) => new(request.Http, request.Path.ToString());

    readonly record struct Selection(
        [property: FromQuery(Name = "status"), Description(WorkflowKinds.Statuses + ".")] string? Status,
        [property: FromQuery(Name = "version"), Description("Selects the instances of this version.")] int? Version,
        [property: FromQuery(Name = "businessKey"), Description("Selects the instances with this business key.")] string? BusinessKey,
        [property: FromQuery(Name = "startedSince"), Description($"Selects those started at or after {ZonedTime.Description}.")] string? Since,
        [property: FromQuery(Name = "startedBefore"), Description("Selects those started before a time of the same form.")] string? Before,
        [property: FromQuery(Name = "limit"), Description("The page size, from 1 to 1000. The default is 100.")] int? Limit,
        [property: FromQuery(Name = "after"), Description("The `next` of the previous response.")] string? After);

    sealed record WorkflowTermination(string? Reason = null);

    sealed record WorkflowRestart(
        [property: Description("Selects the last operation with this name.")] string? Step = null,
        [property: Description("Selects the operation with this number instead.")] int? Operation = null);
}
