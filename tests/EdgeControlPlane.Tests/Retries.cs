using ActorCluster.Protocol;

namespace EdgeControlPlane.Tests;

/// <summary>Calls of clients that do not give up.</summary>
static class Retries
{
    /// <summary>Repeats a call until it has an answer.</summary>
    /// <returns>The default of its type when the grain refuses it.</returns>
    public static async Task<T> UntilDoneAsync<T>(this TimeProvider time, Func<Task<T>> call)
    {
        while (true)
        {
            try
            {
                return await call();
            }
            catch (RequestFailedException e) when (e.IsTransient || e.Error != ErrorCode.GrainFailed)
            {
                if (e.Error == ErrorCode.Refused) return default!;
                await Task.Delay(TimeSpan.FromMilliseconds(100), time);
            }
        }
    }
}
