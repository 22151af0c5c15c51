using Microsoft.AspNetCore.Server.Kestrel.Core;
using Proto.Remote.GrpcNet;

namespace Proto.Remote;

/// <summary>Extension methods for settings that <see cref="RemoteConfig"/> lacks, implemented through the settings that it has.</summary>
public static class RemoteConfigAdditions
{
    /// <summary>Adds listener configuration that runs after the existing configuration. HTTP/2 is already configured.</summary>
    public static T WithListener<T>(this T config, Action<ListenOptions> configure) where T : RemoteConfig =>
        config.With(additions => additions with { Further = additions.Further + configure });

    /// <summary>Sets the filter that decides which peers may open a stream, based on their certificate, call headers or claimed identity.</summary>
    public static T WithConnectionFilter<T>(this T config, Func<IncomingConnection, bool> filter) where T : RemoteConfig =>
        config.With(additions => additions with { ConnectionFilter = filter });

    /// <summary>
    /// Sets the filter that decides which actors and message types clients can reach, replacing <see cref="ClientAccess.Default"/>. To narrow the
    /// default, use <c>WithClientFilter(message =&gt; ClientAccess.Default(message) &amp;&amp; …)</c>.
    /// </summary>
    public static T WithClientFilter<T>(this T config, Func<ClientMessage, bool> filter) where T : RemoteConfig =>
        config.With(additions => additions with { ClientFilter = filter });

    /// <summary>
    /// Sets a gate for the messages that pass the client filter. The gate can reject a message with a reason, or attach information about the sender
    /// for the actor.
    /// </summary>
    public static T WithClientGate<T>(this T config, Func<ClientMessage, ClientPass> gate) where T : RemoteConfig =>
        config.With(additions => additions with { ClientGate = gate });

    /// <summary>
    /// Allows the given classes or records to be received as JSON. Other types are rejected, because Proto.Actor would otherwise load any class that
    /// a caller names.
    /// </summary>
    public static T WithJsonTypes<T>(this T config, params Type[] types) where T : RemoteConfig =>
        config.With(additions => additions with
        {
            JsonTypes = additions.JsonTypes.SetItems(types.Select(type => KeyValuePair.Create(type.AssemblyQualifiedName!, type))),
        });

    /// <summary>
    /// Configures connections to other systems for use in a cluster. Connection attempts time out, a failure is reported immediately and no message
    /// is sent twice, an unresponsive address is retried with the next message, and messages may exceed gRPC's 4 MiB limit.
    /// </summary>
    /// <param name="config">The configuration.</param>
    /// <param name="system">The system whose event stream receives <see cref="EndpointStateChanged"/>.</param>
    /// <param name="tls">The TLS settings for these connections and for the listener.</param>
    /// <param name="time">The source of clocks and timers.</param>
    /// <param name="via">
    /// Maps a system's advertised address to the host:port at which it is actually reached. If null, the advertised address is used.
    /// </param>
    /// <param name="authorization">Returns the authorization header for an address (host:port). If null, no such header is sent.</param>
    public static T WithConnections<T>(
        this T config,
        ActorSystem? system = null,
        TlsOptions? tls = null,
        TimeProvider? time = null,
        Func<string, string>? via = null,
        Func<string, string?>? authorization = null) where T : RemoteConfig
    {
        time ??= TimeProvider.System;
        return (tls is null ? config : config.WithTls(tls)).With(additions => additions with { Time = time }) with
        {
            ChannelOptions = PeerConnections.Options(system, tls, time, via, authorization),
            EndpointWriterOptions = new EndpointWriterOptions { MaxRetries = 0 },
            WaitAfterEndpointTerminationTimeSpan = TimeSpan.FromMilliseconds(100),
        };
    }

    internal static T With<T>(this T config, Func<ListenerAdditions, ListenerAdditions> change) where T : RemoteConfig =>
        config with { ConfigureKestrel = change(ListenerAdditions.Of(config)).Configure };
}
