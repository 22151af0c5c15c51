using System.Collections.Concurrent;

namespace TallyApp;

/// <summary>Holds a grain in the method that its identity starts with, until the test lets it continue.</summary>
public class Breakpoints
{
    readonly ConcurrentQueue<string> _hits = new();
    readonly TaskCompletionSource _continued = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets the identity of the grain for each time that one was held.</summary>
    public IEnumerable<string> Hits => _hits;

    public virtual Task PassAsync(string method, string identity)
    {
        if (!identity.StartsWith(method, StringComparison.Ordinal)) return Task.CompletedTask;
        _hits.Enqueue(identity);
        return _continued.Task;
    }

    public void Continue() => _continued.TrySetResult();
}
