using ActorCluster.Client;
using ActorCluster.Grains;

namespace ActorCluster.Dashboard.Tests;

/// <summary>One node in this process that serves the dashboard. It requires tokens unless a test's options turn them off.</summary>
sealed class ServedDashboard(ClusterBuilder builder, string http) : InProcessCluster(builder)
{
    public Uri Dashboard { get; } = new($"http://{http}/");

    public static Task<ServedDashboard> StartAsync(
        string? http = null, Action<ActorClusterOptions>? more = null, Action<GrainKinds>? kinds = null, TimeProvider? time = null)
    {
        http ??= Ports.TakeAddress();
        var builder = new ClusterBuilder().InMemory().Partitions(1).DefaultTimeouts().Hosted().Secret().Kinds(kinds).Clock(time)
            .Options(options => (options.Http, options.Tokens) = (http, true)).Options(more)
            .Options(options => options.ClusterSecret = options.Tokens ? options.ClusterSecret : null);
        return StartAsync(new ServedDashboard(builder, http));
    }

    /// <summary>Connects an operator's client.</summary>
    public Task<ActorClusterClient> ConnectAsync() => ConnectAsync(Node.Access.Guard is null ? null : TestSecret.Text);
}
