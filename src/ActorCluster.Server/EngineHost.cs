using System.Net;
using System.Net.Sockets;
using ActorCluster.Access;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Raft;
using Microsoft.Extensions.Logging;
using Proto;
using Proto.Remote;
using Proto.Remote.GrpcNet;

namespace ActorCluster;

/// <summary>Owns a node's Proto.Actor actor system, and the remote that listens for other nodes and clients.</summary>
sealed class EngineHost
{
    readonly ActorClusterOptions _options;
    readonly ClusterNodeSetup _setup;
    readonly Lazy<ActorSystem> _system;
    readonly MessageProblems _problems;
    ClusterPort? _port;
    IDisposable? _log;

    /// <param name="options">The node's settings.</param>
    /// <param name="setup">The application's options.</param>
    /// <param name="access">The node's access control.</param>
    public EngineHost(ActorClusterOptions options, ClusterNodeSetup setup, Lazy<AccessHost> access)
    {
        (_options, _setup) = (options, setup);
        _system = new(() => Create(access.Value));
        _problems = new MessageProblems(
            $"node {options.Name}",
            "register it on every node with services.AddProtoActors(proto => proto.AddMessages(typeof(TheMessage)))",
            setup.Time,
            setup.Loggers.CreateLogger<ClusterNode>());
    }

    /// <summary>Gets the actor system, which the application's services may need before the node starts.</summary>
    public ActorSystem System => _system.Value;

    /// <summary>Gets the warning about messages that could not cross the network.</summary>
    public NodeCondition Condition => new("message_rejected", _ => _problems.Warning);

    /// <param name="port">The cluster port, which shares the remote's listener.</param>
    public async Task StartAsync(ClusterPort port)
    {
        (_log, _port) = (EngineLog.To(_setup.Loggers), port);
        await System.Remote().StartAsync().ConfigureAwait(false);
    }

    public async Task StopAsync()
    {
        if (_system.IsValueCreated)
        {
            await System.Remote().ShutdownAsync().ConfigureAwait(false);
            await System.ShutdownAsync("the node is stopping").ConfigureAwait(false);
        }

        _log?.Dispose();
    }

    ActorSystem Create(AccessHost access)
    {
        var proto = _setup.ProtoActors;
        var listen = HostPort.Parse(_options.Listen);
        var advertised = HostPort.Parse(_options.AdvertisedAddress);
        var bound = RemoteConfig.BindTo(HostToBind(listen), listen.Port);
        var remote = proto.RemoteChanges(bound);
        if ((remote.Host, remote.Port) != (bound.Host, bound.Port))
        {
            throw new InvalidOperationException(
                $"ConfigureRemote returned a configuration for {remote.Host}:{remote.Port}, but the node listens on {_options.Listen}. "
                + "Change the configuration that the callback receives, and set the address with ActorClusterOptions.Listen.");
        }

        remote = remote
            .WithAdvertisedHost(RemoteHost.InPid(advertised.Host))
            .WithAdvertisedPort(advertised.Port == 0 ? null : advertised.Port)
            .WithClientFilter(NodeClientAccess.Allows)
            .WithClientGate(access.Actors.Pass)
            .WithProtoMessages(OutcomeReflection.Descriptor, AdminReflection.Descriptor)
            .WithProtoMessages(DeploymentsReflection.Descriptor, DeploymentTypesReflection.Descriptor)
            .WithProtoMessages(Protocol.Space.SpaceReflection.Descriptor, Protocol.Space.SpaceTypesReflection.Descriptor);
        var system = proto.CreateSystem(config => GossipOnDemand.AddTo(_setup.ConfigureSystem(config)));

        // An actor that the application spawns before the start then has a PID that other nodes can use.
        if (advertised.Port != 0) system.SetAddress(RemoteHost.InPid(advertised.Host), advertised.Port);
        remote = remote.WithConnections(system, access.PortTls, _setup.Time).WithConnectionFilter(access.Admits);
        var types = new MessageTypes(remote, proto.Types, proto.Assemblies, _problems);
        proto.Files.ForEach(types.Add);
        system.Extensions.Register(types);
        return system.WithRemote(remote.WithListener(listener => _port!.TakeOver(listener)));
    }

    /// <summary>Every wildcard but 0.0.0.0 stands for both address families. A socket on [::] accepts IPv4 too.</summary>
    static string HostToBind(HostPort listen)
    {
        if (!listen.IsAnyAddress) return RemoteHost.ToListenOn(listen.Host);
        var isIPv4 = IPAddress.TryParse(listen.Host, out var address) && address.AddressFamily == AddressFamily.InterNetwork;
        return RemoteHost.InPid((isIPv4 || !Socket.OSSupportsIPv6 ? IPAddress.Any : IPAddress.IPv6Any).ToString());
    }
}
