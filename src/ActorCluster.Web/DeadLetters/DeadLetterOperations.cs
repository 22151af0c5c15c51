using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;
using ActorCluster.Web.Admin;

namespace ActorCluster.Web.DeadLetters;

/// <summary>The dead-letter operations that the HTTP API and the gRPC API share. The caller's rights are checked before they run.</summary>
sealed class DeadLetterOperations(IAdminQueries node)
{
    public const int DefaultPageSize = 100;

    public Task<(DeadLetterPage? Result, Failure? Failure)> ListAsync(string kind, string after, int limit, CancellationToken ct) =>
        RunAsync<DeadLetterPage>(async letters => await letters.ListAsync(kind, after, limit, ct));

    public Task<(DeadLetter? Result, Failure? Failure)> GetAsync(string id, CancellationToken ct) => RunAsync(letters => letters.GetAsync(id, ct));

    public Task<(DeliverySummary? Result, Failure? Failure)> SummarizeAsync(CancellationToken ct) =>
        RunAsync<DeliverySummary>(async letters => await letters.GetSummaryAsync(ct));

    public Task<Failure?> RetryAsync(string id, string by, string from, CancellationToken ct) =>
        ChangeAsync("retry", id, by, from, letters => letters.RetryAsync(id, ct));

    public Task<Failure?> DiscardAsync(string id, string by, string from, CancellationToken ct) =>
        ChangeAsync("discard", id, by, from, letters => letters.DiscardAsync(id, ct));

    async Task<Failure?> ChangeAsync(string verb, string id, string by, string from, Func<DeadLetterClient, Task<bool>> change)
    {
        var (_, failure) = await RunAsync(async letters => await change(letters) ? id : null);
        // A malformed id is arbitrary text, which stays out of the audit log.
        if (failure?.Code is not (ErrorCode.InvalidArgument or ErrorCode.NotAMember))
            node.Audit(new AuditEntry { By = by, From = from, What = $"{verb} dead letter {id}", Outcome = failure?.Message ?? "" });
        return failure;
    }

    /// <summary>Runs an operation. A null result means that the letter does not exist.</summary>
    async Task<(T? Result, Failure? Failure)> RunAsync<T>(Func<DeadLetterClient, Task<T?>> operation) where T : class
    {
        if (node.DeadLetters is not { } letters || node.Members() is not { Formed: true })
            return (null, Failures.NotExecuted(ErrorCode.NotAMember, "this node has not joined a cluster yet"));
        try
        {
            return await operation(letters) is { } result
                ? (result, null)
                : (null, Failures.NotExecuted(ErrorCode.NotFound, "no dead letter has this id; it may have been retried or discarded"));
        }
        catch (RequestFailedException e)
        {
            return (null, new Failure { Outcome = e.Outcome, Code = e.Error, Message = e.Message });
        }
    }
}
