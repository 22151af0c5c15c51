using System.Text.Json;
using ActorCluster.DynamoDb.Http;
using ActorCluster.DynamoDb.Signatures;
using ActorCluster.DynamoDb.Transfers;
using ActorCluster.Links.Access;
using ActorCluster.Links.Http;
using ActorCluster.Protocol;
using ActorCluster.Tables.Calls;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Proto.Remote.GrpcNet;

namespace ActorCluster.DynamoDb;

/// <summary>Serves the tables of a cluster to clients of Amazon DynamoDB: each request is a POST that names its operation in a header.</summary>
sealed partial class DynamoDbEndpoint : HttpFrontDoor
{
    readonly MemoryBudget _memory;
    readonly Func<bool> _isStopping;
    readonly ILogger _log;
    readonly OperationTable _operations;
    readonly DynamoDbService? _service;
    readonly SignatureCheck? _signatures;
    readonly TokenCheck? _tokens;

    public DynamoDbEndpoint(DynamoDbSettings settings, TableCaller tables, TimeProvider time, ILoggerFactory logs)
        : this(settings, new DynamoDbService(tables, time, logs.CreateLogger("dynamodb"), settings.S3?.Open() ?? new NoBuckets()), time, logs)
    {
    }

    DynamoDbEndpoint(DynamoDbSettings settings, DynamoDbService service, TimeProvider time, ILoggerFactory logs)
        : this(settings, OperationTable.Of(service), time, logs) => _service = service;

    internal DynamoDbEndpoint(DynamoDbSettings settings, OperationTable operations, TimeProvider time, ILoggerFactory logs)
        : base(settings.Listen, settings.Tls, settings.Memory, time, logs)
    {
        (_memory, _isStopping, _operations) = (settings.Memory, settings.IsStopping, operations);
        _signatures = settings.Keys is { } keys ? new SignatureCheck(keys, time) : null;
        _tokens = settings.Guard is { } guard ? new TokenCheck(guard) : null;
        _log = logs.CreateLogger("dynamodb");
    }

    public override async ValueTask DisposeAsync()
    {
        if (_service is not null) await _service.DisposeAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    protected override Task RejectAsync(DefaultHttpContext http, string reason)
    {
        var denied = new ApiException("com.amazon.coral.service#AccessDeniedException", reason) { Status = StatusCodes.Status403Forbidden };
        return ApiResponse.WriteAsync(http, denied, _memory.Parsed).AsTask();
    }

    protected override async Task AnswerAsync(DefaultHttpContext http)
    {
        http.Response.Headers["x-amzn-RequestId"] = RequestIds.Next();
        // Otherwise a client could send its next request on a closing connection and never learn whether it was executed.
        if (_isStopping()) http.Response.Headers.Connection = "close";
        if (!HttpMethods.IsPost(http.Request.Method))
        {
            await ApiResponse.WriteNoOperationAsync(http);
            return;
        }

        try
        {
            await ExecuteRequestAsync(http);
        }
        catch (ApiException e)
        {
            await ApiResponse.WriteAsync(http, e, _memory.Parsed);
        }
        catch (TableCallException e)
        {
            await ApiResponse.WriteAsync(http, ApiException.Of(e.Failure), _memory.Parsed);
        }
        catch (Exception e) when (e is not BadHttpRequestException && !http.RequestAborted.IsCancellationRequested)
        {
            LogFailed(e, http.Request.Headers[OperationTable.Header].ToString());
            if (http.Response.HasStarted) throw;
            await ApiResponse.WriteAsync(http, ApiException.Internal("internal error; see the node's log for details"), _memory.Parsed);
        }
    }

    async Task ExecuteRequestAsync(DefaultHttpContext http)
    {
        using var response = await ExecuteAsync(http);
        await ApiResponse.SendAsync(http, response, _memory.Responses);
    }

    /// <summary>Returns the serialized response. The request is released by then, so a slow client holds nothing else.</summary>
    async ValueTask<ResponseBuffer> ExecuteAsync(DefaultHttpContext http)
    {
        using var body = await RequestBody.ReadAsync(http, _memory.Bodies);
        var caller = _tokens is not null && (_signatures is null || TokenCheck.HasToken(http.Request)) ? await _tokens.EnterAsync(http) : null;
        if (caller is null) _signatures?.Check(http.Request, body.Content);
        var operation = _operations.Find(http.Request.Headers[OperationTable.Header]);
        using var unpacked = UnpackedBody.Of(http.Request.Headers.ContentEncoding.ToString(), body.Content, _memory.Bodies);
        using var parsed = new MemoryReservation(_memory.Parsed);
        using var json = RequestBody.Parse(unpacked?.Content ?? body.Content, parsed);
        operation.Input.Check(json.RootElement);
        if (caller is not null) await TokenCheck.CheckAsync(caller, operation, json.RootElement, _service?.Tasks);
        Transactions.RequestCaller.Current = caller;

        var isRead = RequestRights.IsRead(operation, json.RootElement);
        var response = new ResponseBuffer(isRead ? _memory.Responses : _memory.Parsed);
        try
        {
            var answer = await operation.Run(json.RootElement, new RequestContext(http.Request.Host.Value ?? "", response.Memory));
            ApiResponse.Serialize(answer, response);
            return response.Refusal is { } refusal ? throw ApiException.Of(isRead ? refusal : ResponseBuffer.AfterWrite(refusal)) : response;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Operation} failed")]
    partial void LogFailed(Exception error, string operation);
}

/// <summary>The node's settings for the DynamoDB endpoint.</summary>
/// <param name="Listen">Where to listen; port 0 lets the system choose.</param>
/// <param name="Tls">TLS of the listener; null: plain HTTP.</param>
/// <param name="Memory">The node's memory budget, which bounds connections, requests and responses.</param>
/// <param name="IsStopping">Returns whether clients should switch to another node.</param>
/// <param name="Keys">The access keys whose signatures grant access to all tables, or null to skip signature checks.</param>
/// <param name="S3">The S3 server for exports and imports, or null if there is none.</param>
/// <param name="Guard">
/// Authenticates callers by token. If both this and <paramref name="Keys"/> are null, every client that reaches the port has full access.
/// </param>
sealed record DynamoDbSettings(
    HostPort Listen,
    TlsOptions? Tls,
    MemoryBudget Memory,
    Func<bool> IsStopping,
    AccessKeys? Keys = null,
    S3Server? S3 = null,
    AccessGuard? Guard = null);

/// <summary>Writes the members of a response's JSON object.</summary>
/// <param name="json">The writer, positioned inside the object.</param>
delegate void Answer(Utf8JsonWriter json);
