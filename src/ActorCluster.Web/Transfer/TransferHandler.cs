using System.Text.Json;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Tables.Calls;
using ActorCluster.Web.Admin;
using ActorCluster.Web.Input;

namespace ActorCluster.Web.Transfer;

/// <summary>Serves /v1/kinds/{kind}/export and /v1/kinds/{kind}/import.</summary>
sealed class TransferHandler(IAdminQueries node, Deadlines deadlines, MemoryShare bodies)
{
    public const string ContentType = "application/x-ndjson";

    /// <summary>The memory that a running export or import is charged for its window of grains and its buffers.</summary>
    const int WindowBytes = 2 * 1024 * 1024;

    /// <summary>Returns the query parameters of a path, or null if it is not one of this handler.</summary>
    public static string[]? ParametersOf(ReadOnlySpan<char> path) => path.ToString().Split('/') switch
    {
        ["", "v1", "kinds", _, "export"] => ["after"],
        ["", "v1", "kinds", _, "import"] => ["existing", "dry-run", "allow-null"],
        _ => null,
    };

    public ValueTask ExportAsync(HttpContext http, string kind, Caller? caller) => RunAsync(http, async transfer =>
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, caller?.Ended ?? default);
        (http.Response.ContentType, http.Response.Headers.XContentTypeOptions) = (ContentType, "nosniff");
        if (HttpMethods.IsHead(http.Request.Method)) return null;
        http.Response.OnStarting(() =>
        {
            if (http.Response.StatusCode == StatusCodes.Status200OK) Audit(http, caller, QuestionRights.TransferAuditText("export", kind), null);
            return Task.CompletedTask;
        });
        if (caller is { Role: not AccessRole.Operator }) transfer = transfer.Restricted();
        await transfer.ExportAsync(kind, http.Response.Body, http.Request.Query["after"].ToString(), null, end.Token);
        return null;
    });

    public ValueTask ImportAsync(HttpContext http, string kind, Caller? caller) => RunAsync(http, async transfer =>
    {
        if (deadlines.TryRead(http, out var timeout) is { } invalid) return invalid;
        if (QueryCheck.TryReadFlag(http.Request.Query, "dry-run", out var isDryRun) is { } wrong) return wrong;
        if (QueryCheck.TryReadFlag(http.Request.Query, "allow-null", out var allowNull) is { } unclear) return unclear;
        var choice = http.Request.Query["existing"].FirstOrDefault() ?? "fail";
        if (choice is not ("fail" or "skip" or "replace")) return Invalid("existing must be fail, skip or replace");
        var existing = Enum.Parse<ExistingGrains>(choice, ignoreCase: true);
        var options = new GrainImportOptions { Existing = existing, DryRun = isDryRun, AllowNull = allowNull };

        var deadline = deadlines.After(timeout);
        var (body, unread) = await RequestBody.ReadBytesAsync(http, bodies, deadline);
        if (unread is not null) return unread;
        bodies.Give(body.Length); // The window covers it from here on.
        var (result, failure) = await ImportAsync(transfer, kind, body.ToByteArray(), options, deadline);
        if (!isDryRun) Audit(http, caller, QuestionRights.TransferAuditText("import", kind, choice == "replace"), failure);
        if (failure is not null) return failure;
        await JsonResponse.WriteAsync(
            http, StatusCodes.Status200OK, result, static (json, value) => JsonSerializer.Serialize(json, value, JsonSerializerOptions.Web));
        return null;
    });

    static async Task<(GrainImportResult? Result, Failure? Failure)> ImportAsync(
        GrainTransferClient transfer, string kind, byte[] body, GrainImportOptions options, CancellationToken deadline)
    {
        try
        {
            using var text = new MemoryStream();
            await (await ImportText.DecodeAsync(new MemoryStream(body), null, deadline)).CopyToAsync(text, deadline);
            text.Position = 0;
            return (await transfer.ImportAsync(kind, text, options, deadline), null);
        }
        catch (Exception e) when (e is GrainImportException { Written: 0 } or InvalidDataException)
        {
            return (null, Invalid(e.Message));
        }
        catch (System.Text.DecoderFallbackException e)
        {
            return (null, Invalid($"the body cannot be decoded; send it as UTF-8. {e.Message}"));
        }
        catch (Exception e) when (e is GrainImportException or RequestFailedException or OperationCanceledException)
        {
            var code = (e as RequestFailedException)?.Error ?? (e is GrainImportException ? ErrorCode.Conflict : ErrorCode.DeadlineExceeded);
            // An import spans partitions, so a failure in one of them does not prove that nothing was written.
            var isUnwritten = options.DryRun || code is ErrorCode.UnknownKind or ErrorCode.InvalidArgument;
            return (null, isUnwritten ? Failures.NotExecuted(code, e.Message) : Failures.Unknown(code, e.Message));
        }
    }

    async ValueTask RunAsync(HttpContext http, Func<GrainTransferClient, Task<Failure?>> run)
    {
        Failure? failure;
        if (node.Transfer is not { } transfer) failure = Failures.NotExecuted(ErrorCode.NotAMember, "this node has not joined a cluster yet");
        else if (!bodies.TryTake(WindowBytes)) failure = bodies.Refusal();
        else
        {
            try
            {
                failure = await run(transfer);
            }
            catch (RequestFailedException e) when (!http.Response.HasStarted)
            {
                // A later failure breaks the connection, so that a partial export never looks complete.
                failure = Failures.NotExecuted(e.Error, e.Message);
            }
            finally
            {
                bodies.Give(WindowBytes);
            }
        }

        if (failure is not null) await JsonResponse.WriteAsync(http, failure);
    }

    /// <summary>Only the code of a failure is recorded, because its message may quote a state.</summary>
    void Audit(HttpContext http, Caller? caller, string? what, Failure? failure)
    {
        var (from, outcome) = ($"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}", failure?.Code.ToString() ?? "");
        if (what is not null) node.Audit(new AuditEntry { By = caller?.Name ?? "", From = from, What = what, Outcome = outcome, Once = true });
    }

    static Failure Invalid(string message) => Failures.NotExecuted(ErrorCode.InvalidArgument, message);
}
