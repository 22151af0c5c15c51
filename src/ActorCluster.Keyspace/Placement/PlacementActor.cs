using ActorCluster.Keyspace.Loads;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Space;
using ActorCluster.Membership;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using ActorCluster.Protocol.Space;
using Google.Protobuf;
using Proto;

namespace ActorCluster.Keyspace;

/// <summary>
/// The <c>placement</c> actor. On the coordinator's leader, it proposes the plans of <see cref="PlacementPolicy"/> and the reports of partition
/// leaders; on other nodes it is idle. Every proposal names the version that it is based on, so duplicate or late proposals are harmless.
/// </summary>
sealed class PlacementActor(PlacementActor.Services services) : IActor
{
    public const string ActorName = "placement";

    /// <summary>
    /// How many checks to wait for all leaders to report their load. After a full cluster restart, the load is unknown for a while.
    /// </summary>
    const int PatientLooks = 30;

    /// <summary>How many checks pass between two assessments of the spare capacity, which simulate the loss of each node.</summary>
    const int LooksPerAssessment = 5;

    static readonly TimeSpan ProposalDeadline = TimeSpan.FromSeconds(5);

    readonly PlacementPolicy _policy = new(services.Options);

    /// <summary>The reported loads, kept on every node that may become the coordinator's leader.</summary>
    readonly LoadBook _loads = new();
    readonly EarlierLoads _earlier = new();
    (MembershipSnapshot? Members, long Loads, bool MayEvenOut) _leftAlone;
    (PartitionMap Map, PartitionMapView View)? _viewed;
    int _looks;
    uint _plans;
    ITimer? _timer;
    bool _proposing;

