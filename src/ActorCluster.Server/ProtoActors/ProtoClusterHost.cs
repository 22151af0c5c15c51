using System.Collections.Immutable;
using ActorCluster.Grains;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using Microsoft.Extensions.Logging;
using Proto;
using Proto.Cluster;
using Proto.Cluster.Gossip;
using Proto.Cluster.PubSub;
using Proto.Remote;

namespace ActorCluster;

/// <summary>
/// Owns a node's Proto.Cluster instance. The instance exists before the node starts, because the services and the grains from which the node
/// learns its kinds may depend on it.
/// </summary>
sealed partial class ProtoClusterHost : IClusterProvider
{
    readonly ActorClusterOptions _options;
    readonly ClusterNodeSetup _setup;
    readonly ILogger _logger;
    readonly JoiningCluster _joining;
    readonly Func<Task> _stopNode;
    readonly MemberList _members;
    readonly Gossiper _gossip;
    readonly IClusterContext _requests;

    /// <summary>The kinds that the application has added to the configuration of the cluster.</summary>
    readonly ClusterKind[] _configured;

    IClusterProvider? _provider;
    volatile bool _isStarting, _isStopping;

    /// <param name="system">The node's actor system, which has its remote.</param>
    /// <param name="options">The node's settings.</param>
    /// <param name="setup">The application's kinds and options.</param>
    /// <param name="awaitStart">Waits for the node's start on behalf of an early request.</param>
    /// <param name="stopNode">Stops the node after the application has called <see cref="Cluster.ShutdownAsync"/>.</param>
    public ProtoClusterHost(
        ActorSystem system, ActorClusterOptions options, ClusterNodeSetup setup, Func<CancellationToken, Task> awaitStart, Func<Task> stopNode)
    {
        (_options, _setup, _stopNode) = (options, setup, stopNode);
        _logger = setup.Loggers.CreateLogger<ClusterNode>();
        _joining = new JoiningCluster(options.Name, awaitStart, options.RequestTimeout, setup.Time);
        var given = setup.ProtoActors.ClusterChanges(
            ClusterConfig.Setup("actorcluster", this, _joining).WithActorRequestTimeout(options.RequestTimeout));
        if (given.ClusterProvider != this || given.IdentityLookup != _joining)
        {
            throw new InvalidOperationException(
                "ConfigureCluster returned a configuration with another cluster provider or identity lookup, but ActorCluster is both. "
                + "Change the configuration that the callback receives, instead of calling ClusterConfig.Setup.");
        }

        _configured = [.. given.ClusterKinds];
        var config = given.WithHeartbeatExpirationDisabled().WithClusterContextProducer(_ => RestoreMembers());
        Cluster = system.WithCluster(config).Cluster();
        SetKinds([new ClusterKind(WellKnownNames.KvKind, Props.Empty)]);
        Cluster.IdentityLookup = _joining;
        ProtoInternals.Set(Cluster, nameof(Cluster.Remote), system.Remote());
        ProtoInternals.Set(Cluster, "Provider", this);
        ProtoInternals.Set(Cluster, nameof(Cluster.MemberList), _members = new MemberList(Cluster));
        ProtoInternals.Set(Cluster, nameof(Cluster.Gossip), _gossip = Gossiper.FromCluster(Cluster));
        _requests = given.WithClusterContextProducer(_ => _joining.Delay(new CheckedClusterContext(Cluster, given.ClusterContextProducer(Cluster))))
            .WithTrackedRequests().ClusterContextProducer(Cluster);
        ProtoInternals.Set(Cluster, "ClusterContext", _requests);
        system.Extensions.Register(new GossipOnDemand(_gossip));
        ClusterInternals.SpawnGossipActor(_gossip);
        ClusterInternals.SetTopologyConsensus(_members, new GossipOnDemand.TopologyConsensus(_gossip));
    }

    public Cluster Cluster { get; }

