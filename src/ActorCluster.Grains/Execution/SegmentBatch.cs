using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Reentrancy;

/// <summary>
/// Segments that run one after the other in a single work item and share one commit.
/// Invariant: their replies and requests leave the activation only after that commit, and a call's first change commits with its record.
/// </summary>
/// <param name="writer">Stands for the batch in the activation's <see cref="TurnOrder"/>.</param>
/// <param name="shared">The node's services.</param>
sealed class SegmentBatch(GrainTurnCall writer, GrainHost.Shared shared)
{
    static readonly ByteString ProvisionalReply = new StoredGrainReply { Failure = ReentrancyRules.Provisional() }.ToByteString();

    readonly TurnBatch _turns = new(writer.Turn!.Work.Basis);
    readonly HashSet<ReentrantCall> _calls = [];
    readonly List<RequestHold> _holds = [];
    readonly TaskCompletionSource<TurnResult> _changes = new();
    volatile ReentrantCall? _running;
    bool _isReleased;
    long _failureBytes;

    public GrainTurnCall Writer => writer;

    /// <summary>Gets the calls that had a segment, once <see cref="Changes"/> has completed.</summary>
    public IReadOnlyCollection<ReentrantCall> Calls => _calls;

    /// <summary>Gets the call whose code runs now, or null. Any thread may read it.</summary>
    public ReentrantCall? Running => _running;

    /// <summary>Completes with the changes of all segments, without a synchronization context.</summary>
    public Task<TurnResult> Changes => _changes.Task;

    /// <summary>Gets whether a majority must confirm the activation although nothing has changed.</summary>
    public bool NeedsConfirmation => _calls.Any(call => call is { Result: not null, Call: { IsAwaited: true, NeedsConfirmation: true } });

    /// <summary>Runs the segments that are ready, from within the activation's context. Those that it does not reach keep waiting.</summary>
    public void Run(SegmentQueue queue, SegmentRunner runner, int atMost)
    {
        try
        {
            var endsMs = shared.NowMs + GrainLimits.BatchMs;
            while (atMost-- > 0 && queue.TryTake(out var segment))
            {
                Run(segment, runner);
                if (_turns.IsFull || _failureBytes >= GrainLimits.BatchBytes || shared.NowMs >= endsMs) break;
            }

            _running = null;
            _changes.CompleteWithoutContext(_turns.Combined);
        }
        catch (Exception e)
        {
            // The actor rethrows it, and its supervisor ends the activation.
            _changes.CompleteWithoutContext(null!, e);
        }
    }

    /// <summary>Returns a record for each call that has made its first change, or has ended after a change.</summary>
    public IEnumerable<BatchedCall> Records() =>
        from call in _calls
        where call.Call.Request.Session is not null && call.HasChanged && (!call.HasCommitted || call.Result is not null)
        select new BatchedCall
        {
            Session = call.Call.Request.Session,
            RequestHash = call.Call.Request.Hash,
            Record = call.HasCommitted ? CallRecord.Final : CallRecord.First,
            PartReply = call.Result switch
            {
                null => ProvisionalReply,
                { Failure: { } failure } => new StoredGrainReply { Failure = call.Report(failure) }.ToByteString(),
                var result => new StoredGrainReply { ReplyType = result.ReplyType, Reply = result.ReplyBytes }.ToByteString(),
            },
        };

    /// <summary>Sends or rejects the requests of its segments. This is safe from any thread.</summary>
    public void Release(bool isCommitted)
    {
        lock (_holds) _isReleased = true;
        foreach (var hold in _holds) hold.Release(isCommitted);
    }

    void Run(Segment segment, SegmentRunner runner)
    {
        var (call, hold) = (_running = segment.Owner, NewHold());
        if (!call.IsInterrupted) call.Hold.Follow(hold);
        if (call.HasEnded)
        {
            runner.RunOutliving(segment, _turns.Basis);
            return;
        }

        _calls.Add(call);
        var result = runner.Run(segment, _turns.Basis);
        _turns.Add(result);
        call.HasChanged |= result.ChangesSomething;
        if (result.Failure is not { } failure) return;
        _failureBytes += failure.CalculateSize();
        hold.Release(isCommitted: false);
    }

    /// <summary>Each segment has its own hold, so that the requests of one that is undone are never sent.</summary>
    RequestHold NewHold()
    {
        lock (_holds)
        {
            if (_isReleased) return RequestHold.Rejecting();
            _holds.Add(new RequestHold(static () => { }, shared.Background));
            return _holds[^1];
        }
    }
}
