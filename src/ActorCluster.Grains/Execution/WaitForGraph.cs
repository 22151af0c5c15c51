using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

namespace ActorCluster.Grains.Execution;

/// <summary>Follows the turns that wait for one another across grains. This class is thread-safe.</summary>
/// <param name="caller">Calls other partitions.</param>
/// <param name="isWorker">Returns whether a kind has stateless workers.</param>
sealed class WaitForGraph(PartitionCaller caller, Func<string, bool> isWorker)
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromMilliseconds(2 * GrainLimits.DeadlockCheckMs);

    /// <summary>Returns the calls of other turns that cannot end before the writer does, up to a limit in bytes.</summary>
    /// <param name="calls">The activation.</param>
    /// <param name="turn">A call within the writing turn, whose waiting siblings are included, or null.</param>
    public static IEnumerable<Invocation> BlockedIn(CallDispatcher calls, ulong? turn)
    {
        var scheduler = calls.Scheduler;
        var siblings = turn is { } number ? scheduler.Stack?.BlockedBy(number) : null;
        var suspended = scheduler.Interleaved?.Calls.Where(call => call != scheduler.Writer?.Current);
        var bytes = 0;
        foreach (var call in (siblings ?? []).Concat(scheduler.Queue.OfType<Invocation>()).Concat(suspended ?? []))
        {
            if (!call.HasChain || call.HasExpired(calls.Services.NowMs) || call.Deadline is { IsCanceled: true }) continue;
            yield return call;
            bytes += ChainOf(call).CalculateSize();
            if (bytes >= GrainLimits.DeadlockChainBytes) break;
        }
    }

    public static CallChain ChainOf(Invocation call) => new() { Turns = { call.Request.Call?.Chain ?? [] } };

    /// <summary>Responds to the request of another grain's search, from within the mailbox.</summary>
    public static GrainReply ListWaiters(CallDispatcher calls, TurnRef turn, ulong blockingAttempt)
    {
        if (Epoch.From(turn.Epoch) != calls.Activation.Epoch) return new GrainReply();
        var isWriter = calls.Scheduler.Stack?.IsRunning(turn.Turn) == true;
        var waiters = new TurnWaiters { IsRunning = isWriter || calls.Scheduler.FindConcurrent(turn.Turn)?.Turn.IsRunning == true };
        if (isWriter) waiters.Blocked.Add(BlockedIn(calls, turn.Turn).Select(ChainOf));
        if (isWriter && blockingAttempt != 0) calls.Transactions?.BreakCycle(blockingAttempt);
        return new GrainReply { Message = waiters.ToByteString() };
    }

    /// <summary>Runs a search to its end, or for as long as it is needed.</summary>
    /// <param name="search">The search.</param>
    /// <param name="isNeeded">Returns whether the calls are still blocked.</param>
    /// <param name="blockingAttempt">The transaction attempt that blocks them, which is aborted if it waits for a visited turn, or 0.</param>
    public async Task RunAsync(CycleSearch search, Func<bool> isNeeded, ulong blockingAttempt = 0)
    {
        CallScope.Leave();
        while (isNeeded() && search.Next() is { } turn) search.Add(await RequestWaitersAsync(turn, blockingAttempt).ConfigureAwait(false));
    }

    /// <summary>A turn that cannot be reached counts as ended. The next search tries it again.</summary>
    async Task<TurnWaiters> RequestWaitersAsync(TurnRef turn, ulong blockingAttempt)
    {
        // A stateless worker has no address and no queue of its own.
        if (isWorker(turn.Kind)) return new TurnWaiters { IsRunning = true };
        var call = new GrainCall { MessageType = CancelCall.Descriptor.FullName, ListsWaiters = true, BlockingAttempt = blockingAttempt };
        call.Chain.Add(turn);
        var request = new PartitionRequest(
            turn.Identity,
            Effect.Harmless,
            _ => new LinkMessage { GrainRequest = new CallGrain { Kind = turn.Kind, Identity = turn.Identity, Call = call.Clone() } });
        var (response, _) = await caller.CallAsync(request, caller.Links.Deadlines.After(RequestTimeout)).ConfigureAwait(false);
        return TurnWaiters.Parser.ParseFrom(response?.GrainReply.Message ?? ByteString.Empty);
    }
}
