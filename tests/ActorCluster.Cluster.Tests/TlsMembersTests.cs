using System.Security.Cryptography.X509Certificates;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Raft.Snapshots.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Proto;
using Proto.Remote;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Cluster.Tests;

/// <summary>Tests which callers a node with mutual TLS admits, and whether as clients or as members.</summary>
public sealed class TlsMembersTests : IAsyncLifetime
{
    readonly NodeCertificates _certificates = new();
    InProcessCluster _cluster = null!;

    string Node => _cluster.Nodes[0].System.Address;

    public async Task InitializeAsync() => _cluster = await new ClusterBuilder().Options(options => _certificates.Give(options)).StartAsync();

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _certificates.Dispose();
    }

    [Fact]
    public async Task A_client_certificate_allows_requests_but_not_membership()
    {
        using var clients = _certificates.Authority.SignForClientsOnly("app");

        Assert.Equal("n1", Assert.Single((await AskAsync(clients, asMember: false)).Members_).Name);
        await Assert.ThrowsAsync<DeadLetterException>(() => AskAsync(clients, asMember: true));
        using var members = _certificates.Authority.Sign("n2");
        Assert.Single((await AskAsync(members, asMember: true)).Members_);
    }

    [Fact]
    public async Task A_member_address_must_match_its_certificate()
    {
        using var elsewhere = _certificates.Authority.Sign("n2.elsewhere", forLoopback: false);
        await Assert.ThrowsAsync<DeadLetterException>(() => AskAsync(elsewhere, asMember: true));
    }

    [Fact]
    public async Task Clients_push_no_snapshots()
    {
        using var clients = _certificates.Authority.SignForClientsOnly("app");
        using var members = _certificates.Authority.Sign("n2");

        Assert.Contains("403", (await Assert.ThrowsAsync<IOException>(() => PushAsync(clients))).Message, StringComparison.Ordinal);
        await PushAsync(members);
    }

    async Task<Members> AskAsync(X509Certificate2 certificate, bool asMember)
    {
        var remote = RemoteConfig.BindToLocalhost()
            .WithMutualTls(certificate, _certificates.Authority.Certificate)
            .WithProtoMessages(OutcomeReflection.Descriptor, AdminReflection.Descriptor);
        var system = asMember ? new ActorSystem().WithRemote(remote) : new ActorSystem().WithClientRemote(remote);
        try
        {
            await system.Remote().StartAsync();
            return await system.Root.RequestAsync<Members>(PID.FromAddress(Node, "admin"), new GetMembers(), Soon);
        }
        finally
        {
            await system.Remote().ShutdownAsync();
            await system.DisposeAsync();
        }
    }

    async Task PushAsync(X509Certificate2 certificate)
    {
        var tls = new TlsOptions { Certificate = () => certificate, TrustedAuthorities = () => [_certificates.Authority.Certificate] };
        var options = new LinkOptions { Tls = tls.ForCalls(TimeProvider.System), ConnectTimeout = WaitTimeout };
        await using var links = new NodeLinks(options, TimeProvider.System);
        links.IntroduceAs("127.0.0.1:1", "pusher");
        await using var port = new ClusterPort(links, options, TimeProvider.System, NullLoggerFactory.Instance);
        await using var transport = new HttpSnapshotTransport(port);
        await using var stream = await transport.OpenAsync(Node, Soon);
    }
}
