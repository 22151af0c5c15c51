using ActorCluster.Calls;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Keyspace;

/// <summary>
/// Records the start of a handler that must run at most once. The record is an idempotency key, which is never evicted, and the run is its request.
/// Another run therefore gets the conflict of a reused key. It also records the runs of calls with a key. This class is thread-safe.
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

    /// <summary>Returns the idempotency key of a start. No caller's key contains a tab.</summary>
    public static SessionRef SessionOf(RecordStart start) =>
        PartitionRequest.SessionOf($"start\t{start.CallHigh:x16}{start.CallLow:x16}", start.Kind, start.Identity);

    async ValueTask<Failure?> RecordAsync(RecordStart start, TimeSpan timeLeft)
    {
        if ((CallLimits.CheckKey("kind", start.Kind) ?? CallLimits.CheckKey("identity", start.Identity)) is { } invalid) return invalid;
        if (start.Keyed is { Run: null } or { Id: not ['\n', ..] }) return Failures.NotExecuted(ErrorCode.InvalidArgument, "the run is incomplete");

        // The failure of a run that has begun replaces its record, so even a full node accepts it.
        var needsMemory = start.Keyed is not { HasFailed: true, Run.BeganMs: > 0 };
        var admission = _dispatcher.Admit(RequestTarget.OfKey(start.Identity), needsMemory: needsMemory);
        if (admission.IsRejected) return admission.Failure;

        var command = start.Keyed is { } keyed
            ? new PartitionCommand { RecordRun = keyed }
            : new PartitionCommand { Session = SessionOf(start), RequestHash = start.Run, PassTime = new PassTime() };
        command.Place = StableHash.Of(start.Identity);
        command.TimeMs = admission.Replica.NowMs;
        var deadline = _dispatcher.Deadline(options.RequestTimeout, timeLeft);
        var (reply, failure, _) = await admission.Replica.ProposeSharedAsync(command.Serialize(), deadline);
        return reply?.Failure ?? failure;
    }
}
