using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// The partition's log for an in-memory grain, which follows the grain from one leader to the next. A handler's changes to fields cannot be undone,
/// so a commit or a read that fails with its leader is retried at the next one, instead of running the handler again.
/// </summary>
/// <param name="first">The log of the first leader.</param>
/// <param name="activation">The activation under that leader.</param>
/// <param name="services">The node's services.</param>
/// <param name="lookUp">Has the current leader look for the grain, which it otherwise does only for the next call.</param>
sealed class MovableLog(IGrainLog first, Activation activation, ExecutionServices services, Action lookUp) : IGrainLog
{
    const int AttemptsPerLookup = 4;

    static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    volatile Route _route = new(first, activation.Epoch);
    volatile bool _isClosed;

    /// <summary>Gets or sets the collections that learn of each commit, once the grain reads them through this log.</summary>
    public RemoteCollections? Collections { get; set; }

    public void Committed(TurnEffects effects) => Collections?.Committed(effects);

    /// <summary>Continues with another leader. Only the actor calls this method.</summary>
    public void MoveTo(IGrainLog log, Epoch next)
    {
        var earlier = _route;
        _route = new Route(log, next);
        earlier.Ended.CompleteWithoutContext(true);
    }

    /// <summary>Fails the operations that wait for another leader, because the activation has ended.</summary>
    public void Close()
    {
        _isClosed = true;
        _route.Ended.CompleteWithoutContext(true);
    }

    public async ValueTask<(CommandReply? Reply, Failure? Failure, ulong Index)> CommitAsync(
        GrainCommand turn, SessionRef? session, ulong hash, CancellationToken deadline)
    {
        var records = turn.Records;
        var mayHaveCommitted = false;
        for (var attempt = 1; ; attempt++)
        {
            var route = _route;
            turn.Epoch = route.Epoch.ToMessage();
            turn.Records = records;
            var result = await route.Log.CommitAsync(turn, session, hash, deadline).ConfigureAwait(false);
            if ((result.Reply?.Failure ?? result.Failure) is not { } failure) return result;
            mayHaveCommitted |= failure.Outcome == OutcomeKind.Unknown;
            var retries = await PauseAsync(route, failure, attempt).ConfigureAwait(false);
            if (retries && mayHaveCommitted)
            {
                var (read, unread) = await ReadVersionAsync(null, 0, NewDeadline()).ConfigureAwait(false);
                // No other activation has existed in between, so a new version is that of this turn.
                if (unread is null && read.Version > turn.BaseVersion) return (new CommandReply { Version = read.Version }, null, read.Version);
                retries = unread is null;
            }

            if (!retries) return mayHaveCommitted ? (null, Failures.Unknown(failure.Code, failure.Message), 0) : result;
            deadline = NewDeadline();
        }
    }

    public async ValueTask<(GrainVersionRead Value, Failure? Failure)> ReadVersionAsync(SessionRef? session, ulong hash, CancellationToken deadline)
    {
        for (var attempt = 1; ; attempt++)
        {
            var route = _route;
            var result = await route.Log.ReadVersionAsync(session, hash, deadline).ConfigureAwait(false);
            if (result.Failure is null || !await PauseAsync(route, result.Failure, attempt).ConfigureAwait(false)) return result;
            deadline = NewDeadline();
        }
    }

    /// <summary>Reads rows from the current leader, or else from the next one while <paramref name="mayRetry"/> holds.</summary>
    public PlacedReply ReadRows(ReadCollectionRows read, Func<bool> mayRetry)
    {
        for (var attempt = 1; ; attempt++)
        {
            var route = _route;
            var reply = route.Log.ReadRows(read);
            if (reply.Failure is null || !mayRetry()) return reply;
            if (services.ReadFromAnyReplica is { } simulated) return simulated(activation, read) ?? reply;
            if (!PauseAsync(route, reply.Failure, attempt).AsTask().GetAwaiter().GetResult()) return reply;
        }
    }

    static bool IsLeaderChange(ErrorCode code) =>
        code is ErrorCode.NotLeader or ErrorCode.NoQuorum or ErrorCode.WrongPartition or ErrorCode.StaleEpoch or ErrorCode.NodeStopping;

    CancellationToken NewDeadline() => services.Deadlines.After(services.Options.RequestTimeout);

    /// <summary>Waits for the next leader, but only briefly, because the same one continues if it cancels a transfer or a merge.</summary>
    /// <returns>Whether to retry.</returns>
    async ValueTask<bool> PauseAsync(Route route, Failure failure, int attempt)
    {
        if (!IsLeaderChange(failure.Code) || attempt * RetryPause > services.Options.ActivationTimeout) return false;
        if (attempt % AttemptsPerLookup == 0) lookUp();
        Task waiting = route.Ended.Task.WaitAsync(RetryPause, services.Time);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !_isClosed;
    }

    sealed record Route(IGrainLog Log, Epoch Epoch)
    {
        public TaskCompletionSource<bool> Ended { get; } = new();
    }
}
