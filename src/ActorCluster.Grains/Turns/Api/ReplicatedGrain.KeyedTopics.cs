using System.Runtime.CompilerServices;
using ActorCluster.Calls;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains;

// Topics whose events have keys.
public abstract partial class ReplicatedGrain
{
    /// <summary>
    /// Publishes an event after the turn has committed. The grain of its key in each subscribed kind handles it once, in the order of that key. While
    /// the shard is full, the event waits without a time limit.
    /// </summary>
    /// <exception cref="ArgumentException">An argument is invalid. The message names the argument and its limit.</exception>
    /// <exception cref="NotSupportedException">The event cannot be read back unchanged. The message names the member.</exception>
    protected void Publish(KeyedTopic topic, string key, object message) => Send(
        TopicShards.Kind,
        TopicShards.IdentityOf(topic.Name, topic.ShardOf(key)),
        new TopicAppend { Settings = topic.Settings, Events = { TopicShards.EventOf(topic, key, message) } });

    /// <summary>Publishes an event for the grains that have a <see cref="Guid"/> key, after the turn has committed.</summary>
    /// <inheritdoc cref="Publish(KeyedTopic, string, object)" path="/exception"/>
    protected void Publish(KeyedTopic topic, Guid key, object message) => Publish(topic, GrainKeys.ToIdentity(key), message);

    /// <summary>Publishes an event for the grains that have an integer key, after the turn has committed.</summary>
    /// <inheritdoc cref="Publish(KeyedTopic, string, object)" path="/exception"/>
    protected void Publish(KeyedTopic topic, long key, object message) => Publish(topic, GrainKeys.ToIdentity(key), message);

    /// <summary>
    /// Subscribes this kind to a topic, beginning with its oldest retained event. Each grain gets the events whose key is its identity, in batches of
    /// one turn each. Call this method in the constructor.
    /// </summary>
    /// <typeparam name="TEvent">The type of the events, or a base type.</typeparam>
    [OverloadResolutionPriority(Overloads.Action)]
    protected void OnEvents<TEvent>(KeyedTopic topic, Action<IReadOnlyList<TopicEvent<TEvent>>> handle) =>
        Add(BatchHandlers.Of<TEvent>(topic).Running(handle));

    /// <summary>Subscribes this kind to a topic with an asynchronous handler. Call this method in the constructor.</summary>
    protected void OnEvents<TEvent>(KeyedTopic topic, Func<IReadOnlyList<TopicEvent<TEvent>>, Task> handle) =>
        Add(BatchHandlers.Of<TEvent>(topic).Awaiting(handle));

    /// <summary>Subscribes this kind to a topic with an asynchronous handler. Call this method in the constructor.</summary>
    [OverloadResolutionPriority(Overloads.ValueTask)]
    protected void OnEvents<TEvent>(KeyedTopic topic, Func<IReadOnlyList<TopicEvent<TEvent>>, ValueTask> handle) =>
        Add(BatchHandlers.Of<TEvent>(topic).AwaitingValueTask(handle));

    /// <summary>Subscribes this kind to a topic with an asynchronous handler, whose token is canceled at the turn's deadline.</summary>
    protected void OnEvents<TEvent>(KeyedTopic topic, Func<IReadOnlyList<TopicEvent<TEvent>>, CancellationToken, Task> handle) =>
        Add(BatchHandlers.Of<TEvent>(topic).Awaiting(handle));
}
