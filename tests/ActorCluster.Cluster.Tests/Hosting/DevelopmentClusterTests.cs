using System.Net;
using System.Net.Sockets;
using ActorCluster.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Cluster.Tests.Hosting;

/// <summary>What an application does when it has no cluster settings, or wrong ones.</summary>
public sealed class DevelopmentClusterTests : IDisposable
{
    readonly DirectoryInfo _project = Directory.CreateTempSubdirectory("actorcluster-project-");

    public void Dispose() => _project.Delete(recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Development_runs_one_node_whose_state_survives_a_restart_on_another_port(bool isWeb)
    {
        IPEndPoint first;
        await using (var app = await Create(isWeb, Environments.Development).StartAsync())
        {
            Assert.Equal(2, await app.Grains.Jar("a").Fill(2));
            first = IPEndPoint.Parse(app.Node.System.Address);
            Assert.Equal(IPAddress.Loopback, first.Address);
            var url = Assert.Single(app.Log, entry => entry.Text.Contains("Dashboard: ", StringComparison.Ordinal)).Text.Split("Dashboard: ")[1];
            Assert.DoesNotContain(app.Log, entry => entry.Text is "Hosting environment: Production" or "Now listening on: http://the cluster port");
            using var browser = new HttpClient { DefaultRequestHeaders = { { "Accept", "text/html" } } };
            Assert.Contains("<html", await browser.GetStringAsync(url));
        }

        Assert.Equal(".actorcluster", Assert.Single(_project.GetFileSystemInfos()).Name);
        Assert.Equal("*\n", await File.ReadAllTextAsync(Path.Combine(_project.FullName, ".actorcluster", ".gitignore")));

        using var otherProgram = new TcpListener(first);
        otherProgram.Start();
        await using var again = await Create(isWeb, Environments.Development).StartAsync();
        Assert.Equal(3, await again.Grains.Jar("a").Fill(1));
    }

    [Theory]
    [InlineData("Joining -> Up")]
    [InlineData("is Up in cluster")]
    public async Task A_first_start_ends_with_the_dashboard_and_the_lines_of_the_host(string slowLine)
    {
        await using var app = Create(isWeb: true, Environments.Development);
        var ready = app.LoggedAsync("is ready. Dashboard: ");

        // The thread that logs this line stalls, which gives the dashboard's line a chance to overtake it.
        app.Logging = text => _ = text.Contains(slowLine, StringComparison.Ordinal) && ready.Wait(TimeSpan.FromSeconds(1));
        await app.StartAsync();
        await Task.WhenAll(ready, app.LoggedAsync(slowLine)).WaitAsync(WaitTimeout);
        await app.Grains.Jar("a").Fill(1);

        var shown = app.Log.Where(entry => entry.Level == LogLevel.Information).Select(entry => entry.Text).ToList();
        Assert.DoesNotContain(shown, text => text.Contains(" in term ", StringComparison.Ordinal));
        Assert.All(
            shown.SkipWhile(text => !text.Contains("is ready. Dashboard: ", StringComparison.Ordinal)).Skip(1),
            text => Assert.Matches("^(Application started|Hosting environment|Content root path)", text));
    }

    [Fact]
    public async Task Development_keeps_no_record_of_crashes_because_a_debugger_kills_the_process()
    {
        await using var app = await Create(isWeb: false, Environments.Development).StartAsync();
        await app.Grains.Jar("a").Fill(2);
        var files = _project.GetFiles("*", SearchOption.AllDirectories).Select(file => file.Name).ToList();
        Assert.Contains("votes", files);
        Assert.DoesNotContain("running", files);
    }

    [Fact]
    public async Task A_second_instance_is_a_separate_cluster_and_says_so()
    {
        await using var first = Create(isWeb: false, Environments.Development);
        await using var second = Create(isWeb: false, Environments.Development);
        _ = (first.Node, second.Node); // Both choose their ports before either binds one.
        await Task.WhenAll(first.StartAsync(), second.StartAsync());

        Assert.Equal((2, 5), (await first.Grains.Jar("a").Fill(2), await second.Grains.Jar("a").Fill(5)));
        Assert.DoesNotContain(first.Warnings, w => w.Contains("Another instance"));
        Assert.Contains(second.Warnings, w => w.Contains("Another instance"));
    }

    [Theory]
    [InlineData(false, "Production", "--Other=1", "DOTNET_ENVIRONMENT=Development")]
    [InlineData(true, "Staging", "--Other=1", "its environment is Staging")]
    [InlineData(false, "Development", "--ActorCluster:Seeds=127.0.0.1:1", "ActorCluster:Name is missing")]
    [InlineData(true, "Development", "--ActorCluster:RequestTimeout=soon", "1 setting(s)")]
    public async Task Wrong_settings_are_thrown_and_logged_once_without_a_stack_trace(
        bool isWeb, string environment, string argument, string expected)
    {
        await using var app = Create(isWeb, environment, argument);
        var error = await Assert.ThrowsAsync<ActorClusterOptionsException>(() => app.Host.StartAsync());

        Assert.Contains(expected, error.Message);
        var logged = Assert.Single(app.Log, entry => entry.Level >= LogLevel.Error);
        Assert.Equal(($"ActorCluster cannot start: {error.Message}", null), (logged.Text, logged.Error));
    }

    [Theory]
    [InlineData("Listen")]
    [InlineData("Http")]
    [InlineData("DynamoDb")]
    [InlineData("LegacyTableApi")]
    public async Task A_port_that_is_in_use_is_logged_without_a_stack_trace(string setting)
    {
        var address = Ports.TakeAddress();
        using var otherProgram = new TcpListener(IPEndPoint.Parse(address));
        otherProgram.Start();
        await using var app = TestApplication.Of(_ => { }, node => ActorClusterSettings.Find(setting)!.Set(node, address));

        await Assert.ThrowsAnyAsync<IOException>(() => app.Host.StartAsync());

        Assert.Contains(
            app.Log, entry => entry.Text.StartsWith("ActorCluster cannot start", StringComparison.Ordinal) && entry.Text.Contains(address));
        Assert.DoesNotContain(app.Log, entry => entry.Error is not null);
    }

    [Fact]
    public async Task Wrong_settings_of_a_client_are_logged_without_a_stack_trace()
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddActorClusterClient(builder.Configuration.GetSection("Missing"));
        await using var app = new TestApplication(builder, builder.Build);

        await Assert.ThrowsAsync<ArgumentException>(() => app.Host.StartAsync());

        Assert.Null(Assert.Single(app.Log, entry => entry.Text.Contains("Seeds is missing")).Error);
    }

    [Fact]
    public async Task A_failure_of_another_service_keeps_its_stack_trace()
    {
        await using var app = TestApplication.Of(services => services.AddHostedService<BrokenService>());
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => app.Host.StartAsync());
        Assert.Contains(app.Log, entry => entry.Error == error);
    }

    TestApplication Create(bool isWeb, string environment, string argument = "--ActorCluster:RequestTimeout=60s")
    {
        string[] args = [argument, "--environment", environment, "--contentRoot", _project.FullName, "--hostBuilder:reloadConfigOnChange=false"];
        if (!isWeb)
        {
            var console = Host.CreateApplicationBuilder(args);
            return new TestApplication(WithCluster(console), console.Build);
        }

        var web = WebApplication.CreateBuilder(args);
        web.WebHost.UseUrls("http://127.0.0.1:0");
        return new TestApplication(WithCluster(web), () =>
        {
            var app = web.Build();
            app.MapGroup("/cluster").MapActorCluster();
            return app;
        });
    }

    static IHostApplicationBuilder WithCluster(IHostApplicationBuilder builder)
    {
        builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddGrain<SimpleJar>();
        return builder;
    }

    sealed class BrokenService : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => throw new InvalidOperationException("This service has a defect.");

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
