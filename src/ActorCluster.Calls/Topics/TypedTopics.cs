using System.Diagnostics.CodeAnalysis;
using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;

namespace ActorCluster;

/// <summary>An event that was read from a topic.</summary>
/// <param name="Position">The event's position. To resume after it, read from this position plus one.</param>
/// <param name="Time">The time at which the topic accepted the event.</param>
/// <param name="Value">The event.</param>
public sealed record TopicEvent<T>(ulong Position, DateTimeOffset Time, T Value)
{
    /// <summary>Gets the event's key in a <see cref="KeyedTopic"/>, or an empty string. The key and the position identify the event.</summary>
    public string Key { get; init; } = "";

    /// <summary>Gets how often the subscription that delivers the event has been rewound. It is 0 for a reader.</summary>
    public uint Generation { get; init; }

    /// <summary>Gets the W3C Trace Context of the code that published the event to a <see cref="KeyedTopic"/>, or an empty string.</summary>
    public string TraceParent { get; init; } = "";
}

/// <summary>
/// Provides topic operations for events that are C# records. An event is named by its type without the namespace, or by its
/// <see cref="WireNameAttribute"/>.
/// </summary>
public static class TypedTopics
{
    /// <summary>Publishes an event. Every grain that has subscribed to the topic receives it once and in order.</summary>
    /// <returns>The event's position and the number of grains that receive it.</returns>
    /// <exception cref="ArgumentException">The event is null, or larger than <see cref="GrainTopics.MaxEventBytes"/>.</exception>
    /// <exception cref="NotSupportedException">The event cannot be read back unchanged. The message names the member.</exception>
    public static Task<TopicPublished> PublishAsync(this IGrainCaller caller, string topic, object message, CancellationToken ct = default) =>
        GrainTopics.CallAsync<TopicPublish, TopicPublished>(caller, topic, GrainTopics.PublishOf(topic, message), ct);

    /// <summary>Subscribes a grain to a topic. Pass a reference of the grain's own kind, not one that was created for a base interface.</summary>
    public static Task<TopicSubscribers> SubscribeAsync(this IGrainCaller caller, string topic, IGrain grain, CancellationToken ct = default) =>
        caller.SubscribeAsync(topic, IAddressable.Of(grain).Kind, grain.GetPrimaryKeyString(), ct);

    /// <summary>Unsubscribes a grain from a topic. The grain receives no events that are published afterward.</summary>
    public static Task<TopicSubscribers> UnsubscribeAsync(this IGrainCaller caller, string topic, IGrain grain, CancellationToken ct = default) =>
        caller.UnsubscribeAsync(topic, IAddressable.Of(grain).Kind, grain.GetPrimaryKeyString(), ct);

    /// <summary>Reads a topic's events in order, each as soon as it is committed, until <paramref name="ct"/> is canceled.</summary>
    /// <typeparam name="T">The type of the events, or a base type.</typeparam>
    /// <param name="caller">The grain caller.</param>
    /// <param name="topic">The topic's name.</param>
    /// <param name="from">The position of the first event, or 0 for the next event that is published.</param>
    /// <param name="ct">Stops the reading.</param>
    /// <exception cref="TopicPositionException">The topic no longer retains the requested event, or the reader is too slow.</exception>
    /// <exception cref="InvalidDataException">An event has another type. To skip such events, use <see cref="TryRead"/>.</exception>
    public static IAsyncEnumerable<TopicEvent<T>> ReadTopicAsync<T>(
        this IGrainCaller caller, string topic, ulong from = 0, CancellationToken ct = default) =>
        caller.ReadTopicAsync(topic, from, ct).Select(found => Read<T>(found, topic, caller));

    /// <exception cref="InvalidDataException">The event has another type.</exception>
    internal static TopicEvent<T> Read<T>(TopicEvent found, string topic, IGrainCaller caller) => found.TryRead<T>(out var value, caller)
        ? Typed(found, value)
        : throw new InvalidDataException(
            $"Event {found.Position} of topic '{topic}' is '{GraphPath.Printable(found.MessageType, 200)}'; expected "
            + $"{TypeNames.Display(typeof(T))}. Add [WireAlias] to a renamed type, or read a topic with several types through TryRead.");

    internal static TopicEvent<T> Typed<T>(TopicEvent found, T value, uint generation = 0) =>
        new(found.Position, DateTimeOffset.FromUnixTimeMilliseconds((long)found.TimeMs), value)
        {
            Key = found.Key,
            Generation = generation,
            TraceParent = found.TraceParent,
        };

    /// <summary>Deserializes an event, and returns false if it has another type.</summary>
    /// <param name="found">The event.</param>
    /// <param name="value">The deserialized event.</param>
    /// <param name="caller">The caller of the grain references in the event.</param>
    /// <exception cref="InvalidDataException">Several types that derive from <typeparamref name="T"/> fit the event.</exception>
    public static bool TryRead<T>(this TopicEvent found, [MaybeNullWhen(false)] out T value, IGrainCaller? caller = null)
    {
        value = default;
        var (accepted, ambiguity) = AcceptedEvents.Of(typeof(T)).Choose(found);
        if (ambiguity is not null) throw new InvalidDataException($"Cannot read event {found.Position}: {ambiguity}");
        if (accepted is not { Event: var type }) return false;
        value = (T)ReferenceCodec.ReadReply(new GrainFormat<object>(found.MessageType, type.Write, type.Inspect), found.Message, caller);
        return true;
    }
}
