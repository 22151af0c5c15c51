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
sealed partial class WorkflowsHandler(IKvOperations node, IAdminQueries admin, Deadlines deadlines, MemoryShare bodies, TimeProvider time)
{
    public const string Path = "/v1/workflows";

    static Reply Starting => Rejection(ErrorCode.NotAMember, "this node is starting");

    public ValueTask ListNamesAsync(WorkflowRequest request, Caller? caller) => RespondAsync(request.Http, async ct =>
    {
        if (await admin.DeploymentAsync(request.Http.RequestAborted) is not { } report) return Starting;
        var names = WorkflowKinds.NamesIn(report)
            .Where(name => caller?.Refusal(GrainQueryOperations.RightOf(WorkflowKinds.KindOf(name), scans: false)) is null)
            .ToList();
        return (JsonOf(new WorkflowNamesView(names, request.Flag("counts") ? await CountAsync(request.Http, names, ct) : null)), null);
    });

    public ValueTask ListAsync(WorkflowRequest request) => RespondAsync(request.Http, ct => GrainQueryOperations.RunAsync(
        admin, request.Http, request.Kind,
        async all => JsonOf(await request.ReadPageAsync(request.Filter(time.GetUtcNow()).Select(all), ct))));

    public ValueTask DescribeAsync(WorkflowRequest request) =>
        RespondAsync(request.Http, ct => ReadAsync(request, "DescribeWorkflow", new { }, (view, _) => JsonOf(view), ct));

    public ValueTask ReadHistoryAsync(WorkflowRequest request) =>
        RespondAsync(request.Http, ct => ReadAsync(request, "ReadHistory", new { after = request.Number("after") }, (_, page) => page, ct));

    public ValueTask InspectAsync(WorkflowRequest request) => RespondAsync(request.Http, ct =>
    {
        var afterSignal = request.Text("after") is { Length: > 0 } after ? WorkflowRequest.Whole<long>(after, "The query parameter 'after'") : 0;
        return ReadAsync(request, "InspectWorkflow", new { afterSignal }, (_, inspection) => inspection, ct);
    });

    /// <summary>The options select the method, which is a part of what the record of an idempotency key compares.</summary>
    public ValueTask StartAsync(WorkflowRequest request) => RespondWithValueAsync(request, ifEmpty: null, (input, ct) =>
    {
        var (businessKey, reusesId) = (request.NonEmpty("businessKey"), request.Flag("reuseId"));
        return businessKey is null && !reusesId
            ? SendAsync(request, "StartWorkflow", new { input }, ct)
            : SendAsync(request, "StartWithOptions", new { input, businessKey, reusesId }, ct);
    });

    public ValueTask SignalAsync(WorkflowRequest request) => RespondWithValueAsync(request, ifEmpty: null, (value, ct) =>
    {
        var signal = new { name = request.Member("signal"), value };
        return request.NonEmpty("key") is { } key
            ? SendAsync(request, "SignalWithKey", new { signal, key }, ct)
            : SendAsync(request, "SignalWorkflow", signal, ct);
    });

    public ValueTask RemoveSignalAsync(WorkflowRequest request) => RespondAsync(request.Http, ct =>
        SendAsync(request, "RemoveSignal", new { number = WorkflowRequest.Whole<long>(request.Member("number"), "The signal's number") }, ct));

    /// <summary>Calls a method that changes an instance, with the body as its message.</summary>
    public ValueTask ChangeAsync(WorkflowRequest request, string method) =>
        RespondWithBodyAsync(request, (body, ct) => CallAsync(request, method, body, isRead: false, ct));

    Task<Reply> SendAsync(WorkflowRequest request, string method, object message, CancellationToken ct) =>
        CallAsync(request, method, JsonOf(message), isRead: false, ct);

    /// <summary>Serves a request whose body is a user's JSON value.</summary>
    /// <param name="request">The request.</param>
    /// <param name="ifEmpty">The value that an empty body stands for, or null if the body is required.</param>
    /// <param name="run">Takes the value and the deadline.</param>
    ValueTask RespondWithValueAsync(WorkflowRequest request, string? ifEmpty, Func<string, CancellationToken, Task<Reply>> run) =>
        RespondWithBodyAsync(request, (body, ct) =>
        {
            var value = body.IsEmpty ? ifEmpty : Encoding.UTF8.GetString(body.Span);
            return run(value ?? throw new FormatException("the body is empty; expected a JSON value"), ct);
        });

    ValueTask RespondWithBodyAsync(WorkflowRequest request, Func<ByteString, CancellationToken, Task<Reply>> run) =>
        RespondAsync(request.Http, async ct =>
        {
            var (body, problem) = await RequestBody.ReadJsonAsync(request.Http, bodies, ct, mayBeEmpty: true);
            try
            {
                return (problem ?? JsonCheck.Check(body.Span, "the body")) is { } invalid ? (null, invalid) : await run(body, ct);
            }
            finally
            {
                if (body.Length > 0) bodies.Give(body.Length);
            }
        });

    static ByteString JsonOf(object value) => UnsafeByteOperations.UnsafeWrap(JsonSerializer.SerializeToUtf8Bytes(value, WorkflowView.Json));

    static Reply Rejection(ErrorCode code, string message) => (null, Failures.NotExecuted(code, message));

    static ErrorCode CodeOf(Failure rejection) =>
        rejection.Cause is ErrorCode.InvalidArgument or ErrorCode.NotFound or ErrorCode.Conflict ? rejection.Cause : ErrorCode.Refused;

    async Task<Reply> ReadAsync(
        WorkflowRequest request, string method, object message, Func<WorkflowView, ByteString, ByteString> select, CancellationToken ct)
    {
        var (json, failure) = await CallAsync(request, method, JsonOf(message), isRead: true, ct);
        if (failure is not null) return (null, failure);
        return WorkflowView.Of(request.Id, json!.ToStringUtf8()) is { Exists: true } view
            ? (select(view, json), null)
            : Rejection(ErrorCode.NotFound, $"workflow {request.Name}/{request.Id} {WorkflowKinds.Missing}");
    }

    async Task<Reply> CallAsync(WorkflowRequest request, string method, ByteString message, bool isRead, CancellationToken ct)
    {
        if (node.Grains is not { } grains) return Starting;
        var key = isRead ? "" : IdempotencyKey.Of(request.Http);
        var (json, failure) = await grains.CallAsync(request.Kind, request.Id, method, message, isProtobuf: false, key, request.IsOfReader, ct);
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
