namespace ActorCluster.Testing;

/// <summary>
/// A cluster that xUnit starts once for a class or a collection. Its tests use their own identities, keys and tables, so that each can run alone
/// and in any order.
/// </summary>
public abstract class SharedCluster(ClusterBuilder builder) : InProcessCluster(builder), IAsyncLifetime
{
    Task IAsyncLifetime.InitializeAsync() => StartAsync(this);

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();
}
