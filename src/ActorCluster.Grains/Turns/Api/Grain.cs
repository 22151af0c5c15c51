using System.Runtime.CompilerServices;
using ActorCluster.Grains.Turns;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>
/// The base class of a replicated grain whose state is your own record or class, stored as JSON. The derived class implements a grain interface:
/// <code>
/// public sealed class CartGrain : Grain&lt;CartState&gt;, ICart
/// {
///     public Task&lt;CartTotal&gt; Add(AddItem item) { … }
/// }
/// </code>
/// Each call runs as one turn. The method's changes to <see cref="State"/> are committed atomically with the reply before the reply is sent.
/// </summary>
/// <typeparam name="TState">
/// The type of the state, which can take at most <see cref="Protocol.Limits.MaxValueBytes"/> bytes as JSON. A new instance is the state of a grain
/// that has never changed.
/// </typeparam>
public abstract class Grain<TState> : ReplicatedGrain where TState : class, new()
{
    /// <summary>
    /// Gets or sets the grain's state. Within a method, it is a copy that can be changed or replaced. Do not keep a reference to it or change it
    /// outside a method.
    /// </summary>
    protected TState State
    {
        get => (TState)(UncopiedState.Current ?? CurrentState.Value!);
        set => CurrentState.Value = value;
    }

    internal override StateModel Model => field ??= new JsonState<TState>(this);

    /// <summary>
    /// Registers a handler for a protobuf message that no interface method accepts, such as an <see cref="Protocol.Grains.Undelivered"/> notification
    /// or a topic event. Call this method in the constructor.
    /// </summary>
    [OverloadResolutionPriority(Overloads.Action)]
    protected void On<TMessage>(Action<TMessage> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Running(handle));

    /// <inheritdoc cref="On{TMessage}(Func{TMessage, Task})"/>
    [OverloadResolutionPriority(Overloads.ValueTask)]
    protected void On<TMessage>(Func<TMessage, ValueTask> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().AwaitingValueTask(handle));

    /// <summary>
    /// Registers an asynchronous handler for a protobuf message that no interface method accepts. Call this method in the constructor.
    /// </summary>
    protected void On<TMessage>(Func<TMessage, Task> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Awaiting(handle));

    /// <summary>
    /// Registers an asynchronous handler for a protobuf message that no interface method accepts. The handler's token is canceled at the call's
    /// deadline. Call this method in the constructor.
    /// </summary>
    protected void On<TMessage>(Func<TMessage, CancellationToken, Task> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Awaiting(handle));
}