    /// <summary>The actor's dependencies.</summary>
    /// <param name="Members">Returns the latest membership known to this node.</param>
    /// <param name="LeadsCoordinator">Returns whether this node leads the coordinator and has applied the first entry of its term.</param>
    /// <param name="Propose">Proposes a command for the part <see cref="PartitionMapPart.PartName"/>.</param>
    /// <param name="Options">The placement limits.</param>
    /// <param name="Every">How often to plan.</param>
    /// <param name="Time">The node's time provider.</param>
    public sealed record Services(
        Func<MembershipSnapshot> Members,
        Func<bool> LeadsCoordinator,
        Func<IMessage, CancellationToken, Task> Propose,
        PlacementOptions Options,
        TimeSpan Every,
        TimeProvider Time)
    {
        readonly long _startedAt = Time.GetTimestamp();

        /// <summary>Gets the policy that selects partitions to merge, or null if automatic merges are disabled.</summary>
        public MergePolicy? Merges { get; init; }

        /// <summary>Gets the members' reports of their space, or null to place replicas regardless of their size.</summary>
        internal SpaceBook? Space { get; init; }

        internal long NowMs => (long)Time.GetElapsedTime(_startedAt).TotalMilliseconds;
    }

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                var (root, self) = (context.System.Root, context.Self);
                _timer = services.Time.CreateTimer(_ => root.Send(self, Look.Instance), null, services.Every, services.Every);
                break;
            case Look:
                _earlier.Check(_loads.Loads);
                Plan(context);
                break;
            case ReplicasSettled settled:
                Settle(context, settled);
                break;
            case PartitionLoads told:
                if (services.Members().Partitions is { } known) _loads.Take(told, ViewOf(known));
                break;
            case NodeSpace report:
                services.Space?.Record(report);
                break;
            case AskLoads:
                context.Respond(new PartitionLoads { Partitions = { _loads.Loads.Values } });
                break;
            case Stopping or Restarting:
                _timer?.Dispose();
                break;
        }

        return Task.CompletedTask;
    }

    /// <summary>Every node reports its load, so a view for each report would cost the product of nodes and partitions.</summary>
    PartitionMapView ViewOf(PartitionMap map)
    {
        if (!ReferenceEquals(_viewed?.Map, map)) _viewed = (map, PartitionMapView.Of(map));
        return _viewed.Value.View;
    }

    void Plan(IContext context)
    {
        if (!services.LeadsCoordinator())
        {
            _looks = 0;
            services.Merges?.Forget();
            services.Space?.ClearWarnings();
            return;
        }

        if (_proposing) return;
        var members = services.Members();
        if (members.Partitions is not { } known) return;
        var map = ViewOf(known);
        if (_plans++ % LooksPerAssessment == 0) services.Space?.Assess(map, members, Staying(members), services.NowMs);
        var mayEvenOut = ++_looks > PatientLooks || _loads.HasAllOf(map);
        if (PlanFor(members, map, mayEvenOut) is { } plan)
            Propose(context, new PartitionMapCommand { ExpectedVersion = map.Version, Map = plan });
        else if (services.Merges?.Decide(services.NowMs, map, _loads.Loads) is { } merge)
            Propose(context, new PartitionMapCommand { Merge = merge });
    }

    /// <summary>Runs the policy. It is a pure function, so it is not run again on inputs that produced no plan.</summary>
    PartitionMap? PlanFor(MembershipSnapshot members, PartitionMapView map, bool mayEvenOut)
    {
        // Space that becomes free is noticed with the next sample of the loads.
        var version = _loads.Version + _earlier.Version + (services.Space?.Version ?? 0);
        if (ReferenceEquals(_leftAlone.Members, members) && (_leftAlone.Loads, _leftAlone.MayEvenOut) == (version, mayEvenOut)) return null;
        var staying = Staying(members);

        // A diskless member gets replicas only if there are too few others.
        var hasEnoughDisks = staying.Count(m => !m.Node.IsDiskless) >= map.ReplicationFactor;
        var standing = staying.ToDictionary(m => m.Uid, m => CanStore(m) && !(hasEnoughDisks && m.Node.IsDiskless));
        var leaving = members.Members.Values.Where(m => m.CommittedState == MemberState.Leaving).Select(m => m.Uid).ToHashSet();
        var zones = members.Members.Values.ToDictionary(m => m.Uid, m => m.Node.Zone);
        var space = services.Space?.Read(map, members, services.NowMs);
        var plan = _earlier.Confirm(_loads.Loads, loads => _policy.PlanWithin(space, map, standing, leaving, zones, loads, mayEvenOut));
        if (plan is null) _leftAlone = (members, version, mayEvenOut);
        return plan;
    }

    static List<Member> Staying(MembershipSnapshot members) =>
        [.. members.Members.Values.Where(m => m.CommittedState is MemberState.Up or MemberState.Joining)];

    static bool CanStore(Member member) =>
        member is { State: MemberState.Up, Impairment: not (Impairment.DiskFull or Impairment.LogStalled) };

    void Settle(IContext context, ReplicasSettled settled)
    {
        // Leaders resend a report until the gossiped map reflects it, so most reports are already obsolete.
        if (_proposing || !services.LeadsCoordinator()) return;
        var partition = services.Members().Partitions?.Partitions.FirstOrDefault(p => p.Id == settled.Partition);
        if (settled.Group > 0
            ? partition?.Merged?.Group == settled.Group
            : partition is { Holders.Count: > 0 } && partition.ReplicasVersion == settled.ReplicasVersion)
            Propose(context, new PartitionMapCommand { Settled = settled });
    }

    /// <summary>Proposes one command at a time. A proposal that fails is planned again from the state at that time.</summary>
    void Propose(IContext context, PartitionMapCommand command)
    {
        _proposing = true;
        var deadline = new CancellationTokenSource(ProposalDeadline, services.Time);
        context.ReenterAfter(services.Propose(command, deadline.Token), _ =>
        {
            _proposing = false;
            deadline.Dispose();
        });
    }

    sealed class Look
    {
        public static readonly Look Instance = new();
    }
}
