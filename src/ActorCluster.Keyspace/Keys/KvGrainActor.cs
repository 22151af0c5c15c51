using ActorCluster.Keyspace.Actors;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using Proto;

namespace ActorCluster.Keyspace;

/// <summary>
/// A partition's virtual actor (kind <c>kv</c>; every key of the partition is one of its identities), for applications that message it like any other
/// actor. It runs on the leader's node for one term. A turn only starts a request, so many requests are in flight at once. Errors are returned to the
/// sender.
/// </summary>
sealed class KvGrainActor(PartitionView partition, KvService service, KvRouter router, TimeProvider time) : IActor
{
    public Task ReceiveAsync(IContext context)
    {
        if (context.Message is KvRequest request)
            _ = AnswerAsync(context.System, context.Sender, new KvRequest(request) { Principal = PrincipalHeader.Read(context.Headers) });
        return Task.CompletedTask;
    }

    async Task AnswerAsync(ActorSystem system, PID? sender, KvRequest request)
    {
        KvReply reply;
        try
        {
            reply = await ExecuteAsync(request);
        }
        catch (Exception e)
        {
            reply = new KvReply { Failure = Failures.Unknown(ErrorCode.Internal, $"{e.GetType().Name}: {e.Message}"), Partition = partition.Id };
        }

        if (sender is not null) system.Root.Send(sender, reply);
    }

    async ValueTask<KvReply> ExecuteAsync(KvRequest request)
    {
        var left = TimeLeft(request);
        if (left < TimeSpan.Zero)
        {
            return new KvReply
            {
                Failure = Failures.NotExecuted(
                    ErrorCode.DeadlineExceeded,
                    $"the deadline ({request.DeadlineUnixMs} ms) had passed when the request arrived, by this node's clock"),
                Partition = partition.Id,
            };
        }

        // A write without a session goes through the router, which adds this node's session and retries.
        var key = Commands.KeyOf(request);
        if (request.OpCase is KvRequest.OpOneofCase.Get || key is null || request is not { Forwarded: false, Session: null })
            return await service.ExecuteAsync(request, left, partition);
        request.IdempotencyKey = BoundKey.Of(request.IdempotencyKey, request.Principal);
        return await router.ExecuteAsync(key, request, CancellationToken.None);
    }

    TimeSpan TimeLeft(KvRequest request) => request.DeadlineUnixMs == 0
        ? TimeSpan.Zero
        : TimeSpan.FromMilliseconds(request.DeadlineUnixMs) - (time.GetUtcNow() - DateTimeOffset.UnixEpoch);
}
