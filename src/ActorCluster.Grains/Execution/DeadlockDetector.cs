using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Reentrancy;

/// <summary>Makes an activation check whether the same turn still blocks calls from other grains.</summary>
/// <param name="Writer">The number of the writing turn at the previous check, if there was one.</param>
/// <param name="Victim">The call that a search has found to be in a cycle with that turn, and its failure.</param>
sealed record DeadlockCheck(ulong? Writer, (GrainTurnCall Call, Failure Failure)? Victim = null) : IIgnoreDeadLetterLogging;

/// <summary>Runs an activation's <see cref="CycleSearch"/>, and responds to those of other grains. Only the actor uses it.</summary>
/// <remarks>It has no state of its own, so it is a struct that an idle activation does not keep.</remarks>
readonly struct DeadlockDetector(TurnOrder order, ReentrantCalls? reentrant, GrainHost.Shared shared)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(GrainLimits.DeadlockCheckMs);

    /// <summary>
    /// Whether the writing turn is about to time out. The runtime cannot see whether a turn awaits a call that it has started, so an earlier
    /// search could fail a call that would have succeeded.
    /// </summary>
    public bool IsSearchDue => order.Writer is GrainTurnCall writer && shared.NowMs >= writer.FirstDeadlineMs - (3 * GrainLimits.DeadlockCheckMs);

    /// <summary>Returns the calls of other turns that cannot end before the writing turn does, up to a limit in bytes.</summary>
    public IEnumerable<GrainTurnCall> Blocked()
    {
        var (nowMs, bytes) = (shared.NowMs, 0);
        foreach (var call in order.Queued.Cast<GrainTurnCall>().Concat(reentrant?.Calls ?? []))
        {
            if (call.Request.Call is not { Chain.Count: > 0 } || call.HasExpired(nowMs) || call.Deadline is { IsCanceled: true }) continue;
            yield return call;
            if ((bytes += ChainOf(call).CalculateSize()) >= GrainLimits.DeadlockChainBytes) break;
        }
    }

    /// <summary>Responds to the request of another grain's search.</summary>
    public GrainReply ListWaiters(TurnRef turn)
    {
        var call = order.InTurn.Concat(reentrant?.Calls ?? [])
            .FirstOrDefault(call => call.Turn is { IsRunning: true } own && own.Number == turn.Turn && own.Reference.Equals(turn));
        var waiters = new TurnWaiters { IsRunning = call is not null };
        if (call is not null && call == order.Writer) waiters.Blocked.Add(Blocked().Select(ChainOf));
        return new GrainReply { Message = waiters.ToByteString() };
    }

    /// <summary>Searches for a cycle through the writing turn. The search continues outside the mailbox.</summary>
    public async Task<DeadlockCheck> SearchAsync(Turn writer)
    {
        CallScope.Leave();
        var blocked = Blocked().ToList();
        var search = new CycleSearch(writer.Reference, blocked.ConvertAll(ChainOf));
        while (writer.IsRunning && search.Next() is { } turn) search.Add(await RequestWaitersAsync(turn).ConfigureAwait(false));
        if (search.Found is not { } cycle) return new DeadlockCheck(writer.Number);
        var message = $"deadlock: these grains wait for one another: {string.Join(" -> ", cycle.Turns.Select(CycleSearch.NameOf))}; "
            + $"mark {writer.Work.Method} with [Reentrant], or make one of the calls with Send";
        return new DeadlockCheck(writer.Number, (blocked[cycle.Victim], Failures.NotExecuted(ErrorCode.Deadlock, message)));
    }

    /// <summary>A turn that cannot be reached counts as ended. The next search tries it again.</summary>
    async Task<TurnWaiters> RequestWaitersAsync(TurnRef turn)
    {
        // A stateless worker has no address and no queue of its own.
        if (shared.Hosts.OptionsOf(turn.Kind).Workers > 0) return new TurnWaiters { IsRunning = true };
        var call = new GrainCall { MessageType = CancelCall.Descriptor.FullName, ListsWaiters = true, Chain = { turn } };
        var request = new PartitionRequest(
            turn.Identity,
            Effect.Harmless,
            _ => new LinkMessage { GrainRequest = new CallGrain { Kind = turn.Kind, Identity = turn.Identity, Call = call.Clone() } });
        var (response, _) = await shared.Transactions!.Caller.CallAsync(request, shared.Deadlines.After(2 * Interval)).ConfigureAwait(false);
        return TurnWaiters.Parser.ParseFrom(response?.GrainReply.Message ?? ByteString.Empty);
    }

    static CallChain ChainOf(GrainTurnCall call) => new() { Turns = { call.Request.Call!.Chain } };
}
