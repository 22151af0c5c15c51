using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Proto.Remote.GrpcNet;

/// <summary>
/// The certificate authority that a cluster's secret yields. Every holder of the secret derives the same key and signs its own certificate in
/// memory, so the secret never travels. Tokens and files depend on this derivation, so it never changes.
/// </summary>
sealed class SecretAuthority
{
    /// <summary>The name in every certificate that such an authority signs.</summary>
    public const string MemberName = "node.actorcluster.internal";

    public const int FingerprintLength = 40;

    const string IssuerUrl = "data:application/pkix-cert;base64,";

    // An expiry would protect nothing, because a key lasts only as long as its process. It could only stop a cluster whose clock is wrong.
    static readonly DateTimeOffset NotBefore = new(1990, 1, 1, 0, 0, 0, TimeSpan.Zero);
    static readonly DateTimeOffset NotAfter = new(9999, 1, 1, 0, 0, 0, TimeSpan.Zero);

    readonly X509Certificate2 _signer;

    public SecretAuthority(string secret)
    {
        var scalar = Derive(secret, "authority");
        scalar[0] &= 0x7f; // The key must be below the order of the curve.
        using var key = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar });
        Fingerprint = FingerprintOf(key.ExportSubjectPublicKeyInfo());
        var request = new CertificateRequest($"CN=ActorCluster {Fingerprint}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        _signer = request.CreateSelfSigned(NotBefore, NotAfter);
        Certificate = X509CertificateLoader.LoadCertificate(_signer.RawData);
    }

    /// <summary>Gets the hash of the public key, in hexadecimal. Unlike the certificate's bytes, it is the same in every process.</summary>
    public string Fingerprint { get; }

    /// <summary>Gets the authority's certificate, without its private key.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>Returns 256 bits for one purpose, which reveal nothing about the secret or about another purpose (RFC 5869).</summary>
    public static byte[] Derive(string secret, string purpose) => HKDF.DeriveKey(
        HashAlgorithmName.SHA256, Encoding.UTF8.GetBytes(secret), outputLength: 32, info: Encoding.UTF8.GetBytes($"ActorCluster {purpose}"));

    /// <summary>Returns the server name by which a caller asks for a certificate of one authority. A node has two during a rotation.</summary>
    public static string ServerNameOf(string fingerprint) => $"{fingerprint}.{MemberName}";

    /// <summary>Returns the authority that a certificate carries if it has the fingerprint, or null. The signature is still to be checked.</summary>
    public static X509Certificate2? CarriedBy(X509Certificate2 certificate, string fingerprint)
    {
        try
        {
            var url = certificate.Extensions.OfType<X509AuthorityInformationAccessExtension>()
                .SelectMany(access => access.EnumerateCAIssuersUris())
                .FirstOrDefault(place => place.StartsWith(IssuerUrl, StringComparison.Ordinal));
            if (url is null) return null;
            var authority = X509CertificateLoader.LoadCertificate(Convert.FromBase64String(url[IssuerUrl.Length..]));
            return FingerprintOf(authority.PublicKey.ExportSubjectPublicKeyInfo()) == fingerprint ? authority : null;
        }
        catch (Exception e) when (e is CryptographicException or FormatException)
        {
            return null;
        }
    }

    /// <summary>Creates a certificate with a new private key, for both sides of a connection.</summary>
    /// <param name="name">The holder's name, for logs.</param>
    /// <param name="hosts">The names and addresses at which programs such as curl call the holder.</param>
    public X509Certificate2 Sign(string name, IEnumerable<string> hosts)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(name);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        var extensions = request.CertificateExtensions;
        extensions.Add(NamesOf([MemberName, ServerNameOf(Fingerprint), .. hosts]));
        extensions.Add(X509BasicConstraintsExtension.CreateForEndEntity());
        extensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        extensions.Add(new X509EnhancedKeyUsageExtension([new Oid(KeyUsages.ForServers), new Oid(KeyUsages.ForClients)], critical: false));
        extensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(_signer, includeKeyIdentifier: true, includeIssuerAndSerial: false));

        // A handshake leaves out the root, but a caller that knows only its fingerprint needs it.
        extensions.Add(new X509AuthorityInformationAccessExtension(ocspUris: null, [IssuerUrl + Convert.ToBase64String(Certificate.RawData)]));
        using var signed = request.Create(_signer, NotBefore, NotAfter, RandomNumberGenerator.GetBytes(16));
        using var withKey = signed.CopyWithPrivateKey(key);
        return TlsIdentity.ForHandshakes(withKey);
    }

    static X509Extension NamesOf(IEnumerable<string> hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts.Distinct(StringComparer.OrdinalIgnoreCase))
        {
            if (IPAddress.TryParse(host, out var address)) names.AddIpAddress(address);
            else if (Uri.CheckHostName(host) == UriHostNameType.Dns) names.AddDnsName(host);
        }

        return names.Build();
    }

    static string FingerprintOf(byte[] publicKey) => Convert.ToHexStringLower(SHA256.HashData(publicKey))[..FingerprintLength];
}
