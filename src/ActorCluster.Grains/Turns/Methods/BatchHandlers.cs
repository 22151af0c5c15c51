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
        var accepted = AcceptedEvents.Of(typeof(TEvent));
        var template = GrainHandler.Of<TopicBatch>(TopicShards.HandlerOf(topic.Name));
        var shape = new MethodShape(typeof(TopicBatch)) { Files = template.Files, Topic = topic };
        return template with { Read = bytes => Read<TEvent>(bytes, accepted), Shape = shape };
    }

    /// <summary>Returns whether a request has several events, which its shard sends one at a time if the request fails.</summary>
    public static bool IsDivisible(GrainRequest request) => request is { Handler.Shape.Topic: not null, Argument: Array { Length: > 1 } };

    static TopicEvent<TEvent>[] Read<TEvent>(ByteString bytes, AcceptedEvents accepted)
    {
        var batch = TopicBatch.Parser.ParseFrom(bytes);
        return [.. batch.Events.Select(found => TypedTopics.Typed(found, ValueOf(found), batch.Generation))];

        TEvent ValueOf(TopicEvent found) => accepted.Choose(found) switch
        {
            ({ } chosen, _) => (TEvent)chosen.Event.Read(found.Message),
            (_, { } ambiguity) => throw new NotDeployedException($"event {found.Position} is ambiguous: {ambiguity}"),
            _ => throw new NotDeployedException(
                $"event {found.Position} is '{GraphPath.Printable(found.MessageType, 200)}'; expected {TypeNames.Display(typeof(TEvent))}"),
        };
    }
}
