using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>With TLS, nodes authenticate each other by certificate, and clients still need tokens.</summary>
public sealed class TokensWithTlsTests
{
    [Fact]
    public async Task A_node_certificate_creates_the_first_token_and_a_client_certificate_does_not()
    {
        using var certificates = new NodeCertificates();
        var folder = Directory.CreateTempSubdirectory("actorcluster-clients-");
        TlsFiles? ofNode = null;
        await using var cluster = await new ClusterBuilder().InMemory().Options(o => (o.Tokens, ofNode) = (true, certificates.Give(o))).StartAsync();
        using var signed = certificates.Authority.SignForClientsOnly("app");
        var ofClient = certificates.Authority.Write(Path.Combine(folder.FullName, "app"), signed);

        Assert.Equal(ErrorCode.UnknownCaller, (await Assert.ThrowsAsync<NotExecutedException>(() => ConnectAsync(ofClient))).Code);
        await using var back = await ConnectAsync(ofNode!);
        Assert.DoesNotContain('.', await back.Access.CreateAsync("first", AccessRole.Operator));
        Assert.Equal("a node's certificate", (await back.Access.AuditAsync())[^1].By);
        folder.Delete(recursive: true);

        Task<ActorClusterClient> ConnectAsync(TlsFiles files) =>
            ActorClusterClient.ConnectAsync([cluster.Nodes[0].System.Address], new() { Tls = files, RequestTimeout = TimeSpan.FromSeconds(60) });
    }
}
