using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>With TLS, nodes authenticate each other by certificate, and clients still need tokens.</summary>
public sealed class TokensWithTlsTests
{
    [Fact]
    public async Task A_node_certificate_restores_access_when_the_operator_token_is_lost()
    {
        using var certificates = new NodeCertificates();
        var folder = Directory.CreateTempSubdirectory("actorcluster-clients-");
        TlsFiles? ofNode = null;
        await using var cluster = await InProcessCluster.StartAsync(
            1,
            configure: o => (o.DataDirectory, o.Tokens, ofNode) = (ActorClusterOptions.InMemory, true, certificates.Give(o)));
        using var signed = certificates.Authority.SignForClientsOnly("app");
        var ofClient = certificates.Authority.Write(Path.Combine(folder.FullName, "app"), signed);

        await using (var first = await ConnectAsync(ofClient)) await first.Access.CreateAsync("lost", AccessRole.Operator);
        Assert.Equal(ErrorCode.UnknownCaller, (await Assert.ThrowsAsync<NotExecutedException>(() => ConnectAsync(ofClient))).Code);
        await using var back = await ConnectAsync(ofNode!);
        await back.Access.RevokeAsync("lost");
        Assert.Equal("a node's certificate", (await back.Access.AuditAsync())[^1].By);
        folder.Delete(recursive: true);

        Task<ActorClusterClient> ConnectAsync(TlsFiles files) =>
            ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address], new() { Tls = files, RequestTimeout = TimeSpan.FromSeconds(60) });
    }
}
