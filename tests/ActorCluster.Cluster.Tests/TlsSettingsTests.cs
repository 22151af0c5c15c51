namespace ActorCluster.Cluster.Tests;

/// <summary>A node with certificates that its peers would reject does not start, and names the setting.</summary>
public sealed class TlsSettingsTests : IDisposable
{
    readonly NodeCertificates _certificates = new();
    readonly ActorClusterOptions _options = new()
    {
        Name = "n1",
        Listen = "127.0.0.1:4050",
        Seeds = ["127.0.0.1:4050"],
        Expect = 1,
        DataDirectory = ActorClusterOptions.InMemory,
    };

    public void Dispose() => _certificates.Dispose();

    [Fact]
    public void Valid_files_are_accepted()
    {
        _certificates.Give(_options);
        Assert.Empty(ActorClusterOptionsValidator.Check(_options));
        _options.HttpTls = HttpTls.Mutual;
        Assert.Empty(ActorClusterOptionsValidator.Check(_options));
    }

    [Fact]
    public void All_three_files_belong_together()
    {
        _certificates.Give(_options);
        _options.TlsKey = null;
        AssertProblem("TlsKey (--tls-key) is missing; expected a PEM file with the private key of that certificate");
        (_options.TlsCertificate, _options.TlsAuthority) = (null, "");
        Assert.Empty(ActorClusterOptionsValidator.Check(_options));
        _options.HttpTls = HttpTls.On;
        AssertProblem("HttpTls (--http-tls) is \"on\"; expected off, unless ClusterSecret is set, or TlsCertificate");
    }

    [Fact]
    public void A_missing_file_is_reported_with_its_setting()
    {
        _certificates.Give(_options);
        _options.TlsAuthority += ".old";
        AssertProblem(
            $"TlsAuthority (--tls-authority) is \"{_options.TlsAuthority}\"; expected a PEM file with the certificate of the authority; "
                + $"this one cannot be read");
    }

    [Fact]
    public void The_certificate_must_have_the_name_by_which_others_call_the_node()
    {
        _certificates.Give(_options);
        _options.Advertise = "n1.example:4050";
        AssertProblem("it is not valid for 'n1.example' (subject alternative name), the advertised host of the node");

        // Alternatively, the certificate has the name that all nodes share, whatever their addresses.
        _certificates.Give(_options, _certificates.Authority.Sign("nodes.example", forLoopback: false));
        _options.TlsMemberName = "nodes.example";
        _options.Seeds = ["dns:nodes.example:4050"];
        Assert.Empty(ActorClusterOptionsValidator.Check(_options));
        _options.TlsMemberName = "others.example";
        AssertProblem("it is not valid for 'others.example' (subject alternative name), the name that all nodes' certificates must contain");
    }

    [Theory]
    [InlineData("nodes.example:4050")]
    [InlineData("*.example")]
    public void The_common_name_is_a_DNS_name(string name)
    {
        _certificates.Give(_options);
        _options.TlsMemberName = name;
        AssertProblem($"TlsMemberName (--tls-member-name) is \"{name}\"; expected a DNS name, without a port and without *");
    }

    [Fact]
    public void Seeds_by_DNS_are_called_by_address_which_the_certificate_must_allow()
    {
        _options.Advertise = "n1.example:4050";
        _options.Seeds = ["dns:nodes.example:4050"];
        _certificates.Give(_options, _certificates.Authority.Sign("n1.example", forLoopback: false));
        AssertProblem("it contains no IP address, but dns: seeds are called by IP address");
        _certificates.Give(_options, _certificates.Authority.Sign("n1.example"));
        Assert.Empty(ActorClusterOptionsValidator.Check(_options));
    }

    [Fact]
    public void A_client_certificate_is_not_valid_for_a_node()
    {
        _certificates.Give(_options, _certificates.Authority.SignForClientsOnly("n1"));
        AssertProblem("does not include both serverAuth and clientAuth");
        _certificates.Give(_options, _certificates.Authority.SignForServersOnly("n1"));
        AssertProblem("does not include both serverAuth and clientAuth");
    }

    void AssertProblem(string text) =>
        Assert.Contains(text, Assert.Single(ActorClusterOptionsValidator.Check(_options)).ToString(), StringComparison.Ordinal);
}
