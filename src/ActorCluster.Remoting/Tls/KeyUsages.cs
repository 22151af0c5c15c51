namespace Proto.Remote.GrpcNet;

/// <summary>The extended key usages of TLS (RFC 5280, section 4.2.1.12).</summary>
static class KeyUsages
{
    public const string ForServers = "1.3.6.1.5.5.7.3.1";
    public const string ForClients = "1.3.6.1.5.5.7.3.2";
}
