using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace EdgeAgent.Sync;

/// <summary>Builds the TLS options with which the node and the control plane authenticate each other over HTTPS.</summary>
public static class ControlPlaneTls
{
    /// <exception cref="CryptographicException">A file contains no certificate, or the key does not match the certificate.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static SslClientAuthenticationOptions OptionsOf(AgentOptions settings)
    {
        var tls = new SslClientAuthenticationOptions();
        if (settings.Certificate is { } own) tls.ClientCertificates = [X509Certificate2.CreateFromPemFile(own, settings.CertificateKey)];
        if (settings.Authority is not { } authority) return tls;
        var trusted = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trusted.CustomTrustStore.ImportFromPemFile(authority);
        tls.CertificateChainPolicy = trusted;
        return tls;
    }
}
