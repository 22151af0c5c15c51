using System.Runtime.CompilerServices;
using ActorCluster.Grains.Turns;

namespace ActorCluster.Grains;

// Topic events that are C# records.
public abstract partial class ReplicatedGrain
{
    /// <summary>Publishes a record to a topic after the turn has committed. Every subscribed grain receives it once, in the topic's order.</summary>
    /// <exception cref="ArgumentException">An argument is invalid. The message names the argument and its limit.</exception>
    /// <exception cref="NotSupportedException">The event cannot be read back unchanged. The message names the member.</exception>
    protected void Publish(string topic, object message) => Send(GrainTopics.Kind, topic, GrainTopics.PublishOf(topic, message));

    /// <summary>Registers the handler for the topic events of a type and of those that derive from it. Call this method in the constructor.</summary>
    [OverloadResolutionPriority(Overloads.Action)]
    protected void OnEvent<TEvent>(Action<TEvent> handle)
    {
        foreach (var handler in EventHandlers.Of(typeof(TEvent))) Add(handler.Running(handle));
    }

    /// <summary>Registers an asynchronous handler for the topic events of a type. Call this method in the constructor.</summary>
    protected void OnEvent<TEvent>(Func<TEvent, Task> handle)
    {
        foreach (var handler in EventHandlers.Of(typeof(TEvent))) Add(handler.Awaiting(handle));
    }

    /// <inheritdoc cref="OnEvent{TEvent}(Func{TEvent, Task})"/>
    [OverloadResolutionPriority(Overloads.ValueTask)]
    protected void OnEvent<TEvent>(Func<TEvent, ValueTask> handle)
    {
        foreach (var handler in EventHandlers.Of(typeof(TEvent))) Add(handler.AwaitingValueTask(handle));
    }

    /// <summary>Registers an asynchronous handler for the topic events of a type, with a token that is canceled at the turn's deadline.</summary>
    protected void OnEvent<TEvent>(Func<TEvent, CancellationToken, Task> handle)
    {
        foreach (var handler in EventHandlers.Of(typeof(TEvent))) Add(handler.Awaiting(handle));
    }
}
