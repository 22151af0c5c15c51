using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Runs on a partition's leader, and moves a grain to a node that can execute a call. It acts only before an activation and after a rejection, so
/// other calls pay nothing. The grain then stays on that node until its activation ends. This class is thread-safe.
/// </summary>
sealed class GrainMover(ActorSystem system, NodeContext node, GrainKinds kinds, KindHosts hosts, DirectoryIndex directory, GrainPins pins)
{
    const int MaxPollMs = 32;

    /// <summary>Returns whether a node rejected a call because it lacks the kind, the method or an argument.</summary>
    public static bool LacksCode(Failure? failure) =>
        failure is { AwaitsDeployment: true, Outcome: OutcomeKind.NotExecuted, Code: ErrorCode.UnknownKind or ErrorCode.InvalidArgument };

    /// <summary>Returns whether another build may succeed with a call that has failed.</summary>
    public static bool MayHelp(Failure? failure) =>
        LacksCode(failure) || failure is { AwaitsDeployment: true, Outcome: OutcomeKind.NotExecuted, Code: ErrorCode.ActivationFailed };

    /// <summary>Returns the failure for a call that must be retried because its grain has not moved yet.</summary>
    public static Failure StillMoving(CallGrain request) => Failures.NotExecuted(
        ErrorCode.StaleEpoch, $"{request.Kind}/{request.Identity} is moving to a node that has {request.Call.MessageType}");

    /// <summary>Does what <see cref="GrainKinds.HostedKind"/> does, for the classes of all builds.</summary>
    public string HostedKind(string kind, GrainCall? call)
    {
        // The class that has the kind takes precedence over a local one that also implements its interface.
        if (hosts.Catalog.IsMixed && hosts.IsKnown(kind)) return kind;
        kind = kinds.HostedKind(kind, call);
        if (hosts.Catalog is not { IsMixed: true } catalog || call is not { Tick: null } || hosts.IsKnown(kind)) return kind;
        foreach (var build in catalog.Builds)
        {
            if (build.FindByAlias(kind) is { } code && (call.IsCancellation() || code.Find(call.MessageType)?.OtherKinds.Contains(kind) == true))
                return code.Manifest.Name;
        }

        return kind;
    }

    /// <summary>Makes a grain that is not active begin on a node that has the method of its first call.</summary>
    public void PrepareActivation(CallGrain request)
    {
        if (hosts.Catalog is not { IsMixed: true } catalog) return;
        var builds = BuildsFor(request, catalog);
        if (builds.Count == 0 || builds.Contains(catalog.Own.Build)) return;
        if (hosts.HasCode(request.Kind) || builds.Count < catalog.Builds.Count(build => build.Find(request.Kind) is not null))
            pins.Require(request.Kind, request.Identity, builds, node.NowMs);
    }

    /// <summary>Moves the grain of a rejected call, if another node can execute that call.</summary>
    /// <param name="request">The call.</param>
    /// <param name="rejection">A failure for which <see cref="MayHelp"/> is true.</param>
    /// <param name="activation">The activation that rejected the call, or null if the grain could not be activated.</param>
    /// <param name="deadline">The deadline of the attempt.</param>
    /// <returns>The failure to report, or null if the call should be executed again.</returns>
    public async Task<Failure?> MoveAsync(CallGrain request, Failure rejection, PID? activation, CancellationToken deadline)
    {
        var (catalog, kind, identity) = (hosts.Catalog, request.Kind, request.Identity);
        var builds = BuildsFor(request, catalog);
        if (!catalog.IsMixed || rejection.Code == ErrorCode.ActivationFailed) builds.Remove(catalog.Own.Build);

        // The manifests do not show whether a build knows all arguments, so one node of each build tries to bind them.
        var ready = new List<Build>();
        foreach (var build in builds.ToArray())
        {
            var failure = await BindAsync(request, build, catalog, deadline).ConfigureAwait(false);
            if (failure is null) ready.Add(build);
            else if (!Failures.IsTransient(failure.Code)) builds.Remove(build);
        }

        if (ready.Count == 0) return catalog.Expects(kind, builds.Contains) ? hosts.Unavailable(request) : rejection;
        var pin = pins.Require(kind, identity, ready, node.NowMs);
        if (pin == PinResult.Impossible) return rejection;
        if (pin == PinResult.JustMoved || activation is null) return null;

        system.Root.Send(activation, Retire.ToMove);
        // The grain cannot move while one of its own turns waits for this call.
        if (request.Call.Chain.Any(turn => turn.Kind == kind && turn.Identity == identity)) return rejection;
        for (var pauseMs = 1; activation.Equals(directory.Find(kind, identity)?.Pid); pauseMs = Math.Min(2 * pauseMs, MaxPollMs))
        {
            if (deadline.IsCancellationRequested) return StillMoving(request);
            await Task.Delay(TimeSpan.FromMilliseconds(pauseMs), node.Time, CancellationToken.None).ConfigureAwait(false);
        }

        return null;
    }

    static List<Build> BuildsFor(CallGrain request, BuildCatalog catalog) =>
        [.. catalog.Builds.Where(build => build.Handles(request.Kind, request.Call.MessageType))];

    async Task<Failure?> BindAsync(CallGrain request, Build build, BuildCatalog catalog, CancellationToken deadline)
    {
        var failure = DeploymentFailures.Unavailable(request);
        foreach (var host in BuildCatalog.Rank(catalog.HostsOf(build.Equals), request.Identity))
        {
            var bind = new DeploymentRequest { Bind = request.Clone() };
            failure = (await hosts.AskAsync(host, bind, node.Options.ActivationTimeout, deadline).ConfigureAwait(false)).Failure;
            if (failure is null || !Failures.IsTransient(failure.Code)) break;
        }

        return failure;
    }
}
