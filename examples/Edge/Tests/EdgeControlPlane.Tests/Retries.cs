using ActorCluster.Protocol;

namespace EdgeControlPlane.Tests;

/// <summary>Simulates clients that retry indefinitely.</summary>
static class Retries
{
    /// <summary>Retries a call until it gets a response.</summary>
    /// <returns>The result, or the default value if the grain rejects the call.</returns>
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
