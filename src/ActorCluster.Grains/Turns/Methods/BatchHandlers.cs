using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>Creates the handler templates for the batches of keyed topics.</summary>
static class BatchHandlers
{
    public static GrainHandler Of<TEvent>(KeyedTopic topic)
    {
        var accepted = EventType.AcceptedAs(typeof(TEvent));
        var template = GrainHandler.Of<TopicBatch>(TopicShards.HandlerOf(topic.Name));
        var shape = new MethodShape(typeof(TopicBatch)) { Files = template.Files, Topic = topic };
        return template with { Read = bytes => Read<TEvent>(bytes, accepted), Shape = shape };
    }

    /// <summary>Returns whether a request has several events, which its shard sends one at a time if the request fails.</summary>
    public static bool IsDivisible(GrainRequest request) => request is { Handler.Shape.Topic: not null, Argument: Array { Length: > 1 } };

    static TopicEvent<TEvent>[] Read<TEvent>(ByteString bytes, IReadOnlyDictionary<string, EventType> accepted)
    {
        var batch = TopicBatch.Parser.ParseFrom(bytes);
        return [.. batch.Events.Select(found => TypedTopics.Typed(found, ValueOf(found), batch.Generation))];

        TEvent ValueOf(TopicEvent found) => accepted.TryGetValue(found.MessageType, out var type) && type.Accepts(found.Message)
            ? (TEvent)type.Read(found.Message)
            : throw new NotDeployedException(
                $"event {found.Position} is '{GraphPath.Printable(found.MessageType, 200)}'; expected {TypeNames.Display(typeof(TEvent))}");
    }
}
