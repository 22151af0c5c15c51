using System.Collections.Immutable;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Proto.Remote.GrpcNet;

namespace Proto.Remote;

/// <summary>
/// The listener settings that Proto.Remote does not have. <see cref="RemoteConfig"/> cannot hold additional settings, so they are stored as the
/// target of its <see cref="RemoteConfig.ConfigureKestrel"/> delegate and are copied with it.
/// </summary>
sealed record ListenerAdditions
{
    public TlsOptions? Tls { get; init; }

    public Func<IncomingConnection, bool> ConnectionFilter { get; init; } = static _ => true;

    public Func<ClientMessage, bool> ClientFilter { get; init; } = ClientAccess.Default;

    /// <summary>Gets the gate that checks the messages that pass the <see cref="ClientFilter"/>.</summary>
    public Func<ClientMessage, ClientPass> ClientGate { get; init; } = static _ => default;

    /// <summary>Gets the types that may be deserialized from JSON, by their assembly-qualified names.</summary>
    public ImmutableDictionary<string, Type> JsonTypes { get; init; } = ImmutableDictionary.Create<string, Type>(StringComparer.Ordinal);

    /// <summary>Gets additional configuration for the listener. Any connection middleware that it adds runs after TLS.</summary>
    public Action<ListenOptions>? Further { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public static ListenerAdditions Of(RemoteConfig config) =>
        config.ConfigureKestrel?.Target as ListenerAdditions ?? new() { Further = config.ConfigureKestrel };

    /// <summary>Configures the listener. The remote calls this method when it starts listening.</summary>
    public void Configure(ListenOptions listen)
    {
        var services = listen.ApplicationServices;
        listen.Protocols = HttpProtocols.Http2;
        services.GetRequiredService<IOptions<GrpcServiceOptions>>().Value.Interceptors.Add<AccessInterceptor>(new AccessRules(this));
        if (Tls is not null) listen.UseTls(Tls, Time, services.GetRequiredService<ILoggerFactory>());
        Further?.Invoke(listen);
    }
}
