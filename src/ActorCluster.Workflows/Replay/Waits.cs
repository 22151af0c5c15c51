using ActorCluster.Serialization;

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
            var isAwaited = RuntimeInternals.IsAwaited(result);

            // Code that has never awaited a wait may poll it.
            wait.HasLostRace = wait.WasAwaited && !isAwaited;
            wait.WasAwaited |= isAwaited;
        }
    }
}
