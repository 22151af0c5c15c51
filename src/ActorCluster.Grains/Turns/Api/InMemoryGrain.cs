using System.Runtime.CompilerServices;
using ActorCluster.Grains.Turns;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>
/// The base class of a grain that keeps its data in fields, such as a cache or a session. Its calls write nothing to the log, and its data is lost
/// when its activation ends, but not when its partition moves. The derived class implements a grain interface, as one that derives
/// from <see cref="Grain{TState}"/> does.
/// </summary>
/// <remarks>A method that throws does not restore the fields. A turn that sends a message or sets a reminder commits those as usual.</remarks>
public abstract class InMemoryGrain : ReplicatedGrain
{
    /// <summary>Whether the class has <see cref="SkipQuorumCheckAttribute"/>.</summary>
    internal bool SkipsQuorumCheck => GetType().IsDefined(typeof(SkipQuorumCheckAttribute), inherit: true);

    /// <summary>Registers a handler for a protobuf message, such as a topic event. Call this method in the constructor.</summary>
    [OverloadResolutionPriority(Overloads.Action)]
    protected void On<TMessage>(Action<TMessage> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Running(handle));

    /// <inheritdoc cref="On{TMessage}(Func{TMessage, Task})"/>
    [OverloadResolutionPriority(Overloads.ValueTask)]
    protected void On<TMessage>(Func<TMessage, ValueTask> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().AwaitingValueTask(handle));

    /// <summary>Registers an asynchronous handler for a protobuf message, such as a topic event. Call this method in the constructor.</summary>
    protected void On<TMessage>(Func<TMessage, Task> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Awaiting(handle));

    internal override StateModel Model => NoState.Instance;
}
