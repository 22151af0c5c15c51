using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>Shows one of the <see cref="PureGetters"/> the object that other turns copy, so that it needs no copy and no comparison.</summary>
static class UncopiedState
{
    /// <summary>Such a method never awaits, so neither a filter nor any other code can see the object.</summary>
    [ThreadStatic]
    static object? _current;

    /// <summary>Gets the state while such a method runs on this thread, and otherwise null.</summary>
    public static object? Current => _current;

    /// <summary>Wraps the call of a pure getter whose reply is a scalar.</summary>
    public static Func<TInterface, TMessage, CancellationToken, Task<TReply>> For<TInterface, TMessage, TReply>(
        Func<TInterface, TMessage, CancellationToken, Task<TReply>> call)
        where TInterface : class => (grain, message, deadline) =>
    {
        // A hot reload may have replaced the code of the proof.
        _current = HotReload.Generation == 0 ? (grain as ReplicatedGrain)?.RunningWork?.PeekState() : null;
        try
        {
            return call(grain, message, deadline);
        }
        finally
        {
            _current = null;
        }
    };
}
