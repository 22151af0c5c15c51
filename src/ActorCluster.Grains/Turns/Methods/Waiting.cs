using System.Collections.Concurrent;
using System.Reflection;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Adapts asynchronous handlers to the single form in which an activation runs them. The awaits in this class resume in the activation's context, so
/// a handler that completes there needs no hop through the thread pool.
/// </summary>
static class Waiting
{
    static readonly ConcurrentDictionary<System.Type, PropertyInfo?> Results = new();

    public static Func<object, CancellationToken, ValueTask<object?>> For<TMessage, TReply>(
        Func<TMessage, CancellationToken, Task<TReply>> handle) => async (message, deadline) => await handle((TMessage)message, deadline);

    /// <summary>
    /// Adapts a handler whose reply is <see cref="Empty"/> unless its task's result is a message. That case exists because a method that returns such
    /// a task also matches a delegate that returns a plain task.
    /// </summary>
    public static Func<object, CancellationToken, ValueTask<object?>> ForTask<TMessage>(Func<TMessage, CancellationToken, Task> handle) =>
        async (message, deadline) =>
    {
        var task = handle((TMessage)message, deadline);
        await task;
        return Results.GetOrAdd(task.GetType(), ResultOf) is { } result ? result.GetValue(task) : new Empty();
    };

    static PropertyInfo? ResultOf(System.Type task)
    {
        var result = task.GetProperty(nameof(Task<>.Result));
        return typeof(IMessage).IsAssignableFrom(result?.PropertyType) ? result : null;
    }

    /// <summary>Adapts a handler that all grains of a class share. The handler receives the grain of the current turn.</summary>
    public static Func<object, CancellationToken, ValueTask<object?>> For<TGrain, TMessage, TReply>(
        Func<TGrain, TMessage, CancellationToken, Task<TReply>> handle)
        where TGrain : ReplicatedGrain => async (message, deadline) => await handle((TGrain)Turn.Current!.Work.Grain, (TMessage)message, deadline);
}
