using ActorCluster.Grains.Execution;
using ActorCluster.Keyspace;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol.Grains;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// The <c>grains</c> actor, which locates virtual actors and activates those that are not active. Its mailbox orders the work of the node's
/// directory, which decides for the partitions that the node leads, and of its host, which runs grains for any leader.
/// </summary>
sealed class HostingActor(GrainHosting hosting, IGrainLocks locks) : IActor
{
    // The parts keep the context that messages arrive with, so they are created with the first message.
    GrainDirectory _directory = null!;
    ActivationHost _host = null!;
    Guests _guests = null!;
    PlainActors _plain = null!;

    EventStreamSubscription<object>? _leaderships;
    EventStreamSubscription<object>? _removals;
    Action? _buildsChanged;

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                Start(context);
                break;
            case Locate locate:
                _directory.Locate(locate);
                break;
            case ActivationEnded ended:
                if (!_guests.Ended(ended)) _directory.Ended(ended);
                break;
            case PartitionLeadership leadership:
                _directory.LeadershipChanged(leadership);
                break;
            case PlacedGrain { Survey: { } survey }:
                _directory.ReleaseSurvivors(survey);
                context.Respond(_guests.Survey(survey));
                break;
            case PlacedGrain { Host.AdoptsFrom: not null } request:
                context.Respond(_guests.Adopt(request.Id, request.Host, request.IsPlain));
                break;
            case PlacedGrain { Host: not null, IsPlain: true } request:
                _guests.TakePlain(request.Id, request.Host);
                break;
            case PlacedGrain { Host: not null } request:
                _guests.Take(request.Id, request.Host);
                break;
            case LeaderMissing missing:
                _guests.LookUp(missing.Activation);
                break;
            case Guests.Unload unload:
                _guests.Handle(unload);
                break;
            case Guests.Shed shed:
                _guests.Handle(shed);
                break;
            case Guests.Evacuate evacuate:
                _guests.Handle(evacuate);
                break;
            case Guests.Drain:
                _guests.RetireAll();
                break;
            case ActivationControl.Deactivate deactivate:
                context.Respond(_directory.Deactivate(deactivate.Kind, deactivate.Identity, deactivate.Why));
                break;
            case ActivationControl.FindInactive find:
                context.Respond(_directory.FindInactive(find.Kind, find.Identities));
                break;
            case PlainActors.StartFailed failed:
                _plain.Handle(failed);
                break;
            case Terminated terminated:
                _plain.Terminated(terminated.Who);
                break;
            case Evictor.Round:
                _host.Evict();
                break;
            case ActivationHost.Sweep:
                _guests.Checks.VerifyIdle();
                _host.PassivateIdle();
                break;
            case BuildsChanged:
                _host.ScheduleSweeps();
                _directory.Singletons.KeepAll();
                _plain.StopReplaced();
                break;
            case RejoiningAfterRemoval removal:
                EndAll(DeactivationReason.NodeRemoved, $"this node was removed from the cluster: {removal.Reason}");
                break;
            case Stopping:
                return StopAsync(context);
        }

        return Task.CompletedTask;
    }

    void Start(IContext context)
    {
        (_directory, _host, _guests, _plain) = hosting.CreateOwnedParts(context, locks);
        var (root, self) = (context.System.Root, context.Self);
        _leaderships = context.System.EventStream.Subscribe<PartitionLeadership>(change => root.Send(self, change));
        _removals = context.System.EventStream.Subscribe<RejoiningAfterRemoval>(removal => root.Send(self, removal));
        hosting.Hosts.Changed += _buildsChanged = () =>
        {
            if (hosting.Hosts.Catalog.IsMixed) root.Send(self, new BuildsChanged());
        };
        _host.ScheduleSweeps();

        // Pick up the partitions that this node already leads, because their events are not published again after this actor restarts.
        foreach (var leadership in hosting.Node.State.Led) _directory.LeadershipChanged(leadership);
    }

    async Task StopAsync(IContext context)
    {
        _leaderships?.Unsubscribe();
        _removals?.Unsubscribe();
        hosting.Hosts.Changed -= _buildsChanged;
        _host.Dispose();
        var working = _host.WithDeactivationWork();
        EndAll(DeactivationReason.NodeStopping, "the node is stopping");
        var node = hosting.Node;
        var stops = working.Select(context.System.Root.StopAsync);
        await hosting.Execution.PendingDeactivations.EndedAsync(stops, node.Options.ActivationTimeout, node.Time);
    }

    void EndAll(DeactivationReason why, string reason)
    {
        _guests.EndAll(why, reason);
        _directory.EndAll(why, reason);
    }

    sealed class BuildsChanged : IIgnoreDeadLetterLogging;
}
