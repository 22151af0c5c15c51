using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Client;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Remoting.Tests.Tls;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Processes.Tests;

/// <summary>A cluster under mutual TLS, from the files and options that a user gives.</summary>
public sealed class TlsTests : IDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-tls-");
    readonly TestAuthority _authority = new("the cluster");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Three_nodes_require_client_certificates_and_accept_renewed_ones()
    {
        var clients = Files(_authority, "operator", _authority.SignForClientsOnly("operator"));
        using var cluster = await new ProcessClusterBuilder(Partitions: 2)
        {
            Configure = node => node with { More = Options(Files(_authority, node.Name, _authority.Sign(node.Name))) },
        }.StartAsync();

        // Clients.
        await using (var client = await ActorClusterClient.ConnectAsync(cluster.Addresses, new() { Tls = clients }, Soon))
        {
            await client.Kv.PutAsync("greeting", "hello"u8.ToArray(), Soon);
            Assert.Equal("hello"u8.ToArray(), (await client.Kv.GetAsync("greeting", Soon))!.Bytes.ToArray());
        }

        var seeds = new[] { "--seeds", string.Join(',', cluster.Addresses) };
        var members = await ActorCtlProcess.SucceedAsync(["members", .. seeds, .. Options(clients)]);
        Assert.All(cluster.Nodes, node => Assert.Contains(node.Name, members, StringComparison.Ordinal));

        // Untrusted clients: one without TLS, and one with a certificate from another authority.
        await RepeatUntilLoggedAsync(cluster, "it does not use TLS", async () =>
        {
            var plain = await ActorCtlProcess.RunAsync(["members", "--timeout", "5", .. seeds]);
            Assert.Equal(1, plain.Code);
            Assert.Contains("it may expect TLS", plain.Errors, StringComparison.Ordinal);
        });
        var another = new TestAuthority("another");
        var stranger = Files(another, "stranger", another.Sign("stranger"));
        File.WriteAllText(stranger.Authority, _authority.Certificate.ExportCertificatePem() + "\n" + another.Certificate.ExportCertificatePem());
        await RepeatUntilLoggedAsync(cluster, "its certificate 'CN=stranger'", async () =>
        {
            var refused = await Assert.ThrowsAsync<NotExecutedException>(
                () => ActorClusterClient.ConnectAsync(cluster.Addresses, new() { Tls = stranger, RequestTimeout = TimeSpan.FromSeconds(5) }, Soon));
            Assert.Contains("rejected this system's certificate", refused.Message, StringComparison.Ordinal);
        });

        // A node without certificates reaches no peers and logs the reason.
        var bare = cluster.StartOther(cluster.Nodes[0].Settings.Sibling("bare"));
        await bare.LineAsync("it may expect TLS");
        Assert.NotEqual(200, (int?)(await bare.Http.HealthAsync()).Status);
        bare.Kill();

        // Certificates are renewed without a restart, and new connections use them.
        foreach (var node in cluster.Nodes) Files(_authority, node.Name, _authority.Sign(node.Name + "-renewed"));
        foreach (var node in cluster.Nodes)
        {
            await cluster.EventuallyAsync(
                async () => await ShownAsync(node, clients) is var shown && shown == $"CN={node.Name}-renewed" ? null : $"{node.Name} shows {shown}");
        }

        cluster.Nodes[2].Kill();
        cluster.Nodes[2].Start();
        await cluster.ServesAsync();
        await cluster.ReadsAsync("greeting", "hello");
    }

    /// <summary>
    /// A node logs at most ten rejections in ten seconds, and the retries of an earlier client can use up that limit. A suppressed
    /// rejection is never logged, so the client must keep connecting until the next period.
    /// </summary>
    static Task RepeatUntilLoggedAsync(ProcessCluster cluster, string text, Func<Task> connect) => cluster.EventuallyAsync(async () =>
    {
        await connect();
        return cluster.Logs().Contains(text, StringComparison.Ordinal) ? null : $"no log says '{text}'";
    });

    TlsFiles Files(TestAuthority authority, string name, X509Certificate2 certificate) =>
        authority.Write(Path.Combine(_directory.FullName, name), certificate);

    static string[] Options(TlsFiles files) => ["--tls-certificate", files.Certificate, "--tls-key", files.Key, "--tls-authority", files.Authority];

    /// <summary>Returns the subject of the certificate that a node presents to clients.</summary>
    async Task<string?> ShownAsync(NodeProcess node, TlsFiles own)
    {
        string? shown = null;
        using var certificate = X509Certificate2.CreateFromPemFile(own.Certificate, own.Key);
        using var socket = new TcpClient();
        await socket.ConnectAsync(node.Settings.Host, node.Settings.Port, Soon);
        await using var tls = new SslStream(socket.GetStream());
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = node.Settings.Host,
                ClientCertificates = [certificate],
                RemoteCertificateValidationCallback = (_, theirs, _, _) =>
                {
                    shown = theirs?.Subject;
                    return true;
                },
            },
            Soon);
        return shown;
    }
}
