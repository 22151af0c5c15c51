using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Op = ActorCluster.Protocol.Deployments.DeploymentRequest.OpOneofCase;

namespace ActorCluster.Grains.Features.Deployments;

/// <summary>Serves the deployment requests of other nodes. Clients cannot send them. This class is thread-safe.</summary>
/// <param name="node">This node.</param>
/// <param name="kinds">The kinds of this node.</param>
/// <param name="hosts">The nodes that have each kind.</param>
/// <param name="placer">Runs placement strategies.</param>
/// <param name="grains">Has this node's stateless workers.</param>
/// <param name="named">Executes forwarded HTTP and gRPC calls. A simulation has none.</param>
/// <param name="monitor">Reports unserved work. A simulation has none.</param>
sealed class DeploymentService(
    NodeContext node, GrainKinds kinds, KindHosts hosts, GrainPlacer placer, GrainService grains, NamedCalls named, DeploymentMonitor monitor)
{
    /// <summary>Gets the function that drains an application node or cancels that, or null on a member.</summary>
    public Func<bool, Task>? SetDrainedAsync { get; init; }

    public void Serve(LinkHandlers handlers) => handlers.Answer(
        LinkMessage.ContentOneofCase.DeploymentRequest,
        async (from, message) => new LinkMessage { DeploymentReply = await ExecuteAsync(from, message.DeploymentRequest).ConfigureAwait(false) });

    async ValueTask<DeploymentReply> ExecuteAsync(LinkPeer from, DeploymentRequest request)
    {
        switch (request.OpCase)
        {
            case Op.Advertise:
                hosts.Exchange.Learn(request.Advertise);
                return new DeploymentReply { Advertisement = hosts.Exchange.Advertise() };
            case Op.Bind:
                return await InBackground(() => new DeploymentReply { Failure = Bind(request.Bind) }).ConfigureAwait(false);
            case Op.ChooseHost:
                return await InBackground(() => placer.Choose(request.ChooseHost)).ConfigureAwait(false);
            case Op.CallWorker when grains.Workers.Has(request.CallWorker.Kind):
                var reply = await grains.Workers.CallAsync(request.CallWorker, default).ConfigureAwait(false);
                return new DeploymentReply { Reply = reply };
            case Op.CallNamed:
                return await named.ServeAsync(from.SystemId, request.CallNamed).ConfigureAwait(false);
            case Op.CancelNamed:
                named.Cancel(from.SystemId, request.CancelNamed);
                return new DeploymentReply();
            case Op.Report:
                return monitor.ReportOwn();
            case Op.AskCredit:
                return await GrantCreditAsync().ConfigureAwait(false);
            case Op.SetDrained when SetDrainedAsync is { } setDrained:
                await setDrained(request.SetDrained).ConfigureAwait(false);
                return new DeploymentReply();
            default:
                return new() { Failure = Failures.NotExecuted(ErrorCode.InvalidArgument, $"node {node.Name} cannot serve {request.OpCase}") };
        }
    }

    /// <summary>The reply waits behind all grain code that is queued, so the leader starts nothing more before that has run.</summary>
    Task<DeploymentReply> GrantCreditAsync()
    {
        var queuedMs = node.NowMs;
        return InBackground(() => new DeploymentReply { LagMs = (uint)(node.NowMs - queuedMs), IsMemoryShort = node.Options.IsMemoryShort() });
    }

    /// <summary>Runs application code, which must not block the thread that reads the link.</summary>
    Task<DeploymentReply> InBackground(Func<DeploymentReply> run)
    {
        var result = new TaskCompletionSource<DeploymentReply>();
        node.Scheduler.Schedule(() => result.SetResult(run()));
        return result.Task;
    }

    /// <summary>Returns why this node cannot execute a call, or null if it can.</summary>
    Failure? Bind(CallGrain request)
    {
        if (!hosts.Catalog.Own.Build.Handles(request.Kind, request.Call.MessageType)) return DeploymentFailures.Unhandled(request);
        try
        {
            kinds.FindMethod(request.Kind, request.Call.MessageType)?.Read(CallSignature.MessageOf(request.Call));
            return null;
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            return RequestReader.Unreadable(request.Call.MessageType, e);
        }
    }
}
