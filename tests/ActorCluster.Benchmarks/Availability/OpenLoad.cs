using System.Diagnostics;
using ActorCluster.Protocol;

namespace ActorCluster.Benchmarks.Availability;

/// <summary>One call, with its times in seconds since the load began.</summary>
readonly record struct TimedCall(double Began, double Ended, bool HasSucceeded);

/// <summary>Starts calls at a rate that does not depend on their replies.</summary>
static class OpenLoad
{
    /// <summary>Runs phases of calls per second one after the other, and returns all calls when the last has ended.</summary>
    public static async Task<TimedCall[]> RunAsync((double Rate, int Seconds)[] phases, Func<int, Task> call, CancellationToken ct)
    {
        var clock = Stopwatch.StartNew();
        List<Task<TimedCall>> calls = [];
        var phaseBegins = 0;
        foreach (var (rate, seconds) in phases)
        {
            for (var number = 0; number < rate * seconds; number++)
            {
                while (clock.Elapsed.TotalSeconds < phaseBegins + (number / rate)) await Task.Delay(1, ct);
                calls.Add(TimeAsync(calls.Count));
            }

            phaseBegins += seconds;
        }

        return await Task.WhenAll(calls);

        async Task<TimedCall> TimeAsync(int number)
        {
            var began = clock.Elapsed.TotalSeconds;
            try
            {
                await call(number);
                return new TimedCall(began, clock.Elapsed.TotalSeconds, HasSucceeded: true);
            }
            catch (RequestFailedException)
            {
                return new TimedCall(began, clock.Elapsed.TotalSeconds, HasSucceeded: false);
            }
        }
    }

    /// <summary>Returns the calls per second of callers that each wait for their reply.</summary>
    public static async Task<double> CapacityAsync(int callers, Func<int, Task> call, TimeSpan duration)
    {
        var clock = Stopwatch.StartNew();
        var calls = 0;
        await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            while (clock.Elapsed < duration) await call(Interlocked.Increment(ref calls));
        }));
        return calls / clock.Elapsed.TotalSeconds;
    }
}
