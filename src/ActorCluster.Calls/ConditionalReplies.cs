using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Calls;

/// <summary>Offers to confirm the replies of grain calls that change nothing, and holds each such reply until it is confirmed.</summary>
/// <param name="links">The connections to the nodes.</param>
/// <param name="attemptTimeout">How long a leader may take to confirm a reply.</param>
sealed class ConditionalReplies(NodeLinks links, TimeSpan attemptTimeout)
{
    /// <summary>With fewer calls in flight, a ping would rarely share a frame, whereas the leader shares its pings among all callers.</summary>
    public const int MinInFlight = 8;

    /// <summary>The last condition of each partition.</summary>
    readonly ConcurrentDictionary<uint, ReadCondition> _latest = new();

    /// <summary>Marks the first attempt of a grain call, if this process can confirm its reply more cheaply than the leader.</summary>
    public ReadTicket Offer(LinkMessage attempt, uint partition, int inFlight)
    {
        if (attempt.GrainRequest is not { IsDirect: false } || inFlight < MinInFlight || links.Carrier is not null) return default;

        var ticket = links.Reads.Begin(partition);
        attempt.CallerConfirms = ticket.Number > 0;
        return ticket;
    }

    /// <summary>Returns a response that has a condition once it is confirmed, or the failure that replaces it.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<LinkAnswer> ConfirmAsync(LinkAnswer response, string leader, CallGrain call, ReadTicket ticket, CancellationToken ct)
    {
        var bytes = response.Message!.Condition;
        if (!_latest.TryGetValue(ticket.Partition, out var condition) || !condition.Bytes.Equals(bytes))
            _latest[ticket.Partition] = condition = ReadCondition.Parser.ParseFrom(bytes);
        if (await links.Reads.VerifyAsync(ticket, condition).ConfigureAwait(false)) return response;

        // The leader confirms the same reply, because a second run could see the caller's later calls.
        var request = new LinkMessage { GrainRequest = call, Unverified = condition };
        var confirmation = await links.AskAsync(leader, request, attemptTimeout, ct).ConfigureAwait(false);
        return confirmation.Message is { IsConfirmation: true } ? response : confirmation;
    }
}
