using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Holds the requests of a topic's readers until an event is available for them. Readers see only committed state, and share one copy of it. The
/// activation calls <see cref="Wake"/> while handlers run on another thread.
/// </summary>
sealed class TopicReaders
{
    readonly TopicGrain _topic;
    TaskCompletionSource? _nextCommit;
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

    /// <summary>Releases the waiting readers after a turn of the topic has committed.</summary>
    public void Wake() => Interlocked.Exchange(ref _nextCommit, null)?.SetResult();

    async Task<IMessage> WaitAsync(TopicWait wait, CancellationToken ct)
    {
        // The reader registers before it checks the state, so that it cannot miss a commit in between.
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var nextCommit = Interlocked.CompareExchange(ref _nextCommit, created, null) ?? created;
        if (wait.From > Committed.LastPosition)
        {
            // The other half of the attempt's time is left for the reply to be confirmed and delivered.
            await nextCommit.Task.WaitAsync(Turn.Current!.AttemptTime / 2, _topic.Client!.Time, ct)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        return TopicGrain.EventsFrom(Committed, wait.From);
    }
}
