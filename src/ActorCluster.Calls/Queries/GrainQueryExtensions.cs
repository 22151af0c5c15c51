using ActorCluster.Calls.Queries;

namespace ActorCluster;

/// <summary>Starts queries of stored grains from a client, a node or a grain. A query activates no grain.</summary>
public static class GrainQueryExtensions
{
    /// <summary>Returns a query for the stored grains of a kind, ordered by identity. It needs no knowledge of the state's type.</summary>
    /// <exception cref="NotSupportedException">The caller cannot run queries, as in the lambda of <c>Send</c>.</exception>
    public static GrainQuery ListGrains(this IGrainCaller caller, string kind) => new(
        caller as IGrainQueryProvider ?? throw new NotSupportedException($"{caller.GetType().Name} does not support queries"), new() { Kind = kind });

    /// <summary>Returns a query for the stored grains of a kind and their states.</summary>
    /// <typeparam name="TState">The kind's state type.</typeparam>
    /// <exception cref="NotSupportedException">The caller cannot run queries, as in the lambda of <c>Send</c>.</exception>
    public static GrainQuery<TState> Query<TState>(this IGrainCaller caller, string kind) where TState : class, new() => new(caller.ListGrains(kind));
}
