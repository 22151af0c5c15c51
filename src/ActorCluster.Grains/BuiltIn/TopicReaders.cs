using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>
/// Holds the requests of a topic's readers until an event is available for them. Readers see only committed state, and share one copy of it.
/// </summary>
sealed class TopicReaders
{
    readonly TopicGrain _topic;
    (ByteString Bytes, TopicState State)? _committed;

    public TopicReaders(TopicGrain topic)
    {
        _topic = topic;
        Handler = GrainHandler.Of<TopicWait>().Awaiting<TopicWait>(WaitAsync) with { IsReadOnly = true };
    }

    public GrainHandler Handler { get; }

    TopicState Committed
    {
        get
        {
            var bytes = _topic.Applied;
            if (!ReferenceEquals(_committed?.Bytes, bytes)) _committed = (bytes, TopicState.Parser.ParseFrom(bytes));
            return _committed.Value.State;
        }
    }

    async Task<IMessage> WaitAsync(TopicWait wait, CancellationToken ct)
    {
        await _topic.Commits.WaitAsync(() => wait.From > Committed.LastPosition, ct);
        return _topic.EventsFrom(Committed, wait.From);
    }
}
