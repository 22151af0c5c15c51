using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Hosting;

/// <summary>The log of a partition that another node leads. That node performs the activation's commits and reads.</summary>
/// <param name="execution">What activations need to run their calls.</param>
/// <param name="leader">The attachment of the leader.</param>
/// <param name="id">The id of the activation.</param>
sealed class RemoteGrainLog(ExecutionServices execution, Attachment leader, string id) : IGrainLog, IBatchLog
{
    RemoteCollections? _collections;

    /// <summary>Why rows could not be read. A handler may have caught that exception, so no later turn is committed or confirmed.</summary>
    volatile Failure? _unreadRows;

    public IBatchLog Batches => this;

    /// <summary>Returns the grain's collections, which are read from the leader.</summary>
    /// <param name="activation">The activation.</param>
    /// <param name="header">The committed header of the collections.</param>
    /// <param name="stop">Stops the activation when a read has failed, so that its callers retry.</param>
    public CollectionBasis OpenCollections(Activation activation, ByteString header, Action stop) =>
        (_collections = new RemoteCollections(activation, execution.LiveStates, execution.Time, read => ReadOrStop(read, stop))).Open(header);

    public async ValueTask<(CommandReply? Reply, Failure? Failure, ulong Index)> CommitAsync(
        GrainCommand turn, SessionRef? session, ulong hash, CancellationToken deadline)
    {
        var (reply, failure) = await AskAsync(
            new PlacedGrain { Id = id, Commit = new CommitTurn { Entry = turn, Session = session, Hash = hash } },
            deadline);
        return (reply?.Applied, failure, reply?.Version ?? 0);
    }

    public async ValueTask<(GrainVersionRead Value, Failure? Failure)> ReadVersionAsync(SessionRef? session, ulong hash, CancellationToken deadline)
    {
        var (reply, failure) = await LookAsync(new LookAtGrain { Session = session, Hash = hash }, deadline);
        return (reply is null ? default : new GrainVersionRead(reply.Version, reply.Applied), failure);
    }

    public async ValueTask<(BatchRead? Value, Failure? Failure)> ReadAsync(IReadOnlyList<BatchedCall> calls, CancellationToken deadline)
    {
        var (reply, failure) = await LookAsync(new LookAtGrain { Calls = { calls } }, deadline);
        return (reply is null ? null : new BatchRead(new GrainVersionRead(reply.Version, Stored: null), reply.AreNew), failure);
    }

    public void Committed(TurnEffects effects) => _collections?.Committed(effects);

    public PlacedReply ReadRows(ReadCollectionRows read)
    {
        var request = new PlacedGrain { Id = id, ReadRows = read };
        if (execution.ReadRemoteRows is { } simulated) return simulated(leader.Address, request);

        // The request must not continue in the activation's context, whose thread waits here.
        var asking = Task.Run(() => AskAsync(request, execution.Deadlines.After(execution.Options.ActivationTimeout)).AsTask());
        var (reply, failure) = asking.GetAwaiter().GetResult();
        return reply ?? new PlacedReply { Failure = failure };
    }

    /// <summary>A read has no side effects, so its failure is always <c>NotExecuted</c>.</summary>
    async ValueTask<(PlacedReply? Reply, Failure? Failure)> LookAsync(LookAtGrain look, CancellationToken deadline)
    {
        var (reply, failure) = await AskAsync(new PlacedGrain { Id = id, Look = look }, deadline);
        return (reply, failure is null ? null : Failures.NotExecuted(failure.Code, failure.Message));
    }

    PlacedReply ReadOrStop(ReadCollectionRows read, Action stop)
    {
        var reply = ReadRows(read);
        if (reply.Failure is not { } failure) return reply;
        _unreadRows ??= Failures.NotExecuted(ErrorCode.StaleEpoch, $"{id} could not read its collections: {failure.Message}");
        stop();
        throw new InvalidOperationException(_unreadRows.Message);
    }

    async ValueTask<(PlacedReply? Reply, Failure? Failure)> AskAsync(PlacedGrain request, CancellationToken deadline)
    {
        if (_unreadRows is { } unread) return (null, unread);
        var (outcome, answer, why) = await leader.AskAsync(request, execution.Options.RequestTimeout, deadline);
        return outcome switch
        {
            LinkOutcome.Answered => (answer!.Failure ?? answer.PlacedReply.Failure) is { } failure ? (null, failure) : (answer.PlacedReply, null),
            LinkOutcome.NotSent => (null, Failures.NotExecuted(ErrorCode.NotLeader, $"the leader at {leader.Address} cannot be reached: {why}")),
            _ => (null, Failures.Unknown(ErrorCode.NotLeader, $"the leader at {leader.Address} did not respond: {why}")),
        };
    }
}
