using ActorCluster.Calls;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>Sends the requests of <see cref="EffectsActor"/>: messages and channel requests to other partitions, and ticks to local grains.</summary>
sealed class EffectsCalls(EffectsActor.Services services)
{
    uint HandlerMs => (uint)services.Options.RequestTimeout.TotalMilliseconds;

    /// <summary>
    /// The time to wait for a handler that runs into its deadline. A sender that stopped waiting at the same moment would only ever see timeouts, and
    /// the message would never become a dead letter.
    /// </summary>
    TimeSpan HandlerOutcomeTimeout => services.Options.RequestTimeout + services.Options.HandlerGrace + TimeSpan.FromSeconds(2);

    /// <summary>This outlasts every handler. The ticks of one minute get the same deadline, so that they share its timer.</summary>
    TimeSpan TickTimeout => GrainLimits.LongestCall + HandlerOutcomeTimeout + RestOfMinute;

    TimeSpan RestOfMinute => TimeSpan.FromTicks(TimeSpan.TicksPerMinute - (services.Time.GetUtcNow().UtcTicks % TimeSpan.TicksPerMinute));

    public async Task<(ChannelReply? Reply, Failure? Failure)> CallChannelAsync(ChannelRequest request)
    {
        var call = new PartitionRequest(request.Key, Effect.Harmless, _ => new LinkMessage { ChannelRequest = request.Clone() });
        var (response, failure) = await services.Caller.CallAsync(call, CancellationToken.None);
        return (response?.ChannelReply, failure);
    }

    /// <returns>The failure, or null if the first message has taken effect, and the outcome of the others.</returns>
    public async Task<(Failure? Failure, FollowerOutcome Followers)> DeliverAsync(OutboxCommand.Deliver order)
    {
        if (IsVoid(order)) return await CloseVoidAsync(order);
        var delivery = new DeliveryRequest(order, order.OutwaitsHandler ? HandlerMs : 0);
        var request = new PartitionRequest(order.Message.Message.Identity, Effect.Numbered, _ => delivery.NextAttempt());
        LinkMessage? response = null;
        var failure = await ContainAsync(async () =>
        {
            (response, var rejection) = order.OutwaitsHandler
                ? await services.Caller.CallAsync(
                    request with { AttemptTimeout = HandlerOutcomeTimeout }, services.Deadlines.After(HandlerOutcomeTimeout))
                : await services.Caller.CallAsync(request, CancellationToken.None);
            return rejection;
        });
        return (failure, delivery.End(response?.GrainReply, failure));
    }

    /// <returns>The failure, or null if the tick has taken effect.</returns>
    public Task<Failure?> TickAsync(TickCommand order) => ContainAsync(async () =>
    {
        var (due, reminder) = (order.Due, order.Due.Reminder);
        using var activity = GrainTracing.Later("remind", due.Kind, due.Identity, reminder.MessageType, reminder.TraceParent);
        var call = new GrainCall { MessageType = reminder.MessageType, Message = reminder.Message, Tick = order.Tick, PatienceMs = HandlerMs };
        call.Round = order.Round;
        call.MayHaveRun = order.MayHaveRun;
        if (order.Attempts is { } attempts) (call.LateCalls, call.EarlierRunMs) = (attempts.LateCalls, attempts.LastRunMs);
        if (activity is not null) GrainTracing.Inject(null)?.Invoke(call);
        var reply = await services.Grains.CallAsync(new LinkMessage
        {
            TimeLeftMs = (uint)TickTimeout.TotalMilliseconds,
            GrainRequest = new CallGrain { Kind = due.Kind, Identity = due.Identity, Call = call },
        });
        activity?.End(reply.Failure);
        if (reply.Failure is null)
            GrainMetrics.Of(due.Kind).Reminded(services.Time.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds((long)order.Tick.DueMs));
        return reply.Failure;
    });

    static bool IsVoid(OutboxCommand.Deliver order) => order.Message.Message.MessageType == ErasureRules.VoidType;

    /// <summary>An erased message is settled when its number is closed, or when an earlier attempt has taken effect.</summary>
    async Task<(Failure? Failure, FollowerOutcome Followers)> CloseVoidAsync(OutboxCommand.Deliver order)
    {
        var results = await Task.WhenAll(order.Followers.TakeWhile(IsVoid).Prepend(order)
            .Select(each => CallChannelAsync(new ChannelRequest { Key = each.Message.Message.Identity, Close = each.Session })));
        var failures = Array.ConvertAll(results, result => result.Failure ?? result.Reply!.Failure);
        var closed = failures.TakeWhile(failure => failure is null).Count();
        return (failures[0], new FollowerOutcome(Math.Max(0, closed - 1), null, MayBeTaken: false));
    }

    /// <summary>An exception that one message causes is that message's failure. Otherwise it would stop one leader after another.</summary>
    static async Task<Failure?> ContainAsync(Func<Task<Failure?>> call)
    {
        try
        {
            return await call();
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return Failures.Unknown(ErrorCode.Internal, $"{e.GetType().Name}: {e.Message}");
        }
    }
}
