using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using EdgeAgent.Sync;
using EdgeAgent.Tests.Fixture;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace EdgeAgent.Tests;

public sealed class ControlPlaneTlsTests : IDisposable
{
    readonly TestFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_node_presents_its_certificate_and_trusts_the_CA_of_its_control_plane()
    {
        using var server = Make("server");
        using var node = Make("edge-1");
        await using var app = await StartAsync(server, node);
        var (own, authority) = (Write("node.pem", node, withKey: true), Write("authority.pem", server));

        Assert.Equal("CN=edge-1", await AskAsync(new AgentOptions { Certificate = own, Authority = authority }));
        await Assert.ThrowsAsync<HttpRequestException>(() => AskAsync(new AgentOptions { Authority = authority }));
        await Assert.ThrowsAsync<HttpRequestException>(() => AskAsync(new AgentOptions { Certificate = own }));

        async Task<string> AskAsync(AgentOptions settings)
        {
            using var http = new HttpClient(new SocketsHttpHandler { SslOptions = ControlPlaneTls.OptionsOf(settings) });
            return await http.GetStringAsync(app.Urls.Single());
        }
    }

    static async Task<WebApplication> StartAsync(X509Certificate2 server, X509Certificate2 expected)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.UseHttps(new HttpsConnectionAdapterOptions
        {
            ServerCertificate = server,
            ClientCertificateMode = ClientCertificateMode.RequireCertificate,
            ClientCertificateValidation = (shown, _, _) => shown.Thumbprint == expected.Thumbprint,
        })));
        var app = builder.Build();
        app.MapGet("/", (HttpContext http) => http.Connection.ClientCertificate!.Subject);
        await app.StartAsync();
        return app;
    }

    static X509Certificate2 Make(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    string Write(string name, X509Certificate2 certificate, bool withKey = false)
    {
        var file = Path.Combine(_folder.Path, name);
        File.WriteAllText(file, certificate.ExportCertificatePem());
        if (withKey) File.AppendAllText(file, "\n" + certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        return file;
    }
}
