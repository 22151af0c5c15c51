using System.Runtime.ExceptionServices;
using ActorCluster.Protocol;

namespace ActorCluster.Calls;

/// <summary>Runs a block of application code as a transaction, and runs it again after a conflict.</summary>
static class TransactionBlock
{
    /// <remarks>Every attempt starts in the caller's synchronization context, because the caller may be a grain.</remarks>
    public static async Task<T> RunAsync<T>(PartitionCaller partitions, GrainCallerProfile profile, Func<Task<T>> block, CancellationToken ct)
    {
        if (CallScope.Current?.Transaction is { } outer) return await JoinAsync(outer, block);
        var turn = ICallingTurn.Current;
        var timeout = turn?.Timeout > partitions.RequestTimeout ? turn.Timeout : partitions.RequestTimeout;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(
            ct, profile.CurrentTurn?.Expired ?? default, partitions.Links.Deadlines.After(timeout));
        var run = new BlockRun(partitions.DrawNumber(), partitions.Time.GetTimestamp(), timeout);
        var (attempts, last) = (0, default(Failure));
        while (!deadline.IsCancellationRequested)
        {
            var attempt = new BlockAttempt(partitions, run, isRetry: attempts > 0, deadline.Token);
            // An iterator can make each attempt in another turn.
            var changes = ICallingTurn.Current?.BeginBlock();
            var (result, error) = await InvokeAsync(attempt, changes is null ? block : () => changes.RunAsync(block));
            var end = await attempt.EndAsync(commits: error is null);
            changes?.End(isCommitted: error is null && end.Rejection is null);
            if (!end.Retry)
            {
                error?.Throw();
                return end.Rejection is { } failure ? throw ApplicationExceptions.ToThrow(profile.FailureException(failure), failure) : result!;
            }

            last = end.Rejection;
            await Task.Delay(TransactionFailures.PauseAfter(++attempts, partitions.DrawNumber()), partitions.Time, CancellationToken.None);
        }

        var timedOut = TransactionFailures.TimedOut(attempts, last);
        turn?.Nested?.NoteFailure(timedOut);
        throw profile.FailureException(timedOut);
    }

    static async Task<T> JoinAsync<T>(ITransactionScope outer, Func<Task<T>> block)
    {
        try
        {
            return await block();
        }
        catch (Exception e)
        {
            outer.Fail(Failures.NotExecuted(ErrorCode.GrainFailed, $"a nested transaction block failed: {e.GetType().Name}: {e.Message}"));
            throw;
        }
    }

    static async Task<(T? Result, ExceptionDispatchInfo? Error)> InvokeAsync<T>(BlockAttempt attempt, Func<Task<T>> block)
    {
        var outer = CallScope.Current;
        var scope = CallScope.Current = new CallScope(outer?.Owner ?? attempt)
        {
            Transaction = attempt,
            Outer = outer,
            IsForReader = outer is { IsForReader: true },
        };
        try
        {
            return (await block(), null);
        }
        catch (Exception e)
        {
            // The exception counts only if the attempt saw a consistent state, which its end shows.
            return (default, ExceptionDispatchInfo.Capture(e));
        }
        finally
        {
            if (scope.MayHaveWritten) outer?.NoteWrite();
        }
    }
}
