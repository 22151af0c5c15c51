using ActorCluster.Calls;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Keyspace.Actors;

/// <summary>
/// Records the start of a handler that must run at most once. The record is an idempotency key, which is never evicted, and the run is its request.
/// Another run therefore gets the conflict of a reused key. This class is thread-safe.
/// </summary>
sealed class StartService(KeyspaceState state, KeyspaceOptions options, DeadlineTokens deadlines)
{
    readonly RequestDispatcher _dispatcher = new(state, deadlines);

    public void Serve(LinkHandlers handlers) => _dispatcher.Register(
        handlers,
        LinkMessage.ContentOneofCase.RecordStart,
        (_, message) => RecordAsync(message.RecordStart, RequestDispatcher.TimeLeft(message)),
        failure => new LinkMessage { KvReply = new KvReply { Failure = failure } },
        failure => failure);

    async ValueTask<Failure?> RecordAsync(RecordStart start, TimeSpan timeLeft)
    {
        if ((CallLimits.CheckKey("kind", start.Kind) ?? CallLimits.CheckKey("identity", start.Identity)) is { } invalid) return invalid;
        var admission = _dispatcher.Admit(RequestTarget.OfKey(start.Identity), level: Capabilities.ComparedCalls, needsMemory: true);
        if (admission.IsRejected) return admission.Failure;

        // No caller's idempotency key contains a tab.
        var command = new PartitionCommand
        {
            Session = PartitionRequest.SessionOf($"start\t{start.CallHigh:x16}{start.CallLow:x16}", start.Kind, start.Identity),
            RequestHash = start.Run,
            Place = StableHash.Of(start.Identity),
            TimeMs = admission.Replica.NowMs,
            PassTime = new PassTime(),
        };
        var deadline = _dispatcher.Deadline(options.RequestTimeout, timeLeft);
        var (reply, failure, _) = await admission.Replica.ProposeSharedAsync(command.Serialize(), deadline);
        return reply?.Failure ?? failure;
    }
}
