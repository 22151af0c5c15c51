using ActorCluster.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Cluster.Tests.Typed;

/// <summary>Settings from an application's configuration.</summary>
public class SettingsTests
{
    [Fact]
    public async Task Everything_wrong_in_a_node_s_section_is_named_when_the_application_starts()
    {
        using var host = Build(
            """{ "ActorCluster": { "Name": "n 1", "Listen": "127.0.0.1:4050", "Seeds": ["127.0.0.1:4050"], "Expect": 1, "DataDirectory": "memory:","""
            + """ "RequestTimeout": "soon", "Sead": "x" } }""",
            (services, configuration) => services.AddActorCluster(configuration.GetSection("ActorCluster")));
        var error = await Assert.ThrowsAsync<ActorClusterOptionsException>(() => host.StartAsync());
        Assert.Equal(["Name", "RequestTimeout", "Sead"], error.Problems.Select(p => p.Field));
        Assert.Contains(
            "ActorCluster:RequestTimeout is \"soon\"; expected a time such as 500ms, 30s, 5m, 1h or 00:00:30",
            error.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Everything_wrong_in_a_client_s_section_is_named_when_the_application_starts()
    {
        using var host = Build(
            """{ "Shop": { "AttemptTimeout": "2", "TlsKey": "key.pem", "Sead": "x" } }""",
            (services, configuration) => services.AddActorClusterClient(configuration.GetSection("Shop")));
        var error = await Assert.ThrowsAsync<ArgumentException>(() => host.StartAsync());
        foreach (var said in new[]
        {
            "4 setting(s)",
            "Seeds is missing",
            "AttemptTimeout is \"2\"",
            "TlsKey and TlsAuthority must be set together",
            "Sead is not a client setting",
        })
            Assert.Contains(said, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_connection_string_is_reported_immediately() =>
        Assert.Contains(
            "connection string",
            Assert.Throws<ArgumentException>(() => new ServiceCollection().AddActorClusterClient(connectionString: null)).Message,
            StringComparison.Ordinal);

    [Fact]
    public async Task Two_grains_of_one_kind_stop_the_start()
    {
        using var host = Build(
            """{ "ActorCluster": { "Name": "n1", "Listen": "127.0.0.1:4050", "Seeds": "127.0.0.1:4050", "Expect": 1, "DataDirectory":"""
            + """ "memory:" } }""",
            (services, configuration) =>
                services.AddActorCluster(configuration.GetSection("ActorCluster")).AddGrain<WalletGrain>().AddGrain<Shelf>("wallet"));
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());
        Assert.StartsWith(
            "ActorCluster.Cluster.Tests.Typed.Shelf cannot be hosted as kind 'wallet': kind 'wallet' is already registered",
            error.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Grains_are_found_in_an_assembly()
    {
        var services = new ServiceCollection().AddGrains();
        foreach (var type in new[] { typeof(AccountGrain), typeof(WalletGrain), typeof(GreeterActor) })
            Assert.Contains(services, s => s.ImplementationInstance?.ToString()!.Contains(type.ToString(), StringComparison.Ordinal) == true);
        Assert.Throws<ArgumentException>(() => services.AddGrains(typeof(string).Assembly));
        Assert.Throws<ArgumentException>(() => services.AddGrain<Shelf>());
    }

    static IHost Build(string json, Action<IServiceCollection, IConfiguration> add)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Configuration.AddJsonStream(new MemoryStream(System.Text.Encoding.UTF8.GetBytes(json)));
        add(builder.Services, builder.Configuration);
        return builder.Build();
    }
}
