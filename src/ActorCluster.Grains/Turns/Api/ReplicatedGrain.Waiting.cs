using System.Runtime.CompilerServices;
using ActorCluster.Grains.Turns;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains;

// Asynchronous handlers.
public abstract partial class ReplicatedGrain<TState>
{
    /// <summary>
    /// Registers an asynchronous handler for a message. The handler may await other grains or external systems. Meanwhile, other messages that may
    /// change the state wait. Its token is canceled at the call's deadline. The handler runs again, with the same <see cref="Turn.Id"/>, if the
    /// leader or the reply is lost.
    /// </summary>
    protected void On<TMessage>(Func<TMessage, CancellationToken, Task<IMessage>> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Awaiting(handle));

    /// <inheritdoc cref="On{TMessage}(Func{TMessage, CancellationToken, Task{IMessage}})"/>
    protected void On<TMessage>(Func<TMessage, Task<IMessage>> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Awaiting(handle));

    /// <summary>
    /// Registers an asynchronous handler that declares no reply. The reply is <see cref="Empty"/>, unless the task's result is a message. Other
    /// messages that may change the state wait while the handler runs, and it runs again if the leader or the reply is lost.
    /// </summary>
    protected void On<TMessage>(Func<TMessage, CancellationToken, Task> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Awaiting(handle));

    /// <inheritdoc cref="On{TMessage}(Func{TMessage, CancellationToken, Task})"/>
    protected void On<TMessage>(Func<TMessage, Task> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Awaiting(handle));

    /// <inheritdoc cref="On{TMessage}(Func{TMessage, Task})"/>
    [OverloadResolutionPriority(Overloads.ValueTask)]
    protected void On<TMessage>(Func<TMessage, ValueTask> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().AwaitingValueTask(handle));

    /// <summary>Registers an asynchronous read-only handler for a message. It runs concurrently with other turns.</summary>
    protected void OnRead<TMessage>(Func<TMessage, CancellationToken, Task<IMessage>> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Awaiting(handle) with { IsReadOnly = true });

    /// <inheritdoc cref="OnRead{TMessage}(Func{TMessage, CancellationToken, Task{IMessage}})"/>
    protected void OnRead<TMessage>(Func<TMessage, Task<IMessage>> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Awaiting(handle) with { IsReadOnly = true });

    /// <summary>Registers an asynchronous read-only handler whose task has the reply as its result. It runs concurrently with other turns.</summary>
    protected void OnRead<TMessage>(Func<TMessage, CancellationToken, Task> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Awaiting(handle) with { IsReadOnly = true });

    /// <inheritdoc cref="OnRead{TMessage}(Func{TMessage, CancellationToken, Task})"/>
    protected void OnRead<TMessage>(Func<TMessage, Task> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Awaiting(handle) with { IsReadOnly = true });

    /// <inheritdoc cref="OnMethod{TMessage, TReply}(string, Func{TMessage, TReply}, bool)"/>
    protected void OnMethod<TMessage, TReply>(string method, Func<TMessage, CancellationToken, Task<TReply>> handle, bool isReadOnly = false)
        where TMessage : class, IMessage<TMessage>, new()
        where TReply : class, IMessage<TReply> =>
        Add(GrainHandler.Of<TMessage>(method).Awaiting(handle) with { IsReadOnly = isReadOnly });
}
