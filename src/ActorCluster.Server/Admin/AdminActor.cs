using ActorCluster.Access;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Space;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Admin;

/// <summary>
/// The actor named <c>admin</c> on every node. It reports this node's view of the cluster and pushes membership changes to subscribers (admin.proto).
/// </summary>
/// <param name="node">The name of the node.</param>
/// <param name="picture">Returns the node's current view. It reads all the node's groups, so it is called only on request.</param>
/// <param name="subscribers">The subscribers, and whether each wants all events. It is kept outside the actor, which may be restarted.</param>
/// <param name="membership">The node's membership service.</param>
/// <param name="decideLeave">Starts or cancels the drain of a member (name or address); throws <see cref="MembershipException"/>.</param>
/// <param name="changePartition">Splits, merges or moves a partition; throws <see cref="MembershipException"/>.</param>
/// <param name="loads">Returns the loads of partitions that other nodes lead.</param>
/// <param name="audit">Records operators' actions.</param>
/// <param name="time">The node's time provider.</param>
sealed partial class AdminActor(
    string node,
    Func<ClusterPicture> picture,
    Dictionary<PID, bool> subscribers,
    MembershipService membership,
    Func<string, bool, CancellationToken, Task<Drained>> decideLeave,
    Func<ChangePartition, CancellationToken, Task<PartitionChanged>> changePartition,
    Func<Task<IReadOnlyList<PartitionLoad>>> loads,
    Action<AuditEntry> audit,
    TimeProvider time)
    : IActor
{
    public const string Name = "admin";

    /// <summary>The maximum number of subscribers. More are rejected, so that a client that subscribes in a loop has a bounded cost.</summary>
    public const int MaxSubscribers = 1024;

    static readonly TimeSpan WhereTimeout = TimeSpan.FromSeconds(5);

    EventStreamSubscription<object>? _events;

    /// <summary>Gets the function that returns the node's health indicators.</summary>
    public Func<NodeVitals> Vitals { get; init; } = static () => new NodeVitals();

    /// <summary>Gets the function that reports which node runs what.</summary>
    public Func<CancellationToken, Task<DeploymentReport>> Deployment { get; init; } = static _ => Task.FromResult(new DeploymentReport());

    /// <summary>Gets the function that reports what uses the node's memory and disk.</summary>
    public Func<Task<SpaceReport>> Space { get; init; } = static () => Task.FromResult(new SpaceReport());

    /// <summary>Gets the function that returns whether a subscriber may still be notified.</summary>
    public Func<PID, bool> MayNotify { get; init; } = static _ => true;

    /// <summary>Gets the function that sets back the time of the partitions that this node leads.</summary>
    public Func<CancellationToken, Task<PartitionTimeReset>> ResetTime { get; init; } = static _ => Task.FromResult(new PartitionTimeReset());

    /// <summary>Gets the function that forgets the kinds of an application whose application nodes are gone.</summary>
    public Func<string, Task<ApplicationRemoved>> RemoveApplication { get; init; } = static _ => Task.FromResult(new ApplicationRemoved());

    /// <summary>Gets the function that shrinks the partitions of members that an operator has removed.</summary>
    public Func<IReadOnlySet<NodeUid>, CancellationToken, Task> GiveUp { get; init; } = static (_, _) => Task.CompletedTask;

    public Task ReceiveAsync(IContext context) =>
        CallerInfo.Of(context.Headers).Failure is { } refused ? Refuse(context, refused) : AnswerAsync(context);

    Task AnswerAsync(IContext context) => context.Message switch
    {
        Started => OnStarted(context),
        Stopped or Restarting => OnStopped(),
        GetMembers => Answer(context, AdminReports.Members(picture())),
        GetNodeVitals => Answer(context, Vitals()),
        GetDeployment => RespondLater(context, Deployment),
        GetSpace => RespondLater(context, _ => Space()),
        GetGroups => Answer(context, AdminReports.Groups(picture())),
        GetPartitions { WithLoads: true } => RespondLater(context, async _ => AdminReports.Partitions(picture()).With(await loads())),
        GetPartitions => Answer(context, AdminReports.Partitions(picture())),
        Where where => OnWhere(context, where),
        Why why => OnWhy(context, why),
        Remove remove => OnRemove(context, remove),
        GetQuarantine => Answer(context, AdminReports.Quarantine(node, membership)),
        LiftQuarantine lift => OnLiftQuarantine(context, lift),
        // The response is sent when the decision is committed, not when the member has left.
        Drain drain => RespondLater(context, ct => decideLeave(drain.Node, drain.Stay, ct), $"{(drain.Stay ? "undrain" : "drain")} {drain.Node}"),
        ChangePartition change => RespondLater(context, ct => changePartition(change, ct), AuditActionOf(change)),
        ResetPartitionTime => RespondLater(context, ResetTime, "reset the time of partitions"),
        RemoveApplication remove => RespondLater(context, _ => RemoveApplication(remove.Name), $"remove the application {remove.Name}"),
        Subscribe subscribe => OnSubscribe(context, subscribe.AllEvents),
        Unsubscribe => OnUnsubscribe(context, context.Sender),
        Terminated terminated => OnUnsubscribe(context, terminated.Who),
        MemberStateChanged change => OnChange(context, change),
        Membership.MembershipEvent happened => OnEvent(context, happened),
        _ => Task.CompletedTask,
    };

    Task OnStarted(IContext context)
    {
        var (root, self) = (context.System.Root, context.Self);
        _events = context.System.EventStream.Subscribe<Membership.MembershipEvent>(happened => root.Send(self, happened));
        return Task.CompletedTask;
    }

    Task OnStopped()
    {
        _events?.Unsubscribe();
        return Task.CompletedTask;
    }

    /// <summary>Rejects a request. A message without a sender gets no response.</summary>
    static Task Refuse(IContext context, Failure refused)
    {
        if (context.Sender is not null) context.Respond(new AdminFailure { Failure = refused });
        return Task.CompletedTask;
    }

    static Task Answer(IContext context, object reply)
    {
        context.Respond(reply);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Responds with the identity's hash and the lookup's result. The lookup may be slow, so other requests are handled in the meantime.
    /// </summary>
    Task OnWhere(IContext context, Where where)
    {
        var timeout = new CancellationTokenSource(WhereTimeout, time);
        var lookup = PID.FromAddress(context.System.Address, "grains");
        var request = new Locate { Kind = where.Kind, Identity = where.Identity, Peek = true };
        var located = context.RequestAsync<Located>(lookup, request, timeout.Token);
        context.ReenterAfter(located, async task =>
        {
            using var _ = timeout;
            Located answer;
            try
            {
                answer = await task;
            }
            catch (Exception e) when (e is TimeoutException or OperationCanceledException or DeadLetterException)
            {
                answer = new Located
                {
                    Failure = new Failure { Outcome = OutcomeKind.NotExecuted, Code = ErrorCode.DeadlineExceeded, Message = e.Message },
                };
            }

            context.Respond(new WhereReply { Located = answer, Hash = StableHash.Of(where.Identity) });
        });
        return Task.CompletedTask;
    }

    Task OnLiftQuarantine(IContext context, LiftQuarantine lift)
    {
        audit(CallerInfo.Of(context.Headers).Did($"lift the quarantine of {lift.Address}", null));
        var lifted = membership.LiftQuarantineAsync(lift.Address, CancellationToken.None);
        context.ReenterAfter(lifted, task =>
        {
            // If membership has stopped there is no response, and the caller times out.
            if (task.IsCompletedSuccessfully) context.Respond(new QuarantineLifted { WasThere = task.Result, AnsweredBy = node });
            return Task.CompletedTask;
        });
        return Task.CompletedTask;
    }

    Task OnSubscribe(IContext context, bool allEvents)
    {
        if (context.Sender is not { } subscriber) return Task.CompletedTask;
        if (!subscribers.ContainsKey(subscriber))
        {
            if (subscribers.Count >= MaxSubscribers)
            {
                var failure = new Failure
                {
                    Outcome = OutcomeKind.NotExecuted,
                    Code = ErrorCode.Overloaded,
                    Message = $"subscriber limit ({MaxSubscribers}) reached; subscribe on another node",
                };
                context.Respond(new AdminFailure { Failure = failure });
                return Task.CompletedTask;
            }

            context.Watch(subscriber);
        }

        subscribers[subscriber] = allEvents;
        context.Respond(new Subscribed { View = picture().Membership.View });
        return Task.CompletedTask;
    }

    Task OnUnsubscribe(IContext context, PID? subscriber)
    {
        if (subscriber is not null && subscribers.Remove(subscriber)) context.Unwatch(subscriber);
        return Task.CompletedTask;
    }

    Task OnChange(IContext context, MemberStateChanged change)
    {
        if (subscribers.Count == 0) return Task.CompletedTask;
        var message = new MembershipChanged
        {
            Uid = change.Uid.Value,
            Name = change.Name,
            Address = change.Address,
            Previous = change.Previous,
            Current = change.Current,
            Incarnation = change.Incarnation,
            View = change.View,
            Evidence = change.Evidence,
            UnixMs = (ulong)time.GetUtcNow().ToUnixTimeMilliseconds(),
            SeenBy = node,
        };
        foreach (var subscriber in subscribers.Keys.Where(MayNotify)) context.Send(subscriber, message);
        return Task.CompletedTask;
    }

    Task OnEvent(IContext context, Membership.MembershipEvent happened)
    {
        if (!subscribers.ContainsValue(true)) return Task.CompletedTask;
        var message = AdminReports.Event(node, happened, time);
        foreach (var (subscriber, allEvents) in subscribers)
            if (allEvents && MayNotify(subscriber)) context.Send(subscriber, message);
        return Task.CompletedTask;
    }
}
