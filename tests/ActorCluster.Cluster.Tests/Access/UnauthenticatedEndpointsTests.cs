using ActorCluster.Access;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>A node warns at startup about its unauthenticated endpoints.</summary>
public sealed class UnauthenticatedEndpointsTests
{
    [Theory]
    [InlineData("127.0.0.1:1", "localhost:2", "")]
    [InlineData("[::1]:1", "0.0.0.0:2", "0.0.0.0:2")]
    [InlineData("10.0.0.1:1", "n1.example:2", "10.0.0.1:1 n1.example:2")]
    public void Only_non_loopback_endpoints_count_as_unauthenticated(string listen, string http, string open)
    {
        var options = new ActorClusterOptions { Listen = listen, Http = http };
        Assert.Equal(open, string.Join(' ', UnauthenticatedEndpoints.Of(options)));
        options.Tokens = true;
        Assert.Empty(UnauthenticatedEndpoints.Of(options));
    }

    [Fact]
    public void Endpoints_that_require_certificates_count_as_authenticated()
    {
        var options = new ActorClusterOptions
        {
            Listen = "10.0.0.1:1",
            Http = "10.0.0.1:2",
            DynamoDb = "10.0.0.1:3",
            OlderKeys = "10.0.0.1:4",
            TlsCertificate = "file",
            HttpTls = HttpTls.On
        };
        Assert.Equal(["10.0.0.1:2", "10.0.0.1:4", "10.0.0.1:3"], UnauthenticatedEndpoints.Of(options));
        options.DynamoDbKeys = "file";
        Assert.Equal(["10.0.0.1:2", "10.0.0.1:4"], UnauthenticatedEndpoints.Of(options));
        options.HttpTls = HttpTls.Mutual;
        Assert.Empty(UnauthenticatedEndpoints.Of(options));
    }

    [Fact]
    public async Task A_node_that_listens_beyond_loopback_warns_before_it_is_reachable()
    {
        var said = new Warnings();
        using var loggers = LoggerFactory.Create(builder => builder.AddProvider(said));
        await using var node = new ClusterNode(
            new()
            {
                Name = "n1",
                Listen = "0.0.0.0:0",
                Advertise = "127.0.0.1:1",
                Seeds = ["127.0.0.1:1"],
                Expect = 1,
                DataDirectory = ActorClusterOptions.InMemory
            },
            new() { Loggers = loggers });
        var start = node.StartAsync();
        Assert.Contains(said.All, line =>
            line.StartsWith(
                "n1 allows any caller that can reach 0.0.0.0:0 to read and change all data. Require tokens (--tokens true)",
                StringComparison.Ordinal));
        await start;
    }

    sealed class Warnings : ILoggerProvider, ILogger
    {
        readonly List<string> _all = [];

        public IReadOnlyList<string> All
        {
            get
            {
                lock (_all) return [.. _all];
            }
        }

        public ILogger CreateLogger(string categoryName) => this;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            lock (_all) if (logLevel == LogLevel.Warning) _all.Add(formatter(state, exception));
        }

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public void Dispose()
        {
        }
    }
}
