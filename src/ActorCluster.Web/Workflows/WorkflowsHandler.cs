using System.Text;
using System.Text.Json;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Web.Admin;
using ActorCluster.Web.Input;
using ActorCluster.Web.Keys;
using ActorCluster.Web.Queries;
using Google.Protobuf;
using Reply = (Google.Protobuf.ByteString? Json, ActorCluster.Protocol.Failure? Failure);

namespace ActorCluster.Web.Workflows;

/// <summary>Serves /v1/workflows with grain queries and JSON grain calls, so this node needs none of a workflow's code.</summary>
sealed class WorkflowsHandler(IKvOperations node, IAdminQueries admin, Deadlines deadlines, MemoryShare bodies)
{
    public const string Path = "/v1/workflows";

    static Reply Starting => Rejection(ErrorCode.NotAMember, "this node is starting");

    public ValueTask ListNamesAsync(HttpContext http, Caller? caller) => RespondAsync(http, async _ =>
    {
        if (await admin.DeploymentAsync(http.RequestAborted) is not { } report) return Starting;
        var names = WorkflowKinds.NamesIn(report)
            .Where(name => caller?.Refusal(GrainQueryOperations.RightOf(WorkflowKinds.KindOf(name), scans: false)) is null);
        return (JsonOf(new WorkflowNamesView([.. names])), null);
    });

    public ValueTask ListAsync(WorkflowRequest request) => RespondAsync(request.Http, ct =>
        GrainQueryOperations.RunAsync(admin, request.Kind, async all =>
        {
            var query = WorkflowKinds.Select(all, request.Text("status"), request.Number("version")).WithState();
            var page = await query.ToPageAsync(request.Number("limit") ?? GrainQuery.DefaultPageSize, request.Text("after"), ct);
            return JsonOf(WorkflowPageView.Of(page));
        }));

    public ValueTask DescribeAsync(WorkflowRequest request) =>
        RespondAsync(request.Http, ct => ReadAsync(request, "DescribeWorkflow", new { }, (view, _) => JsonOf(view), ct));

    public ValueTask ReadHistoryAsync(WorkflowRequest request) =>
        RespondAsync(request.Http, ct => ReadAsync(request, "ReadHistory", new { after = request.Number("after") }, (_, page) => page, ct));

    public ValueTask StartAsync(WorkflowRequest request) => ChangeAsync(request, "StartWorkflow", input => new { input });

    public ValueTask SignalAsync(WorkflowRequest request) => ChangeAsync(request, "SignalWorkflow", value => new { name = request.Signal, value });

    /// <summary>Calls a method that changes an instance.</summary>
    /// <param name="request">The request.</param>
    /// <param name="method">The name of the grain's method.</param>
    /// <param name="wrap">Builds the method's message from the body. Without it, the body is the message.</param>
    public ValueTask ChangeAsync(WorkflowRequest request, string method, Func<string, object>? wrap = null) => RespondAsync(request.Http, async ct =>
    {
        var (body, problem) = await RequestBody.ReadAsync(request.Http, bodies, ct, mayBeEmpty: true);
        try
        {
            if ((problem ?? JsonCheck.Check(body.Span, "the body")) is { } invalid) return (null, invalid);
            if (wrap is not null && body.IsEmpty) return Rejection(ErrorCode.InvalidArgument, "the body is empty; expected a JSON value");
            var message = wrap is null ? body : JsonOf(wrap(Encoding.UTF8.GetString(JsonCheck.WithoutPreamble(body.Span))));
            return await CallAsync(request, method, message, onlyReads: false, ct);
        }
        finally
        {
            if (body.Length > 0) bodies.Give(body.Length);
        }
    });

    static ByteString JsonOf(object value) => UnsafeByteOperations.UnsafeWrap(JsonSerializer.SerializeToUtf8Bytes(value, WorkflowView.Json));

    static Reply Rejection(ErrorCode code, string message) => (null, Failures.NotExecuted(code, message));

    /// <summary>Returns the cause of a rejection. A node of release 0.4.0 names none, so its messages decide while it can be a member.</summary>
    ErrorCode CodeOf(Failure rejection) => rejection.Message.Split(' ', 3) switch
    {
        _ when rejection.Cause is ErrorCode.InvalidArgument or ErrorCode.NotFound or ErrorCode.Conflict => rejection.Cause,
        _ when admin.Members()?.Capability >= Membership.Capabilities.RefusalCauses => ErrorCode.Refused,
        ["invalid" or "specify", ..] => ErrorCode.InvalidArgument,
        ["workflow", ..] when rejection.Message.EndsWith(WorkflowKinds.Missing, StringComparison.Ordinal) => ErrorCode.NotFound,
        ["workflow", ..] or ["the", "workflow", ..] => ErrorCode.Conflict,
        _ => ErrorCode.Refused,
    };

    async Task<Reply> ReadAsync(
        WorkflowRequest request, string method, object message, Func<WorkflowView, ByteString, ByteString> select, CancellationToken ct)
    {
        var (json, failure) = await CallAsync(request, method, JsonOf(message), onlyReads: true, ct);
        if (failure is not null) return (null, failure);
        return WorkflowView.Of(request.Id, json!.ToStringUtf8()) is { Exists: true } view
            ? (select(view, json), null)
            : Rejection(ErrorCode.NotFound, $"workflow {request.Name}/{request.Id} {WorkflowKinds.Missing}");
    }

    async Task<Reply> CallAsync(WorkflowRequest request, string method, ByteString message, bool onlyReads, CancellationToken ct)
    {
        if (node.Grains is not { } grains) return Starting;
        var key = onlyReads ? "" : IdempotencyKey.Of(request.Http);
        var (json, failure) = await grains.CallAsync(request.Kind, request.Id, method, message, isProtobuf: false, key, onlyReads, ct);
        return (json, failure is { Code: ErrorCode.Refused } ? new Failure(failure) { Code = CodeOf(failure) } : failure);
    }

    async ValueTask RespondAsync(HttpContext http, Func<CancellationToken, Task<Reply>> run)
    {
        Reply reply;
        try
        {
            reply = deadlines.TryRead(http, out var timeout) is { } invalid ? (null, invalid) : await run(deadlines.After(timeout));
        }
        catch (FormatException e)
        {
            reply = Rejection(ErrorCode.InvalidArgument, e.Message);
        }

        http.Response.ContentType = "application/json";
        if (reply.Failure is { } failure) await JsonResponse.WriteAsync(http, failure);
        else await HttpMemory.SendAsync(http, reply.Json!.Memory);
    }
}
