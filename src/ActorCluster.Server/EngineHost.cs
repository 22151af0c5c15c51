using System.Net;
using System.Net.Sockets;
using ActorCluster.Access;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Deployments;
using Proto;
using Proto.Remote;
using Proto.Remote.GrpcNet;

namespace ActorCluster;

/// <summary>Owns a node's Proto.Actor actor system, and the remote that listens for other nodes and clients.</summary>
sealed class EngineHost(ActorClusterOptions options, ClusterNodeSetup setup)
{
    IDisposable? _log;

    /// <summary>Gets the actor system. Available after <see cref="StartAsync"/>.</summary>
    public ActorSystem System { get; private set; } = null!;

    /// <param name="port">The cluster port, which shares the remote's listener.</param>
    /// <param name="tls">The node's TLS, or null if TLS is disabled.</param>
    /// <param name="access">The node's access control.</param>
    public async Task StartAsync(ClusterPort port, NodeTls? tls, AccessHost access)
    {
        _log = EngineLog.To(setup.Loggers);
        var listen = HostPort.Parse(options.Listen);
        var advertised = HostPort.Parse(options.AdvertisedAddress);
        var remote = RemoteConfig.BindTo(HostToBind(listen), listen.Port)
            .WithAdvertisedHost(RemoteHost.InPid(advertised.Host))
            .WithAdvertisedPort(advertised.Port == 0 ? null : advertised.Port)
            .WithClientFilter(NodeClientAccess.Allows)
            .WithClientGate(access.Actors.Pass)
            .WithProtoMessages(OutcomeReflection.Descriptor, AdminReflection.Descriptor, DeploymentsReflection.Descriptor);
        System = new ActorSystem(setup.ConfigureSystem(ActorSystemConfig.Setup().ForActorCluster()));
        remote = tls is null
            ? remote.WithConnections(System, time: setup.Time, authorization: access.AuthorizationFor).WithConnectionFilter(access.Actors.Admits)
            : tls.Secure(remote, System);
        System.WithRemote(remote.WithClusterPort(port));
        await System.Remote().StartAsync().ConfigureAwait(false);
    }

    public async Task StopAsync()
    {
        if (System is not null)
        {
            await System.Remote().ShutdownAsync().ConfigureAwait(false);
            await System.ShutdownAsync("the node is stopping").ConfigureAwait(false);
        }

        _log?.Dispose();
    }

    /// <summary>Every wildcard but 0.0.0.0 stands for both address families. A socket on [::] accepts IPv4 too.</summary>
    static string HostToBind(HostPort listen)
    {
        if (!listen.IsAnyAddress) return RemoteHost.ToListenOn(listen.Host);
        var isIPv4 = IPAddress.TryParse(listen.Host, out var address) && address.AddressFamily == AddressFamily.InterNetwork;
        return RemoteHost.InPid((isIPv4 || !Socket.OSSupportsIPv6 ? IPAddress.Any : IPAddress.IPv6Any).ToString());
    }
}
