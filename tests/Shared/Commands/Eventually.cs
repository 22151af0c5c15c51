using System.Diagnostics;

namespace ActorCluster.Testing.Commands;

/// <summary>Waits for a condition, with a timeout that only a failing test reaches.</summary>
public static class Eventually
{
    const double PauseMs = 50, LongestPauseMs = 400;

    /// <param name="within">The timeout.</param>
    /// <param name="problem">Returns null when the condition holds; otherwise, what is missing.</param>
    /// <param name="context">Returns extra text for the failure message.</param>
    /// <param name="backsOff">Whether the pauses grow with the wait. Use it if a check sends requests, which take time from the nodes.</param>
    public static async Task HoldsAsync(TimeSpan within, Func<Task<string?>> problem, Func<string>? context = null, bool backsOff = false)
    {
        var watch = Stopwatch.StartNew();
        while (await problem() is { } missing)
        {
            if (watch.Elapsed > within) Assert.Fail($"After {within.TotalSeconds:F0} s: {missing}\n{context?.Invoke()}");
            await Task.Delay((int)(backsOff ? Math.Clamp(watch.Elapsed.TotalMilliseconds / 3, PauseMs, LongestPauseMs) : PauseMs));
        }
    }
}
