using ActorCluster.Calls;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Op = ActorCluster.Protocol.Grains.DeadLetterRequest.OpOneofCase;

namespace ActorCluster.Grains.Features.DeadLetters;

/// <summary>
/// Serves requests about the dead letters of the partitions that this node leads. The link has checked the caller's rights. Thread-safe.
/// </summary>
sealed class DeadLetterService(KeyspaceState state, GrainKinds kinds, GrainOptions options, DeadlineTokens deadlines)
{
    readonly RequestDispatcher _dispatcher = new(state, deadlines);

    /// <summary>Creates a client that throws what the other calls of a node throw.</summary>
    public static DeadLetterClient ClientOf(PartitionCaller caller) => new(caller, static failure => new GrainCallException(failure));

    public void Serve(LinkHandlers handlers) => _dispatcher.Register(
        handlers,
        LinkMessage.ContentOneofCase.DeadLetterRequest,
        (_, message) => ExecuteAsync(message.DeadLetterRequest),
        reply => new LinkMessage { DeadLetterReply = reply },
        reply => reply.Failure,
        forClients: true);

    /// <summary>Returns the summary of the partitions that this node leads, from memory.</summary>
    public DeliverySummary LocalSummary() =>
        DeliverySummaries.Sum([.. state.Led.Select(led => state.Replica(led.Partition.Group)).OfType<PartitionReplica>().Select(SummaryOf)]);

    static DeliverySummary SummaryOf(PartitionReplica replica) => replica.Part<GrainStatePart>().Summary;

    static Failure? Check(DeadLetterRequest request) => request switch
    {
        { OpCase: Op.None } => Failures.NotExecuted(ErrorCode.InvalidArgument, "op is missing; expected list, get, retry, discard or summarize"),
        _ when request.FirstHash > request.LastHash => Failures.NotExecuted(ErrorCode.InvalidArgument, "first_hash is greater than last_hash"),
        { OpCase: Op.Summarize } => null,
        { List: { } list } =>
            list.After.Length > 0 && !DeadLetterId.TryParse(list.After, out _)
                ? DeadLetterId.Invalid("after")
                : DeadLetterClient.CheckLimit(list.Limit),
        _ when !DeadLetterId.TryParse(IdTextOf(request), out _) => DeadLetterId.Invalid("id"),
        _ => request.Session is { } session ? RequestValidation.CheckCaller(session) ?? RequestValidation.Check(session) : null,
    };

    static string IdTextOf(DeadLetterRequest request) => request.HasGet ? request.Get : request.HasRetry ? request.Retry : request.Discard;

    async ValueTask<DeadLetterReply> ExecuteAsync(DeadLetterRequest request)
    {
        if (Check(request) is { } invalid) return Fail(invalid);
        var admission = _dispatcher.Admit(RequestTarget.OfId(request.Partition) with { IsForRestore = request.Summarize is not null });
        if (admission.IsRejected) return Fail(admission.Failure);
        var (map, partition, replica) = (admission.Map, admission.Partition, admission.Replica);

        var isAboutOne = DeadLetterId.TryParse(IdTextOf(request), out var id);
        var range = isAboutOne ? new HashRange(id.Hash, id.Hash) : new HashRange(request.FirstHash, request.LastHash);
        // The map may be behind a split. The reads below check the partition's own log as well.
        var owned = map.RangeOf(partition);
        if (!owned.Contains(range.First) || !owned.Contains(range.Last))
            return Fail(Failures.NotExecuted(ErrorCode.WrongPartition, $"partition {partition.Id} does not own the hashes {range}"));

        var deadline = _dispatcher.Deadline(options.RequestTimeout);
        if (request.List is { } list) return await ListAsync(replica, range, list, deadline);
        if (!isAboutOne)
        {
            var (summary, failure) = await replica.ReadAsync(range.Last, m => m.Part<GrainStatePart>().Summary, deadline);
            return failure is null ? new DeadLetterReply { Summary = summary } : Fail(failure);
        }

        var (letter, unread) = await replica.ReadAsync(id.Hash, m => m.Part<GrainStatePart>().DeadLetters.Find(id), deadline);
        if (unread is not null) return Fail(unread);
        if (!request.HasGet) return await RemoveAsync(replica, request, id, letter is null ? null : map.Find(letter.Identity).Root, deadline);
        return letter is null ? new DeadLetterReply() : new DeadLetterReply { Found = true, Letter = DeadLetterViews.DetailsOf(letter, kinds) };
    }

    static async ValueTask<DeadLetterReply> ListAsync(PartitionReplica replica, HashRange range, ListDeadLetters list, CancellationToken deadline)
    {
        // The rows may be on disk, so they are read after the state machine has moved on.
        var (rows, failure) = await replica.ReadAsync(range.Last, m => m.Part<GrainStatePart>().CaptureRows(), deadline);
        if (failure is not null) return Fail(failure);
        using (rows)
            return new DeadLetterReply { Page = DeadLetterViews.PageOf(rows!, range, list) };
    }

    /// <summary>Proposes a retry or a discard. It does so also for a missing letter, because a duplicate request must get the first reply.</summary>
    /// <param name="replica">The leader's replica.</param>
    /// <param name="request">The request.</param>
    /// <param name="id">The letter.</param>
    /// <param name="receiverRoot">The receiver's partition in the first map, or null if the letter does not exist.</param>
    /// <param name="deadline">Ends the wait for the commit.</param>
    async ValueTask<DeadLetterReply> RemoveAsync(
        PartitionReplica replica, DeadLetterRequest request, DeadLetterId id, uint? receiverRoot, CancellationToken deadline)
    {
        var command = new DeadLetterCommand { Id = id.ToString() };
        if (request.HasDiscard) command.Discard = true;
        else if (receiverRoot is { } root) command.RetryTo = root;

        var hash = StableHash.Of($"{request.OpCase} {id}");
        var entry = Commands.Of(
            GrainStatePart.PartName, new GrainCommand { DeadLetter = command }.ToByteString(), request.Session, hash, replica.NowMs, id.Hash);
        var (reply, failure, _) = await replica.ProposeWithIndexAsync(entry, deadline);
        return (reply?.Failure ?? failure) is { } failed ? Fail(failed) : new DeadLetterReply { Found = reply!.Found };
    }

    static DeadLetterReply Fail(Failure failure) => new() { Failure = failure };
}
