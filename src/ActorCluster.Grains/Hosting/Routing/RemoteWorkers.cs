using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Hosting;

/// <summary>Forwards the calls of stateless workers that this node cannot execute. This class is thread-safe.</summary>
sealed class RemoteWorkers(KindHosts hosts)
{
    /// <summary>Forwards one attempt of a call, if this node lacks its code.</summary>
    /// <param name="request">The call.</param>
    /// <param name="local">The reply of this node's workers, or null if it has none of that kind.</param>
    public ValueTask<GrainReply> CompleteAsync(CallGrain request, GrainReply? local) =>
        local is null || GrainMover.LacksCode(local.Failure) || request.Call.IsCancellation() ? new(ForwardAsync(request, local)) : new(local);

    async Task<GrainReply> ForwardAsync(CallGrain request, GrainReply? rejection)
    {
        var (catalog, kind, call) = (hosts.Catalog, request.Kind, request.Call);
        var timeout = TimeSpan.FromMilliseconds(call.TimeLeftMs);
        var builds = catalog.Builds.Where(build => build != catalog.Own.Build && build.Find(kind)?.Options.IsWorker == true).ToList();
        if (call.IsCancellation())
        {
            // A cancellation does not name the method, so it is unknown which node has the call.
            foreach (var host in catalog.HostsOf(builds.Contains))
                _ = hosts.AskAsync(host, new DeploymentRequest { CallWorker = request }, timeout, CancellationToken.None).AsTask();
            return new GrainReply();
        }

        builds.RemoveAll(build => !build.Handles(kind, call.MessageType));
        // Calls spread over the nodes, and a retry reaches the node that runs its original.
        foreach (var host in BuildCatalog.Rank(catalog.HostsOf(builds.Contains), $"{request.Identity}/{call.Session?.Sequence}"))
        {
            if (!builds.Contains(catalog.Of(host)!.Build)) continue;
            var response = await hosts.AskAsync(host, new DeploymentRequest { CallWorker = request }, timeout, CancellationToken.None)
                .ConfigureAwait(false);
            if (response.Failure is { Outcome: OutcomeKind.NotExecuted }) continue;
            if (!GrainMover.LacksCode(response.Reply?.Failure)) return response.Reply ?? new GrainReply { Failure = response.Failure };
            builds.Remove(catalog.Of(host)!.Build);
            rejection = response.Reply;
        }

        if (catalog.Expects(kind, builds.Contains)) return new GrainReply { Failure = hosts.Unavailable(request) };
        return rejection ?? new GrainReply { Failure = DeploymentFailures.Unhandled(request) };
    }
}
