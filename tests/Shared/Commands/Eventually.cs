using System.Diagnostics;

namespace ActorCluster.Testing.Commands;

/// <summary>Waits for a condition, with a timeout that only a failing test reaches.</summary>
public static class Eventually
{
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <param name="within">The timeout.</param>
    /// <param name="problem">Returns null when the condition holds; otherwise, what is missing.</param>
    /// <param name="context">Returns extra text for the failure message.</param>
    public static async Task HoldsAsync(TimeSpan within, Func<Task<string?>> problem, Func<string>? context = null)
    {
        var watch = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(Pause);
        while (await problem() is { } missing)
        {
            if (watch.Elapsed > within) Assert.Fail($"After {within.TotalSeconds:F0} s: {missing}\n{context?.Invoke()}");
            await timer.WaitForNextTickAsync();
        }
    }
}