    /// <summary>Gives the cluster its kinds, and lets it find members and virtual actors through the node.</summary>
    /// <exception cref="InvalidOperationException">Two kinds have the same name.</exception>
    public void Attach(IClusterProvider provider, GrainRuntime runtime)
    {
        (_provider, _joining.Lookup) = (provider, runtime.Lookup);
        foreach (var file in runtime.Files) Cluster.System.Serialization().RegisterFileDescriptor(file);
        List<ClusterKind> kinds = [.. runtime.ClusterKinds, .. _setup.PlainKinds, .. _configured];
        if (kinds.GroupBy(kind => kind.Name, StringComparer.Ordinal).FirstOrDefault(same => same.Skip(1).Any()) is { } twice)
            throw new InvalidOperationException($"The kind '{twice.Key}' is registered twice. Remove one registration, or rename its kind.");

        foreach (var kind in kinds.Where(kind => kind.StrategyBuilder is not null)) LogStrategyIgnored(kind.Name);
        foreach (var kind in _setup.ProtoActors.Kinds.Concat(_configured)) _setup.Kinds.SetPlainIdle(kind.Name, _setup.ProtoActors.Idle);
        var hasOwnTopics = kinds.Exists(kind => kind.Name == TopicActor.Kind);
        if (!hasOwnTopics) kinds.Add(new ClusterKind(TopicActor.Kind, Props.FromProducer(CreateTopic)));
        SetKinds(kinds);

        DurableTopic CreateTopic() =>
            new(new StoredSubscribers(runtime.Kv, _logger), new SubscriberProcesses(() => runtime.State.Members), _setup.Time);
    }

    /// <summary>Starts the cluster, and completes when the node has joined.</summary>
    public async Task StartAsync(Task joined)
    {
        // The mode of a client starts neither heartbeats nor the consensus about the topology, which ActorCluster replaces.
        _isStarting = true;
        await Cluster.StartClientAsync().ConfigureAwait(false);
        await joined.ConfigureAwait(false);
        ClusterInternals.SetJoined(Cluster);
        _joining.SetJoined();
    }

    public Task StopAsync()
    {
        _isStopping = true;

        // The shutdown waits for two intervals, so that others learn of it. The membership notifies them already.
        ProtoInternals.Set(Cluster.Config, nameof(ClusterConfig.GossipInterval), TimeSpan.Zero);
        return Cluster.ShutdownAsync(reason: "the node is stopping");
    }

    Task IClusterProvider.StartMemberAsync(Cluster cluster) => throw StartedByApplication();

    Task IClusterProvider.StartClientAsync(Cluster cluster)
    {
        // Programs cast the lookup to ReplicatedIdentityLookup, so the one that waits for the start must not remain.
        cluster.IdentityLookup = _joining.Lookup!;
        (_members.Self.Host, _members.Self.Port) = cluster.System.GetAddress();
        _members.Self.Kinds.Add(cluster.GetClusterKinds());
        return _provider!.StartClientAsync(cluster);
    }

    async Task IClusterProvider.ShutdownAsync(bool graceful)
    {
        if (_isStopping)
        {
            if (_provider is not null) await _provider.ShutdownAsync(graceful).ConfigureAwait(false);
            return;
        }

        // The application has called. Its call would next close the port, so it waits for the node, whose stop may have begun elsewhere.
        await _stopNode().ConfigureAwait(false);
        if (_provider is null) return;
        await ((Task)Cluster.ShutdownCompleted).WaitAsync(_options.LongestStop, _setup.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The start creates a member list and a gossiper just before it calls this. The application may hold the earlier ones.</summary>
    IClusterContext RestoreMembers()
    {
        ProtoInternals.Set(Cluster, nameof(Cluster.MemberList), _members);
        ProtoInternals.Set(Cluster, nameof(Cluster.Gossip), _gossip);
        return _requests;
    }

    /// <summary>The first step of any start builds the strategy of the first kind, so an application's start is rejected without harm.</summary>
    void SetKinds(List<ClusterKind> kinds)
    {
        // The first kind is the node's own, and null leaves it the default strategy.
        kinds[0] = kinds[0].WithMemberStrategy(_ => Interlocked.Exchange(ref _isStarting, false) ? null! : throw StartedByApplication());
        ProtoInternals.Set(Cluster.Config, nameof(ClusterConfig.ClusterKinds), ImmutableList.CreateRange(kinds));
    }

    static InvalidOperationException StartedByApplication() => new(
        "The node starts its Cluster with the host. Remove the call of StartMemberAsync or StartClientAsync, or await ClusterNode.Joined instead.");

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The member strategy of kind '{Kind}' has no effect, because its partition decides where a plain virtual actor starts")]
    partial void LogStrategyIgnored(string kind);
}
