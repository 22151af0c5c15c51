using System.Security.Cryptography.X509Certificates;
using ActorCluster.Remoting.Tests.Tls;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Cluster.Tests;

/// <summary>A certificate authority for one cluster, and the certificate files of its nodes.</summary>
sealed class NodeCertificates : IDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-tls-");

    public TestAuthority Authority { get; } = new("the cluster");

    /// <summary>Configures a node with the given certificate or, by default, a new one for loopback addresses.</summary>
    public TlsFiles Give(ActorClusterOptions options, X509Certificate2? certificate = null)
    {
        var files = Authority.Write(Path.Combine(_directory.FullName, options.Name), certificate ?? Authority.Sign(options.Name));
        (options.TlsCertificate, options.TlsKey, options.TlsAuthority) = (files.Certificate, files.Key, files.Authority);
        return files;
    }

    public void Dispose() => _directory.Delete(recursive: true);
}
