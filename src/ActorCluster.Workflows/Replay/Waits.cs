using System.Collections;
using System.Runtime.CompilerServices;

namespace ActorCluster.Workflows;

/// <summary>Checks the open waits of an execution whenever its code has run.</summary>
sealed class Waits
{
    readonly List<(Operation Wait, Task Result)> _open = [];

    public bool HasOpen => _open.Count > 0;

    public void Add(Operation wait, Task result) => _open.Add((wait, result));

    /// <summary>Evaluates the conditions, and finds the waits that have lost a race. It runs as workflow code.</summary>
    public void Check()
    {
        _open.RemoveAll(open => open.Result.IsCompleted);
        foreach (var (wait, result) in _open)
        {
            if (wait.Condition is { } condition) wait.IsSatisfied = condition();
            var isAwaited = IsAwaited(result);

            // Code that has never awaited a wait may poll it.
            wait.HasLostRace = wait.WasAwaited && !isAwaited;
            wait.WasAwaited |= isAwaited;
        }
    }

    /// <summary><see cref="Task.WhenAny(Task[])"/> removes its continuation from the tasks that lose.</summary>
    static bool IsAwaited(Task task) => ContinuationOf(task) is IList several ? several.OfType<object>().Any() : ContinuationOf(task) is not null;

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_continuationObject")]
    static extern ref object? ContinuationOf(Task task);
}
