using System.Collections;
using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace ActorCluster.Testing;

/// <summary>Bounds and performs the waits of tests. Every test project imports these members with a static using.</summary>
public static class Wait
{
    /// <summary>The timeout of every wait. Only a failing test reaches it, even on a busy machine.</summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Gets a new token that is canceled after <see cref="WaitTimeout"/>.</summary>
    public static CancellationToken Soon => new CancellationTokenSource(WaitTimeout).Token;

    /// <summary>Polls until a condition holds, and fails the test if it does not hold within <see cref="WaitTimeout"/>.</summary>
    /// <param name="condition">The condition. An exception that it throws ends the wait.</param>
    /// <param name="state">Describes the current state for the failure message.</param>
    /// <param name="source">The condition's source text, which the compiler supplies.</param>
    public static async Task UntilAsync(
        Func<Task<bool>> condition, Func<string>? state = null, [CallerArgumentExpression(nameof(condition))] string source = "")
    {
        var started = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            if (Stopwatch.GetElapsedTime(started) > WaitTimeout)
                Assert.Fail($"The condition did not hold within {WaitTimeout}: {source}\n{state?.Invoke()}");
            await Task.Delay(PollInterval);
        }
    }

    /// <inheritdoc cref="UntilAsync(Func{Task{bool}}, Func{string}, string)"/>
    public static Task UntilAsync(
        Func<bool> condition, Func<string>? state = null, [CallerArgumentExpression(nameof(condition))] string source = "") =>
        UntilAsync(() => Task.FromResult(condition()), state, source);

    /// <summary>Reads a value until it meets a condition, and returns it. The failure message shows the last value.</summary>
    public static async Task<T> UntilAsync<T>(
        Func<Task<T>> read, Func<T, bool> condition, [CallerArgumentExpression(nameof(condition))] string source = "")
    {
        T value = default!;
        await UntilAsync(async () => condition(value = await read()), () => $"Last value: {Format(value)}", source);
        return value;
    }

    /// <summary>Collects garbage until none of some objects is alive.</summary>
    public static Task UntilCollectedAsync(params WeakReference[] objects) => UntilAsync(
        async () =>
        {
            // Collections in quick succession would stall the nodes of other tests.
            await Task.Delay(250);
            GC.Collect();
            return !objects.Any(reference => reference.IsAlive);
        },
        () => string.Join(", ", objects.Select(reference => reference.Target?.GetType().Name ?? "collected")));

    static string? Format(object? value) =>
        value is IEnumerable items and not string ? string.Join(", ", items.Cast<object>()) : value?.ToString();
}
