using ActorCluster.Client.Backups;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>A mirror that follows an archive in this process.</summary>
sealed class Follower : IAsyncDisposable
{
    readonly CancellationTokenSource _stop = new();
    readonly SqlMirror _mirror;
    readonly Task _running;

    public Follower(SqlMirrorOptions options, IArchivePlace? place = null)
    {
        _mirror = new SqlMirror(options, Log, place);
        _running = _mirror.RunAsync(progress: null, _stop.Token);
    }

    public MirrorLines Log { get; } = new();

    public SqlMirrorStatus Status => _mirror.Status;

    public Task UntilAsync(Func<SqlMirrorStatus, bool> condition) => Wait.UntilAsync(() => condition(Status), () => $"{Status}\n{Log}");

    public Task UntilPointAsync(ulong point) => UntilAsync(status => status.Point >= (long)point && status.Problem is null);

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _running.WaitAsync(WaitTimeout));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _mirror.Dispose();
    }
}
