using ActorCluster.Grains;
using ActorCluster.Protocol;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Cluster.Tests.Rules;

public interface IScopeUser : IGrain
{
    Task<Guid> SessionId();
}

/// <summary>Each activation has its own service scope, which is disposed even if the constructor throws.</summary>
public sealed class ServiceScopeTests
{
    readonly Database _database = new();

    [Fact]
    public async Task Grains_with_an_extra_parameterless_constructor_do_not_share_a_scoped_service()
    {
        await using var app = await StartAsync<TwoConstructors>();
        var sessions = await Task.WhenAll(Enumerable.Range(0, 5).Select(i => app.Grains.ScopeUser($"{i}").SessionId()));
        Assert.Equal(5, sessions.Distinct().Count());
    }

    [Fact]
    public async Task A_constructor_that_holds_an_asynchronously_disposable_service_reports_its_own_exception()
    {
        await using var app = await StartAsync<Connecting>();
        _database.IsDown = true;
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => app.Grains.ScopeUser("a").SessionId());
        Assert.Contains("The database is down.", failure.Message);
        await _database.FailedSessionDisposed.Task.WaitAsync(WaitTimeout);
    }

    Task<TestApplication> StartAsync<TGrain>() where TGrain : ReplicatedGrain =>
        TestApplication.Of(services => services.AddSingleton(_database).AddScoped<Session>().AddGrain<TGrain>()).StartAsync();

    sealed class Database
    {
        public bool IsDown { get; set; }

        public TaskCompletionSource FailedSessionDisposed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    sealed class Session(Database database) : IAsyncDisposable
    {
        readonly Guid _id = Guid.NewGuid();
        readonly bool _hasFailed = database.IsDown;

        public Guid Open() => _hasFailed ? throw new IOException("The database is down.") : _id;

        public ValueTask DisposeAsync()
        {
            if (_hasFailed) database.FailedSessionDisposed.TrySetResult();
            return ValueTask.CompletedTask;
        }
    }

    sealed class TwoConstructors : ReplicatedGrain<Empty>, IScopeUser
    {
        readonly Guid _session;

        public TwoConstructors()
        {
        }

        [ActivatorUtilitiesConstructor]
        public TwoConstructors(Session session) => _session = session.Open();

        public Task<Guid> SessionId() => Task.FromResult(_session);
    }

    sealed class Connecting(Session session) : ReplicatedGrain<Empty>, IScopeUser
    {
        readonly Guid _session = session.Open();

        public Task<Guid> SessionId() => Task.FromResult(_session);
    }
}
