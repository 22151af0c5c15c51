using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Links;
using ActorCluster.Links.Access;
using ActorCluster.Protocol.Access;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>Neither the secret nor a token reaches a listener that lacks the secret.</summary>
public sealed class DerivedTlsTests
{
    const string OtherSecret = "oooooooooooooooooooooooooooooooooooooooo";

    /// <summary>Issued tokens and files depend on these values. They were computed with OpenSSL.</summary>
    [Fact]
    public void The_derivation_never_changes() => Assert.Equal(
        "actk_laAEQ3sKJODA5qM4m7LB0jM7JPcd7cI3kbAbuRZAEt4.2c8d30ad8464f65cf160688d27fff76970757367",
        SecretTokens.WithAuthority(TestSecret.Text, AccessRole.Reader));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_does_not_send_the_secret_to_a_seed(bool isInsecure)
    {
        using var seed = new TcpListener(IPAddress.Loopback, 0);
        seed.Start();
        await using var cluster = new InProcessCluster(new ClusterBuilder().Secret().Options(options =>
            (options.Seeds, options.Expect, options.Tokens, options.Insecure) = ([seed.LocalEndpoint.ToString()!], 2, !isInsecure, isInsecure)));
        await cluster.StartNodeAsync(0);

        var received = new List<string>();
        for (var i = 0; i < 6; i++)
        {
            using var caller = await seed.AcceptTcpClientAsync(Soon);
            received.Add(await ReadUntilQuietAsync(caller.GetStream()));
        }

        Assert.DoesNotContain(received, text => text.Contains(TestSecret.Text, StringComparison.Ordinal));
        Assert.Equal(isInsecure, received.Exists(text => !text.StartsWith('\u0016'))); // Only an open node falls back to plain text.
    }

    [Theory]
    [InlineData("another secret", true)]
    [InlineData("another secret", false)]
    [InlineData("a copy of the authority", false)]
    [InlineData("the secret", false)]
    public async Task A_client_sends_its_token_only_to_a_holder_of_the_secret(string listenerHas, bool clientHasSecret)
    {
        using var genuine = new SecretAuthority(TestSecret.Text).Sign("n1", []);
        using var certificate = listenerHas switch
        {
            "the secret" => genuine,
            "another secret" => new SecretAuthority(OtherSecret).Sign("n1", []),
            _ => Imitate(genuine),
        };
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var end = new CancellationTokenSource();
        var token = clientHasSecret ? TestSecret.Text : SecretTokens.WithAuthority(TestSecret.Text, AccessRole.Reader);
        var connecting = ActorClusterClient.ConnectAsync([listener.LocalEndpoint.ToString()!], new() { Token = token }, end.Token);

        // The first connection is a direct link, whose greeting has the token as it is.
        using var caller = await listener.AcceptTcpClientAsync(Soon);
        await using var tls = new SslStream(caller.GetStream());
        var received = "";
        var failure = await Record.ExceptionAsync(async () =>
        {
            await tls.AuthenticateAsServerAsync(new() { ServerCertificate = certificate }, Soon);
            var buffer = new byte[4096];
            while (!received.Contains(token, StringComparison.Ordinal) && await tls.ReadAsync(buffer, Soon) is > 0 and var count)
                received += Encoding.Latin1.GetString(buffer, 0, count);
        });
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => connecting);

        Assert.True(failure is null or AuthenticationException or IOException, failure?.ToString());
        Assert.Equal(listenerHas == "the secret", received.Length > 0);
    }

    [Theory]
    [InlineData("\"{0}\"", 0)]
    [InlineData("Bearer {0}", 0)]
    [InlineData("{0}", 5)]
    public async Task A_damaged_token_is_rejected_before_any_connection(string format, int cut)
    {
        var token = format.Replace("{0}", SecretTokens.WithAuthority(TestSecret.Text, AccessRole.Reader)[..^cut], StringComparison.Ordinal);

        var error = await Assert.ThrowsAsync<ArgumentException>(() => ActorClusterClient.ConnectAsync(["127.0.0.1:1"], new() { Token = token }));

        Assert.StartsWith("Token is damaged", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_with_another_secret_stays_out_and_its_error_names_the_secret()
    {
        await using var cluster = await new ClusterBuilder().Secret().StartAsync();
        var tls = DerivedTls.Of(new() { Name = "n2" }, [OtherSecret]).ForCalls(TimeProvider.System);
        await using var stranger = new NodeLinks(new() { Tls = tls, ConnectTimeout = WaitTimeout }, TimeProvider.System);
        stranger.IntroduceAs("127.0.0.1:1", "n2");

        var answer = await stranger.AskAsync(cluster.Addresses[0], new() { GetRoutes = new() }, WaitTimeout, Soon);

        Assert.Contains("give all nodes the same ClusterSecret", answer.Why, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_with_a_members_name_but_another_signer_is_no_operator()
    {
        await using var cluster = await new ClusterBuilder().Secret().StartAsync();
        using var genuine = new SecretAuthority(TestSecret.Text).Sign("operator", []);
        using var imitation = Imitate(genuine);

        // An application's own web server may accept any client certificate.
        Assert.Equal(AccessRole.Operator, cluster.Nodes[0].Access.Guard!.Enter(default, genuine).Caller?.Role);
        Assert.Null(cluster.Nodes[0].Access.Guard!.Enter(default, imitation).Caller);
    }

    [Fact]
    public async Task HttpTls_works_with_the_derived_certificate()
    {
        await using var cluster = await new ClusterBuilder().Secret()
            .Options(options => (options.DynamoDb, options.HttpTls) = ("127.0.0.1:0", HttpTls.On)).StartAsync();
        using var handler = new SocketsHttpHandler();
        handler.SslOptions.CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { new SecretAuthority(TestSecret.Text).Certificate },
        };
        using var http = new HttpClient(handler);
        http.DefaultRequestHeaders.Add("X-Amz-Target", "DynamoDB_20120810.ListTables");
        http.DefaultRequestHeaders.Add("X-Amz-Security-Token", SecretTokens.Of(TestSecret.Text, AccessRole.Reader));

        using var response = await http.PostAsync($"https://localhost:{cluster.Nodes[0].DynamoDb!.Port}", new StringContent("{}"), Soon);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    /// <summary>Returns a certificate with the same names and extensions, which another key has signed.</summary>
    static X509Certificate2 Imitate(X509Certificate2 genuine)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(genuine.SubjectName, key, HashAlgorithmName.SHA256);
        foreach (var extension in genuine.Extensions) request.CertificateExtensions.Add(extension);
        using var signed = request.Create(genuine.IssuerName, X509SignatureGenerator.CreateForECDsa(key), genuine.NotBefore, genuine.NotAfter, [1]);
        return TlsIdentity.ForHandshakes(signed.CopyWithPrivateKey(key));
    }

    /// <summary>Returns what a caller sends before it waits for a response.</summary>
    static async Task<string> ReadUntilQuietAsync(NetworkStream stream)
    {
        var buffer = new byte[16 * 1024];
        var text = Encoding.Latin1.GetString(buffer, 0, await stream.ReadAsync(buffer, Soon));
        if (text.StartsWith('\u0016')) return text;
        stream.Socket.Shutdown(SocketShutdown.Send);
        await Record.ExceptionAsync(async () =>
        {
            while (await stream.ReadAsync(buffer, Soon) is > 0 and var count) text += Encoding.Latin1.GetString(buffer, 0, count);
        });
        return text;
    }
}
