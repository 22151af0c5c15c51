namespace ActorCluster.Links;

/// <summary>Waits for responses to requests that this process handles itself.</summary>
static class Waiting
{
    /// <summary>Returns the response, or null if the token is canceled first. The operation itself keeps running.</summary>
    public static ValueTask<T?> UntilAsync<T>(this ValueTask<T> answer, CancellationToken ct)
        where T : class
    {
        return answer.IsCompletedSuccessfully ? ValueTask.FromResult<T?>(answer.Result) : WaitAsync(answer.AsTask(), ct);

        static async ValueTask<T?> WaitAsync(Task<T> answer, CancellationToken ct)
        {
            await ((Task)answer.WaitAsync(ct)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return answer.IsCompleted ? await answer.ConfigureAwait(false) : null;
        }
    }
}
