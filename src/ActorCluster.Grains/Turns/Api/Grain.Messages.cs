using ActorCluster.Grains.Actors;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains;

// Handlers for messages that are not calls of interface methods.
public abstract partial class Grain<TState>
{
    /// <summary>
    /// Registers a handler for a protobuf message that no interface method accepts, such as an <see cref="Protocol.Grains.Undelivered"/> notification
    /// or a topic event. Call this method in the constructor.
    /// </summary>
    protected void On<TMessage>(Action<TMessage> handle) where TMessage : class, IMessage<TMessage>, new() => Add(GrainHandler.Of<TMessage>() with
    {
        Run = message =>
        {
            handle((TMessage)message);
            return new Empty();
        },
    });

    /// <summary>
    /// Registers an asynchronous handler for a protobuf message that no interface method accepts. Call this method in the constructor.
    /// </summary>
    protected void On<TMessage>(Func<TMessage, Task> handle) where TMessage : class, IMessage<TMessage>, new() =>
        On<TMessage>((message, _) => handle(message));

    /// <summary>
    /// Registers an asynchronous handler for a protobuf message that no interface method accepts. The handler's token is canceled at the caller's
    /// deadline. Call this method in the constructor.
    /// </summary>
    protected void On<TMessage>(Func<TMessage, CancellationToken, Task> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>() with { RunAsync = Waiting.ForTask(handle) });
}
