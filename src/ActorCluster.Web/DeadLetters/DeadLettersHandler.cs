using System.Globalization;
using System.Text.Json;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;

namespace ActorCluster.Web.DeadLetters;

/// <summary>Serves /v1/dead-letters, /v1/dead-letters/summary, /v1/dead-letters/{id} and /v1/dead-letters/{id}/retry.</summary>
sealed class DeadLettersHandler(DeadLetterOperations letters, Deadlines deadlines)
{
    public const string Path = "/v1/dead-letters";

    public enum Operation { List, Summarize, Get, Discard, Retry }

    public async ValueTask HandleAsync(HttpContext http, Operation operation, string id, Caller? caller)
    {
        if (deadlines.TryRead(http, out var timeout) is { } invalid)
        {
            await JsonResponse.WriteAsync(http, invalid);
            return;
        }

        var ct = deadlines.After(timeout);
        await (operation switch
        {
            Operation.List => ListAsync(http, ct),
            Operation.Summarize => WriteAsync(http, await letters.SummarizeAsync(ct), all => DeliverySummaryView.Of(caller?.Filter(all) ?? all)),
            Operation.Get => WriteAsync(http, await letters.GetAsync(id, ct), DeadLetterView.Of),
            Operation.Discard => ChangeAsync(http, caller, new(id, "Discarded"), (by, from) => letters.DiscardAsync(id, by, from, ct)),
            Operation.Retry => ChangeAsync(http, caller, new(id, "Retried"), (by, from) => letters.RetryAsync(id, by, from, ct)),
            _ => throw new ArgumentOutOfRangeException(nameof(operation)),
        });
    }

    async ValueTask ListAsync(HttpContext http, CancellationToken ct)
    {
        var query = http.Request.Query;
        var limit = DeadLetterOperations.DefaultPageSize;
        if (query["limit"].ToString() is { Length: > 0 } text && !int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out limit))
        {
            var message = $"limit is not a valid number; expected 1 to {DeadLetterClient.MaxPageSize}";
            await JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.InvalidArgument, message));
            return;
        }

        await WriteAsync(http, await letters.ListAsync(query["kind"].ToString(), query["after"].ToString(), limit, ct), DeadLetterPageView.Of);
    }

    static async ValueTask ChangeAsync(HttpContext http, Caller? caller, DeadLetterResultView result, Func<string, string, Task<Failure?>> change)
    {
        var failure = await change(caller?.Name ?? "", $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}");
        await WriteAsync(http, (result, failure), static done => done);
    }

    static ValueTask WriteAsync<T, TView>(HttpContext http, (T? Result, Failure? Failure) outcome, Func<T, TView> view) where T : class =>
        outcome.Failure is { } failure
            ? JsonResponse.WriteAsync(http, failure)
            : JsonResponse.WriteAsync(
                http, StatusCodes.Status200OK, view(outcome.Result!), static (json, v) => JsonSerializer.Serialize(json, v, DeadLetterView.Json));
}
