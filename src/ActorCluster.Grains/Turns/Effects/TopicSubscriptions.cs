using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Changes the subscriptions of a grain. With <see cref="GrainKindOptions.UnsubscribeOnDelete"/>, the grain stores its topics, and its deletion
/// ends them. After an expiry, a subscription ends when its next event finds no stored grain.
/// </summary>
static class TopicSubscriptions
{
    public static void Add(ReplicatedGrain grain, string topic)
    {
        grain.Send(GrainTopics.Kind, topic, TopicSubscribe.Descriptor.FullName, ByteString.Empty);
        TopicsOf(grain)?.TryAdd(topic, true);
    }

    public static void Remove(ReplicatedGrain grain, string topic)
    {
        grain.Send(GrainTopics.Kind, topic, TopicUnsubscribe.Descriptor.FullName, ByteString.Empty);
        TopicsOf(grain)?.Remove(topic);
    }

    public static void EndAll(ReplicatedGrain grain)
    {
        foreach (var topic in TopicsOf(grain)?.Keys.Take(GrainLimits.MessagesPerTurn / 2).ToList() ?? []) Remove(grain, topic);
    }

    /// <summary>Returns whether events must not reach the grain, because it does not exist.</summary>
    public static bool HaveEnded(GrainTurns turns) => turns.Grain.Options.UnsubscribeOnDelete && turns.Version == 0;

    /// <summary>Returns whether a call is an event of a subscription that has ended.</summary>
    public static bool IsOrphaned(GrainTurns turns, GrainCall? call) =>
        HaveEnded(turns) && call?.Caller?.Kind == GrainTopics.Kind && !IsNotice(call);

    /// <summary>Returns the runtime's own handler for a message from a topic, or null if the application handles it.</summary>
    public static GrainHandler? HandlerOf(GrainTurns turns, GrainCall call)
    {
        if (IsNotice(call)) return Recorder(turns.Grain, call);
        return IsOrphaned(turns, call) ? Unsubscriber(turns, call) : null;
    }

    /// <summary>A topic notifies a grain that another caller has subscribed, before it sends the first event.</summary>
    static bool IsNotice(GrainCall call) => call.Caller?.Kind == GrainTopics.Kind && call.MessageType == TopicSubscribe.Descriptor.FullName;

    static GrainHandler Recorder(ReplicatedGrain grain, GrainCall notice) =>
        GrainHandler.Of<TopicSubscribe>(notice.MessageType).Awaiting<TopicSubscribe>(_ =>
        {
            TopicsOf(grain)?.TryAdd(notice.Caller.Identity, true);
            return Task.CompletedTask;
        });

    /// <summary>Returns the handler that replaces the application's for an orphaned event. It leaves nothing stored.</summary>
    static GrainHandler Unsubscriber(GrainTurns turns, GrainCall orphan) =>
        (GrainHandler.Of<Empty>(orphan.MessageType) with { Read = _ => new Empty() }).Awaiting<Empty>(_ =>
        {
            if (!HaveEnded(turns)) throw new GrainRefusedException("the grain was created while its event waited, so the event is retried");
            var grain = turns.Grain;
            grain.FaultLog?.Unsubscribed(grain.Kind, grain.Identity, orphan.Caller.Identity);
            Remove(grain, orphan.Caller.Identity);
            grain.RunningWork?.DeleteState();
            return Task.CompletedTask;
        });

    static DurableDictionary<string, bool>? TopicsOf(ReplicatedGrain grain) =>
        grain.Options.UnsubscribeOnDelete && grain.CanChangeCollections ? new(grain, "$topics") : null;
}
