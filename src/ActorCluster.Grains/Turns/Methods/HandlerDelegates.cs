using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Grains.Model;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Completes a handler with the application's delegate and that delegate's attributes. The awaits in this class resume in the activation's context,
/// so a handler that completes there needs no hop through the thread pool.
/// </summary>
static class HandlerDelegates
{
    static readonly ConcurrentDictionary<System.Type, PropertyInfo?> Results = new();

    public static GrainHandler Running<TMessage, TReply>(this GrainHandler template, Func<TMessage, TReply> handle) =>
        template with { Declared = handle, Run = message => handle((TMessage)message) };

    public static GrainHandler Running<TMessage>(this GrainHandler template, Action<TMessage> handle) => template with
    {
        Declared = handle,
        Run = message =>
        {
            handle((TMessage)message);
            return new Empty();
        },
    };

    public static GrainHandler Awaiting<TMessage>(this GrainHandler template, Func<TMessage, Task> handle) =>
        template with { Declared = handle, RunAsync = (message, _) => ReplyOfAsync(handle((TMessage)message)) };

    public static GrainHandler Awaiting<TMessage>(this GrainHandler template, Func<TMessage, CancellationToken, Task> handle) =>
        template with { Declared = handle, RunAsync = (message, ct) => ReplyOfAsync(handle((TMessage)message, ct)) };

    public static GrainHandler AwaitingValueTask<TMessage>(this GrainHandler template, Func<TMessage, ValueTask> handle) =>
        template with { Declared = handle, RunAsync = (message, _) => ReplyOfAsync(handle((TMessage)message).AsTask()) };

    /// <summary>Returns the request that runs a delegate without a message, such as <c>OnActivateAsync</c>.</summary>
    public static GrainRequest RequestOf(string name, Func<CancellationToken, Task> hook) => new(new Empty(), name, null, 0)
    {
        Origin = CallOrigin.Lifecycle,
        Handler = GrainHandler.Of<Empty>(name) with { RunAsync = (_, ct) => ReplyOfAsync(hook(ct)) },
    };

    /// <summary>Adapts a handler that all grains of a class share. It receives the grain of the current turn.</summary>
    public static Func<object, CancellationToken, ValueTask<object?>> OfService<TGrain, TMessage, TReply>(
        Func<TGrain, TMessage, CancellationToken, Task<TReply>> handle)
        where TGrain : ReplicatedGrain =>
        async (message, deadline) => await handle((TGrain)Turn.Required.Grain, (TMessage)message, deadline);

    /// <summary>The reply is <see cref="Empty"/> unless the task's result is a message.</summary>
    static async ValueTask<object?> ReplyOfAsync(Task task)
    {
        if (task is Task<IMessage> typed) return await typed;
        await task;
        return Results.GetOrAdd(task.GetType(), ResultOf) is { } result ? result.GetValue(task) : new Empty();
    }

    static PropertyInfo? ResultOf(System.Type task)
    {
        var result = task.GetProperty(nameof(Task<>.Result));
        return typeof(IMessage).IsAssignableFrom(result?.PropertyType) ? result : null;
    }
}
